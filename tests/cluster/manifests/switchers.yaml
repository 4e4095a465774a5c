# Who may switch: `switcher` has the project's own Roles (docs/rbac.yaml), `no-patch` may do all of it but patch Services, `viewer`
# may only look, `saver` may look and save.
apiVersion: v1
kind: ServiceAccount
metadata: {name: switcher, namespace: @NAMESPACE@}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: switcher, namespace: @NAMESPACE@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-switch}
subjects: [{kind: ServiceAccount, name: switcher, namespace: @NAMESPACE@}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: no-patch, namespace: @NAMESPACE@}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: no-patch, namespace: @NAMESPACE@}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [patch, delete]}
- {apiGroups: [""], resources: [configmaps], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: no-patch, namespace: @NAMESPACE@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: no-patch}
subjects: [{kind: ServiceAccount, name: no-patch, namespace: @NAMESPACE@}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: viewer, namespace: @NAMESPACE@}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: looking, namespace: @NAMESPACE@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-view}
subjects: [{kind: ServiceAccount, name: switcher, namespace: @NAMESPACE@}, {kind: ServiceAccount, name: no-patch, namespace: @NAMESPACE@}, {kind: ServiceAccount, name: viewer, namespace: @NAMESPACE@}, {kind: ServiceAccount, name: saver, namespace: @NAMESPACE@}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: saver, namespace: @NAMESPACE@}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: saver, namespace: @NAMESPACE@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-backup}
subjects: [{kind: ServiceAccount, name: saver, namespace: @NAMESPACE@}]
