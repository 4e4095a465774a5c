# What tenant-roles.yaml lacks for the Spotahome operator. Whoever may edit RedisFailovers can apply it, and bind it beside
# the other Roles. ../rbac.yaml includes these rules.
#
#   kubectl apply -n NAMESPACE -f docs/kubernetes/operator-role.yaml
#   kubectl create rolebinding redisctl-operator -n NAMESPACE --role=redisctl-operator --serviceaccount=NAMESPACE:ACCOUNT
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: redisctl-operator}
rules:
- {apiGroups: [databases.spotahome.com], resources: [redisfailovers], verbs: [get, list, watch]}
# Only for upgrade, restart and scale. Remove it for an account that only reads.
- {apiGroups: [databases.spotahome.com], resources: [redisfailovers], verbs: [patch]}
