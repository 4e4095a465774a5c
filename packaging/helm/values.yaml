# The instance in this namespace, as `redisctl status` names it. Required.
instance: ""

# Built from packaging/Dockerfile, such as registry.example.com/redisctl:0.1.0. Required.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The Secrets with the password and the certificates of Redis. Without names, all Secrets of the namespace are readable.
redisSecrets: []

# A Secret with the AWS_… variables, for s3:// directories. On EKS, annotate the accounts instead.
storageSecret: ""
serviceAccountAnnotations: {}

guard:
  enabled: true
  # One guard is active, and the others stand by. Each prefers a Kubernetes node of its own.
  replicas: 2
  # Replace a master that has been down this long, such as 30s. This can lose writes. Not with Sentinels.
  failoverAfter: ""
  # Move the master before a drain. This needs a ClusterRole that reads the Kubernetes nodes.
  evacuate: true
  # The name of a Service to create, and to keep pointed at the master.
  masterService: ""
  # Where the writes of a deposed master are kept: an s3:// URL, or a ReadWriteMany PersistentVolumeClaim.
  # With neither, they end with the guard's pod.
  dir: ""
  existingClaim: ""
  extraArgs: []
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {cpu: 500m, memory: 128Mi}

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
  extraArgs: []
  resources:
    requests: {cpu: 200m, memory: 64Mi}
    limits: {cpu: "1", memory: 128Mi}

exporter:
  enabled: false
  # The s3:// URL of the backups or the recordings, for the alerts on their age.
  dir: ""
  extraArgs: []
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {cpu: 500m, memory: 128Mi}

# These objects need the Prometheus operator.
monitoring:
  podMonitor: false
  # The rules cover all instances, so enable them in one release for each Prometheus.
  rules: false
  labels: {}

networkPolicy:
  # Lets these pods work in a namespace that denies all traffic by default.
  enabled: false
  # The labels of Redis pods that must admit them. Set this only if a NetworkPolicy already isolates those pods:
  # otherwise it locks their other clients out.
  redisPodLabels: {}

# For all pods. Except on OpenShift, a PersistentVolumeClaim also needs an fsGroup.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
podLabels: {}
nodeSelector: {}
# By default, Kubernetes would replace the pods of a dead node only after five minutes.
tolerations:
- {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
- {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
