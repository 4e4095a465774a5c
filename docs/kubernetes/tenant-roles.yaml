# The Roles of ../rbac.yaml, as far as Kubernetes' role `admin` of one namespace may grant them. That file says what each
# Role and rule is for.
#
#   kubectl apply -n NAMESPACE -f docs/kubernetes/tenant-roles.yaml
#
# The names are the same, so do not apply this file over ../rbac.yaml: the Roles would lose the rules that are left out here.
# Those are in operator-role.yaml and cluster-roles.yaml. The Roles redisctl-rebuild and redisctl-snapshot are only in
# ../rbac.yaml. See ../guard.md#as-a-tenant for what is lost without them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-view}
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
- {apiGroups: [""], resources: [secrets], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
- {apiGroups: [""], resources: [services], verbs: [list]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
- {apiGroups: [""], resources: [pods/log], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-switch}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
- {apiGroups: [""], resources: [services], verbs: [get, patch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, patch]}
- {apiGroups: [""], resources: [configmaps], verbs: [patch]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [patch]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
- {apiGroups: [""], resources: [events], verbs: [create]}
- {apiGroups: [""], resources: [services, configmaps], verbs: [watch]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [watch]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [watch]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-fence}
rules:
- {apiGroups: [""], resources: [pods], verbs: [delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-drain}
rules:
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, create, patch, delete]}
- {apiGroups: [""], resources: [pods], verbs: [delete]}
- {apiGroups: [""], resources: [services], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-upgrade}
rules:
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, patch]}
- {apiGroups: [apps], resources: [deployments], verbs: [get]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list]}
- {apiGroups: [""], resources: [pods], verbs: [delete]}
- {apiGroups: [""], resources: [pods], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-drill}
rules:
- {apiGroups: [""], resources: [pods], verbs: [delete]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, create, patch, delete]}
- {apiGroups: [batch], resources: [jobs], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [limitranges], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-backup}
rules:
- {apiGroups: [""], resources: [services, configmaps, secrets, persistentvolumeclaims, serviceaccounts], verbs: [get]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: [get]}
- {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [list]}
- {apiGroups: [apps], resources: [statefulsets, deployments], verbs: [get]}
- {apiGroups: [apps], resources: [deployments], verbs: [list]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-shell}
rules:
- {apiGroups: [""], resources: [pods/exec], verbs: [get, create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-reach}
rules:
- {apiGroups: [batch], resources: [jobs], verbs: [get, create, delete]}
- {apiGroups: [""], resources: [secrets], verbs: [create]}
- {apiGroups: [""], resources: [pods], verbs: [list]}
- {apiGroups: [""], resources: [services, limitranges, events], verbs: [list]}
