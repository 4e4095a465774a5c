# The Roles that redisctl needs. Every command needs redisctl-view. Add these for:
#
#   redisctl-switch     failover, heal, return-home, evacuate, guard, resume, abort, harden --apply, harden --remove
#   redisctl-fence      guard --failover-after, failover --delete-old-pod, a faster failover on Bitnami (with redisctl-switch)
#   redisctl-drain      a guard that handles drains, guard --master-service (with redisctl-switch)
#   redisctl-rebuild    rebuild (with redisctl-switch)
#   redisctl-upgrade    upgrade run, upgrade rollback, restart, scale (with redisctl-switch)
#   redisctl-drill      drill (with redisctl-switch)
#   redisctl-backup     backup k8s, backup all, config origin
#   redisctl-snapshot   snapshot create, snapshot list, snapshot restore
#   redisctl-shell      shell, and reaching a pod whose kubelet is down; it can do anything that the containers can
#   redisctl-reach      reach; bind it in the application's namespace
#
# Some rules need a cluster administrator. With the role `admin` of one namespace, apply kubernetes/tenant-roles.yaml instead.
#
# upgrade manifests also needs `patch` on the objects in the manifests, because Kubernetes requires it for a dry run.
#
#   kubectl apply -n NAMESPACE -f docs/rbac.yaml
#   kubectl create rolebinding redisctl-view -n NAMESPACE --role=redisctl-view --serviceaccount=NAMESPACE:ACCOUNT
#   kubectl create rolebinding redisctl-switch -n NAMESPACE --role=redisctl-switch --serviceaccount=NAMESPACE:ACCOUNT
#
# redisctl-view cannot change Kubernetes objects, but it can read every Secret in the namespace. With the Redis password,
# it can change or delete all data. For an account that cannot, use kubernetes/read-only.yaml.
# For -A, put the same rules in a ClusterRole, and bind it with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-view
rules:
# To find the instances. Without the `watch` verb, redisctl watch notices a changed label only at its next poll.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch]
# To connect to Redis and Sentinel. Kubernetes 1.35 and later also require `create`. Not needed with --via direct.
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
# To read the password from the Secret that the pod references. To restrict this, add resourceNames: [my-redis].
# Not needed with --password-file or --password-stdin, or if Redis has no password.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
# To read probe and start scripts, which show what Kubernetes would do to a promoted pod.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
# To check which pods each Service routes to.
- apiGroups: [""]
  resources: [services]
  verbs: [list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
# To read the expected number of pods, and their DNS names for TLS.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list]
# To see a change that is running, or was interrupted, on another machine. `list` is for history, report and many instances.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list]
# For the Spotahome operator: to read the bootstrap mode, the expected number of pods, and the name of the password's Secret.
# Optional ClusterRole rules: `list` on deployments lets status check the operator, and enables logs --operator;
# `get` on nodes adds zones to status --mermaid.
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [get]
# Only for delete-check: to find the volumes that a deletion would remove. Reading their reclaim policy needs a ClusterRole
# with `get` on persistentvolumes. delete-check crd needs these two rules in all namespaces.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [list]
# For logs and events, and to diagnose a broken link. Without the `watch` verb, events -f polls every 2 s.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [list, watch]
# Lets doctor check whether a NetworkPolicy blocks replication. Optional.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-switch
rules:
# The Lease that prevents concurrent changes. Kubernetes cannot restrict `create` by name.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
# To point the Services at the new master, and to record their original selectors in an annotation.
# To restrict this, add resourceNames: [my-redis, my-redis-master, my-redis-headless]. Not needed with --keep-services.
- apiGroups: [""]
  resources: [services]
  verbs: [get, patch]
# To wait until the Services route to the new master.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
# To move a role label such as isMaster, to label a Deployment's pod, and to make the kubelet update patched scripts.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, patch]
# On a chart that always starts the same pod as the master: to patch its start and its probes until return-home. A patched
# file can run any command in the pods. To restrict this, add resourceNames: [my-redis-health, my-redis-scripts].
- apiGroups: [""]
  resources: [configmaps]
  verbs: [patch]
# Only for Bitnami's chart without Sentinel: to keep an upgrade from restarting the initial master after a failover.
# To restrict this, add resourceNames: [my-redis-master].
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [patch]
# To warn about a drain that is in progress. Optional, as is a ClusterRole with `get` on nodes for the same check.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
# Optional: the Event by which colleagues see a change.
- apiGroups: [""]
  resources: [events]
  verbs: [create]
# Optional: with these watches, a guard does not read the objects again at every poll.
- apiGroups: [""]
  resources: [services, configmaps]
  verbs: [watch]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [watch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [watch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [watch]
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [watch]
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
# To delete the dead master's pod before another node is promoted, and to replace the old master's pod on sb-helm-charts
# instead of isolating it. To restrict this, add resourceNames: [my-redis-0, my-redis-1, my-redis-2].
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
# To hold it back in the chart's own budget instead, because a pod with two budgets cannot be evicted.
- apiGroups: [policy]
  resources: [poddisruptionbudgets/status]
  verbs: [patch]
# To move one replica to a new node when all pods are on cordoned nodes.
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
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
# To set the image, and to pause Kubernetes' own rollout during an upgrade. To restrict this, add resourceNames: [my-redis].
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, patch]
# Only for scale: to read the Sentinels' Deployment, and to detect an autoscaler that would revert the change.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [list]
# To replace the pods, one at a time.
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
# Only for the Spotahome operator: to set the image, and to keep the operator from deleting the master's pod.
- apiGroups: [databases.spotahome.com]
  resources: [redisfailovers]
  verbs: [get, patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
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
# Only for drill isolate: the NetworkPolicy that isolates the master, and the Job that tests and later removes it.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, create, patch, delete]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, patch, delete]
# Optional: to fit that Job's resources to the namespace.
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-backup
rules:
# Under another operator, add `get` for its custom resources.
# Objects are read by name. PodDisruptionBudgets are listed, to find those that select the pods.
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
# To find the volume. Choosing the snapshot class automatically needs a ClusterRole with `get` on persistentvolumes and
# `list` on volumesnapshotclasses. Without one, pass --class.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
# Only for snapshot restore: a temporary pod with its PVC and Secret. Their names differ in each run.
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, secrets]
  verbs: [get, create, delete]
# Only for snapshot restore: the Lease that prevents concurrent changes.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
# Only for snapshot restore: to show why the temporary pod does not start.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-shell
rules:
# Kubernetes 1.35 and later also require `create`. To restrict this, add resourceNames: [my-redis-0].
- apiGroups: [""]
  resources: [pods/exec]
  verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redisctl-reach
rules:
# A temporary Job that connects as a client, and a Secret with its password. Kubernetes removes both if redisctl is killed.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, create, delete]
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
# To check that no Service would route to the pod, to fit its resources to the namespace, and to say why it was rejected.
- apiGroups: [""]
  resources: [services, limitranges, events]
  verbs: [list]
