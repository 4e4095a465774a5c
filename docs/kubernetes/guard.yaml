# Replaces a dead master automatically, for charts without Sentinel. This can lose writes: see ../guard.md#replace-a-dead-master.
# Outside the default namespace, change the subjects below, and give the ClusterRoleBinding a name of its own.
# The Helm chart (../guard.md#install) does both, and adds a standby guard and probes.
# The ClusterRole needs a cluster administrator; without one, see ../guard.md#as-a-tenant.
#
#   kubectl apply -n default -f docs/rbac.yaml -f docs/kubernetes/guard.yaml
#   kubectl logs -n default deployment/redisctl-guard -f
#
# Build the image from packaging/Dockerfile, push it to your registry, and set `image` below.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redisctl-guard
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-guard-view
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redisctl-view
subjects:
- kind: ServiceAccount
  name: redisctl-guard
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-guard-switch
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redisctl-switch
subjects:
- kind: ServiceAccount
  name: redisctl-guard
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-guard-fence
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redisctl-fence
subjects:
- kind: ServiceAccount
  name: redisctl-guard
  namespace: default
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-guard-drain
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redisctl-drain
subjects:
- kind: ServiceAccount
  name: redisctl-guard
  namespace: default
---
# Lets the guard see cordons and taints.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redisctl-nodes
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: redisctl-guard-nodes
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: redisctl-nodes
subjects:
- kind: ServiceAccount
  name: redisctl-guard
  namespace: default
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redisctl-guard
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels: {app: redisctl-guard}
  template:
    metadata:
      labels: {app: redisctl-guard}
    spec:
      serviceAccountName: redisctl-guard
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      # By default, Kubernetes would replace the pod of a dead node only after five minutes.
      tolerations:
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      containers:
      - name: redisctl
        image: redisctl:1.1.0
        args: [guard, --instance, my-redis, --failover-after, 30s, --yes]
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        resources:
          requests: {cpu: 50m, memory: 32Mi}
          limits: {cpu: 500m, memory: 128Mi}
        volumeMounts:
        - name: state
          mountPath: /state
      volumes:
      # Holds the journals, and the writes saved from a demoted master. Use a PersistentVolumeClaim to keep them.
      # Except on OpenShift, a claim also needs `fsGroup: 65532` in the pod's securityContext.
      - name: state
        emptyDir: {}
