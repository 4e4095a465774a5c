# With false, the chart installs nothing. As a subchart, use `condition: redisctl.enabled`.
enabled: true

# Objects are named RELEASE-guard, RELEASE-NAMEOVERRIDE-guard or FULLNAMEOVERRIDE-guard, and selectors differ likewise.
# If a parent chart has this one under several aliases, give each its own nameOverride.
nameOverride: ""
fullnameOverride: ""

# One instance in this namespace, as `redisctl status` names it. Either this or `instances` is required.
instance: ""

# Many instances, in any namespaces, for the guard and the exporter.
instances: []
# - instance: redis
#   namespace: shop     # must exist; default: that of the release
#   guardArgs: []       # flags for this instance alone, without spaces
#   exporterArgs: []
# An entry can also override these values: failoverAfter, masterService, redisSecrets, redisPods, redisServices,
# redisConfigMaps, redisBudgets and redisPodLabels.

# Built from packaging/Dockerfile, such as registry.example.com/redisctl:1.1.0. Required.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# `redisctl guard --print-values` prints the next five lists.
# The Secrets with the password and the certificates of Redis. Required, unless rbac.allSecrets is set.
redisSecrets: []

# The guard can change only the objects that these four lists name. Include the pods of a later scale-up.
# The guard and the exporter require redisPods, unless rbac.allPods is set.
redisPods: []
# Every Service that selects the master's pod, except those that select all pods.
redisServices: []
# The ConfigMaps with probe or start scripts that name the initial master.
redisConfigMaps: []
# The PodDisruptionBudgets of the Redis pods.
redisBudgets: []

rbac:
  # With false, bind roles of your own: see docs/rbac.yaml.
  create: true
  # Where redisSecrets is empty, allow reading all Secrets of the namespace.
  allSecrets: false
  # Where redisPods is empty, allow reading all logs of the namespace, and let the guard change all its pods, Services,
  # ConfigMaps, Leases and budgets. This also gives access to the Secrets that those pods mount.
  allPods: false
  # Whether the Roles get the rules for the Spotahome operator's RedisFailovers: true, false, or auto, which means
  # if the cluster has that API, and `cluster` is true.
  operator: auto
  # With false, the admin of one namespace can install the chart. The guard then cannot see that a node is cordoned.
  cluster: true

# A Secret with the AWS_… variables. On EKS, annotate the accounts instead.
# Only a component with an s3:// directory gets either.
storageSecret: ""
serviceAccountAnnotations: {}

guard:
  enabled: true
  # One guard is active, and the others stand by. Each gets a Kubernetes node of its own, if there is one.
  replicas: 2
  # Replace a master that has been down this long, such as 30s. This can lose writes. Not with Sentinels.
  failoverAfter: ""
  # Pause the automatic failovers of all instances, wherever they are configured. Repairs, evacuations and the
  # suspension of the self-fence continue.
  failoverPaused: false
  # Move the master before a drain. This needs a ClusterRole that reads the Kubernetes nodes.
  evacuate: true
  # The name of a Service to create, and to keep pointed at the master.
  masterService: ""
  # Where the writes of a deposed master are kept: an s3:// URL, or a ReadWriteMany PersistentVolumeClaim.
  # With neither, they end with the guard's pod.
  dir: ""
  existingClaim: ""
  # A Secret with the key `passphrase` encrypts the files that the guard copies there. Keep a copy outside the cluster.
  passphraseSecret: ""
  # The chart binds its roles to this account, and creates none.
  existingServiceAccount: ""
  podAnnotations: {}
  nodeSelector: {}
  extraArgs: []
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {cpu: 500m, memory: 128Mi}
  # Replaces `resources` with `instances`, and suits 50 of them. A CPU limit would let one repair delay another.
  fleetResources:
    requests: {cpu: 500m, memory: 384Mi}
    limits: {memory: 1Gi}

backup:
  enabled: false
  schedule: "17 3 * * *"
  # An s3:// URL, or a PersistentVolumeClaim.
  dir: ""
  existingClaim: ""
  # A Secret with the key `passphrase` turns encryption on. Keep a copy outside the cluster.
  passphraseSecret: ""
  retain: 7
  retainFor: 30d
  existingServiceAccount: ""
  podAnnotations: {}
  nodeSelector: {}
  extraArgs: []
  resources:
    requests: {cpu: 200m, memory: 64Mi}
    limits: {cpu: "1", memory: 128Mi}

# Records every write, for point-in-time restores.
recorder:
  enabled: false
  dir: ""
  existingClaim: ""
  passphraseSecret: ""
  retainFor: 7d
  existingServiceAccount: ""
  podAnnotations: {}
  nodeSelector: {}
  extraArgs: []
  resources:
    requests: {cpu: 200m, memory: 64Mi}
    limits: {cpu: "1", memory: 128Mi}

exporter:
  enabled: false
  # The s3:// URL of the backups, for the alert on their age. With it, the exporter also reads recorder.dir.
  dir: ""
  existingServiceAccount: ""
  podAnnotations: {}
  nodeSelector: {}
  extraArgs: []
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {cpu: 500m, memory: 128Mi}
  fleetResources:
    requests: {cpu: 100m, memory: 384Mi}
    limits: {memory: 1Gi}

monitoring:
  # The PodMonitor and the rules need the Prometheus operator.
  podMonitor: false
  # The rules cover all instances, so enable them in one release for each Prometheus.
  rules: false
  # A ConfigMap with the label grafana_dashboard: "1", for Grafana's sidecar. It covers all instances too.
  dashboard: false
  # For these three objects, so that Prometheus and Grafana select them.
  labels: {}

networkPolicy:
  # Lets these pods work in a namespace that denies all traffic by default.
  enabled: false
  # Who may reach the metrics port, as the `from` of a NetworkPolicy. Empty admits everyone.
  scrapeFrom: []
  # - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
  # The labels of Redis pods that must admit them. Set this only if a NetworkPolicy already isolates those pods:
  # otherwise it locks their other clients out.
  redisPodLabels: {}

# For all objects, including the pods.
commonLabels: {}
commonAnnotations: {}

# For all pods. Except on OpenShift, a PersistentVolumeClaim also needs an fsGroup.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
# For all containers. Each key overrides a default: no privilege escalation, no capabilities, a read-only root.
securityContext: {}
podLabels: {}
# A component's own podAnnotations and nodeSelector are merged over the values for all pods.
podAnnotations: {}
priorityClassName: ""
# The guards' preference for separate Kubernetes nodes, with weight 100, is added to these terms.
affinity: {}
topologySpreadConstraints: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
nodeSelector: {}
# By default, Kubernetes would replace the pods of a dead node only after five minutes.
tolerations:
- {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
- {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
