# What a guard with tenant-roles.yaml lacks to move the master before a drain. A cluster administrator applies this file
# once, and binds both roles for each guard:
#
#   kubectl apply -f docs/kubernetes/cluster-roles.yaml
#   kubectl create clusterrolebinding redisctl-nodes-NAMESPACE --clusterrole=redisctl-nodes --serviceaccount=NAMESPACE:redisctl-guard
#   kubectl create rolebinding redisctl-budgets -n NAMESPACE --clusterrole=redisctl-budgets --serviceaccount=NAMESPACE:redisctl-guard
#
# To see cordons and taints.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: redisctl-nodes}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
---
# To hold back the master's eviction in the chart's own budget. Bind it only in the guard's namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: redisctl-budgets}
rules:
- {apiGroups: [policy], resources: [poddisruptionbudgets/status], verbs: [patch]}
