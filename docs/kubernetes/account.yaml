# The ServiceAccount for job.yaml and cronjob.yaml. Its Role, from ../rbac.yaml, can read the Redis password; read-only.yaml
# has an account that cannot. Outside the default namespace, also change the subject below: -n does not affect it.
#
#   kubectl apply -n default -f docs/rbac.yaml -f docs/kubernetes/account.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redisctl
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-view
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redisctl-view
subjects:
- kind: ServiceAccount
  name: redisctl
  namespace: default
