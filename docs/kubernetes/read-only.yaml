# An account that cannot change Redis. The Role redisctl-view is not enough for that, because it can read the password.
# This Role can read only the password of a Redis user that has no write commands.
#
# 1. Add this line to the configuration or ACL file of every server. Do not add CONFIG GET: it reveals the passwords.
#
#   user monitor on >PASSWORD -@all +info +role +ping +client|setname +slowlog|get +latency|latest
#
#    Sentinels (Redis 7.0 and later) have other commands, and need this line instead:
#
#   user monitor on >PASSWORD -@all +info +role +ping +client|setname +sentinel|masters +sentinel|master +sentinel|replicas +sentinel|slaves +sentinel|sentinels +sentinel|ckquorum +sentinel|myid
#
# 2. Store that user's password, and create the account. Outside the default namespace, also change the subject below.
#
#   tr -d '\n' < password | kubectl create secret generic redisctl-monitor -n default --from-file=password=/dev/stdin
#   kubectl apply -n default -f docs/kubernetes/read-only.yaml
#
# 3. Run redisctl with: --user monitor --password-secret redisctl-monitor:password
#
# The account can connect to every port of the pods. All servers and Sentinels must therefore require a password, and no
# password may be written in a pod's spec. For Sentinels, use --sentinel-user and --sentinel-password-secret.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redisctl-read-only
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-read-only
rules:
- apiGroups: [""]
  resources: [pods, services]
  verbs: [list]
# Not needed with --via direct.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [redisctl-monitor]
  verbs: [get]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redisctl-read-only
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-read-only}
subjects: [{kind: ServiceAccount, name: redisctl-read-only, namespace: default}]
