# What redisctl needs. To look (replication-info, master-info, replica-lag, role, ping, pods, status, services, sentinel, doctor, wait, watch, logs, events, info,
# version, delete-check): redisctl-view.
# To switch (failover, switchover, promote-replica, return-home, guard, resume, abort, label sync) redisctl-switch as well.
# For guard --failover-after, and for failover --delete-old-pod, redisctl-fence on top of both.
# For a guard that handles drains, or has --master-service: redisctl-drain as well. For rebuild: redisctl-rebuild as well.
# For upgrade run and upgrade rollback redisctl-upgrade on top of both.
# For drill redisctl-drill on top of redisctl-view and redisctl-switch.
# For reach redisctl-view, and in the application's namespace redisctl-reach.
# For upgrade manifests redisctl-view, and `patch` of what the manifests hold: a dry run needs the permission of the change.
# For snapshot create, snapshot list and snapshot restore redisctl-snapshot as well.
# To open a shell (shell): redisctl-shell as well. Whoever has it can do all that the containers can.
# To save Kubernetes objects (backup k8s, backup all), and for config origin, which reads ConfigMaps, redisctl-backup as well; backup rdb, backup aof and backup config need redisctl-view only.
#
#   kubectl apply -n NAMESPACE -f docs/rbac.yaml
#   kubectl create rolebinding redisctl-view -n NAMESPACE --role=redisctl-view --serviceaccount=NAMESPACE:ACCOUNT
#   kubectl create rolebinding redisctl-switch -n NAMESPACE --role=redisctl-switch --serviceaccount=NAMESPACE:ACCOUNT
#
# Nothing in redisctl-view changes anything. For -A, make the same rules a ClusterRole and bind it with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-view
rules:
# Every command finds its instances among the pods; `pods` needs nothing more. `watch` is for watch, which without it sees a
# label at its next look only.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch]
# Every command that asks a Redis or a Sentinel. `get` is what the WebSocket asks for; from Kubernetes 1.35 on the API server
# asks for `create` as well. Not needed with `--via direct`.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
# The password of each instance, read by the name that its pod gives, never listed. To allow only the Secrets meant, add their
# names: resourceNames: [my-redis]. Not needed with --password-file, --password-stdin or without passwords.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
# The start scripts of an unknown chart without Sentinels, to see whether a restart makes pod 0 the master again.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
# Where each Service leads, as one more witness of who is master: replication-info, master-info, status.
- apiGroups: [""]
  resources: [services]
  verbs: [list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
# The owner of the pods: how many there should be, and the name they have in certificates (TLS).
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list]
# Of the Spotahome operator's RedisFailover: bootstrap mode, how many pods there should be, and the password's Secret where its pods
# do not name it. Whether the operator itself runs `status` looks up among the Deployments of all namespaces, which only a ClusterRole
# can allow (apps/deployments: list); without it that is unknown. The same holds for logs --operator, and for the zones in
# status --mermaid (nodes: get).
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [get]
# Only for delete-check: which volumes go with what owns them. Their reclaim policy stands in no namespace, so that only a ClusterRole
# can allow it (persistentvolumes: get); without it that is unknown. For delete-check crd these lists are of all namespaces.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [list]
# Logs and events; status and doctor read the log of a broken link. `watch` is for events -f, which without it asks every 2 s.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [list, watch]
# Who may connect to whom: doctor. Without it doctor says that it does not know.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-switch
rules:
# The lock: one change at a time, one guard at a time. A name cannot be given for `create`.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
# Leading the Services to the new master, and the note on them that it is away from home. To allow only the Services meant, add
# their names: resourceNames: [my-redis, my-redis-master]. Not needed for guard, nor with --keep-services.
- apiGroups: [""]
  resources: [services]
  verbs: [get, patch]
# Seeing that they lead there.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
# Only where a label of the pods (isMaster, redis-role …) says who is the master.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, patch]
# Is somebody draining a machine? Without it the check says that it does not know, and the switch is made all the same. The same
# holds for `get` of nodes, which only a ClusterRole can allow.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
# Optional: the Event by which colleagues see a change.
- apiGroups: [""]
  resources: [events]
  verbs: [create]
# Only for password rotate:
# - apiGroups: [""]
#   resources: [secrets]
#   verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-fence
rules:
# The dead master's pod, so that its process is gone before another node is promoted. To allow only the pods meant, add their names:
# resourceNames: [my-redis-0, my-redis-1, my-redis-2].
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-drain
rules:
# The budget that holds back the master's eviction. To see a drain, the guard also needs the ClusterRole in kubernetes/guard.yaml.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, create, patch, delete]
# Only for --master-service.
- apiGroups: [""]
  resources: [services]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-rebuild
rules:
# An ephemeral container moves the damaged files. This permission allows running any command in the pods.
- apiGroups: [""]
  resources: [pods/ephemeralcontainers]
  verbs: [patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-upgrade
rules:
# The image in the pod template, and that Kubernetes replaces no pod by itself meanwhile. To allow only the StatefulSets meant, add
# their names: resourceNames: [my-redis].
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, patch]
# Only for scale: the Sentinels' Deployment, and whether an autoscaler would revert the number.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [list]
# One pod at a time, and only the one that was looked at (by its uid).
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-drill
rules:
# Only for drill kill and drill stop.
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
# Only for drill isolate: the NetworkPolicy, and the Job that owns it and tries it first.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, create, patch, delete]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-backup
rules:
# Under another operator, add `get` for its custom resources.
# Each object is read by its name; PodDisruptionBudgets are looked for by the pods that they select.
- apiGroups: [""]
  resources: [services, configmaps, secrets, persistentvolumeclaims, serviceaccounts]
  verbs: [get]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles]
  verbs: [get]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings]
  verbs: [list]
- apiGroups: [apps]
  resources: [statefulsets, deployments]
  verbs: [get]
# To find a proxy that is scaled to zero.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list]
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-snapshot
rules:
- apiGroups: [snapshot.storage.k8s.io]
  resources: [volumesnapshots]
  verbs: [get, list, create]
# Which volume it is of. The volume's driver and the classes stand in no namespace, so that only a ClusterRole can allow them
# (persistentvolumes: get; snapshot.storage.k8s.io/volumesnapshotclasses: list); without them the claim names the driver, and --class the class.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
# Only for snapshot restore: the temporary server, its volume and its settings, removed again. Names cannot be given: each is made for one run.
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, secrets]
  verbs: [get, create, delete]
# Only for snapshot restore: the lock, one change at a time. A name cannot be given for `create`.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
# Only for snapshot restore: why it does not come up.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-shell
rules:
# `get` is what the WebSocket asks for; from Kubernetes 1.35 on the API server asks for `create` as well. To allow only the pods meant,
# add their names: resourceNames: [my-redis-0].
- apiGroups: [""]
  resources: [pods/exec]
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-reach
rules:
# One Job with a client in it, which Kubernetes removes by itself if redisctl cannot. The Secret has the password that it tries.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, create, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
