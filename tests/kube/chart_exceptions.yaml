# Every way in which a fixture differs from its chart. test_chart_traits.py fails for any other difference, and for a path that matches none.
# `fixtures` and `paths` are shell patterns. manifest_fields.py defines the paths.

- reason: The test cluster has no registry, and builds its images from Debian's packages.
  fixtures: ["*"]
  paths: ["*.image", "*.imagePullPolicy"]

- reason: The scripts are written for those images. What they configure is compared under `.redis`, and with each probe and hook.
  fixtures: ["*"]
  paths: ["*.pod.*.command", "*.pod.*.args", "ConfigMap/*.data.*", "*.defaultMode"]

- reason: Pods are ready sooner. The startup probe's total time is compared.
  fixtures: ["*"]
  paths:
  - "*.readinessProbe.initialDelaySeconds"
  - "*.startupProbe.initialDelaySeconds"
  - "*.startupProbe.periodSeconds"
  - "*.startupProbe.failureThreshold"

- reason: Dozens of pods share two cores. Requests would leave them Pending, and limits would throttle their probes.
  fixtures: [bitnami-*, sb-*]
  paths: ["*.pod.containers.*.resources.*"]

- reason: The images' directories belong to root. test_snapshot runs fixtures as another user, and test_charts runs the charts' own contexts.
  fixtures: ["*"]
  paths:
  - "*.securityContext.runAs*"
  - "*.securityContext.fsGroup*"
  - "*.securityContext.readOnlyRootFilesystem"
  - "*.securityContext.capabilities.drop"
  - "*.securityContext.allowPrivilegeEscalation"
  - "*.securityContext.privileged"
  - "*.securityContext.seccompProfile.type"

- reason: Helm does not install the fixtures, so the pods lack some of its bookkeeping.
  fixtures: ["*"]
  paths:
  - "*.pod.annotations.checksum/*"
  - "*.pod.labels.app.kubernetes.io/version"

- reason: These fixtures carry the label of version 17, so that redisctl is tested with both.
  fixtures: [bitnami-replication, bitnami-standalone, bitnami-tls]
  paths: ["*.pod.labels.helm.sh/chart"]

- reason: Only the labels of pods are selected by other objects. They are compared under `.pod`.
  fixtures: ["*"]
  paths: ["*.metadata.labels.*"]

- reason: The CSI driver is an add-on that CI does not build, so the data are in an emptyDir. A `persistent` System has PVCs.
  fixtures: [bitnami-*, sb-*, valkey-replica]
  paths: ["*.volumeMounts./data.kind", "*.volumeMounts./data.claim.*"]

- reason: The test cluster has one small storage class, and no default.
  fixtures: [announced, pinned-sentinel]
  paths: ["*.claim.storageClassName", "*.claim.resources.requests.storage"]

- reason: Each pod costs processor time.
  fixtures: [bitnami-replication, bitnami-tls]
  paths: [StatefulSet/shop-redis-replicas.spec.replicas]

- reason: It admits everybody to the Redis ports. `drill isolate` refuses such an instance, and its tests use these fixtures.
  fixtures: [bitnami-*]
  paths: [NetworkPolicy/shop-redis]

- reason: Only the chart's own start scripts use these.
  fixtures: [bitnami-*]
  paths:
  - ConfigMap/shop-redis-configuration
  - "*.volumeMounts./opt/bitnami/*/etc.*"
  - "*.volumeMounts./opt/bitnami/*/mounted-etc.*"
  - "*.volumeMounts./tmp.*"
  - "*.env.ALLOW_EMPTY_PASSWORD.*"
  - "*.env.BITNAMI_DEBUG.*"
  - "*.env.POD_NAME.*"
  - "*.env.REDIS_DATA_DIR.*"
  - "*.env.REDIS_MASTER_PASSWORD_FILE.*"
  - "*.env.REDIS_MASTER_PORT_NUMBER.*"
  - "*.env.REDIS_PORT.*"
  - "*.env.REDIS_REPLICATION_MODE.*"
  - "*.env.REDIS_SENTINEL_PORT.*"

- reason: The chart sets them to "no", which is the default.
  fixtures: [bitnami-replication, bitnami-standalone, bitnami-sentinel, bitnami-ismaster]
  paths: ["*.env.REDIS_TLS_ENABLED.*", "*.env.REDIS_SENTINEL_TLS_ENABLED.*"]

- reason: The start script is in the container's arguments.
  fixtures: [bitnami-standalone, bitnami-tls]
  paths: [ConfigMap/shop-redis-scripts, "*.volumeMounts./opt/bitnami/scripts/start-scripts.*"]

- reason: As in version 17 of the chart, the password is in a variable. bitnami-sentinel has the file.
  fixtures: [bitnami-replication, bitnami-standalone, bitnami-tls]
  paths: ["*.env.REDIS_PASSWORD.*", "*.env.REDIS_PASSWORD_FILE.*", "*.volumeMounts./opt/bitnami/redis/secrets.*"]

- reason: world/systems.py creates the certificates at test time.
  fixtures: [bitnami-tls]
  paths: [Secret/shop-redis-crt]

- reason: bitnami-replication covers the replicas' Service.
  fixtures: [bitnami-tls]
  paths: [Service/shop-redis-replicas]

- reason: The sidecar that moves the label is left out, so that the tests see what redisctl itself moves.
  fixtures: [bitnami-ismaster]
  paths:
  - "*.containers.kubectl-shared.*"
  - "*.volumeMounts./etc/shared.*"
  - "*.automountServiceAccountToken"
  - "*.pod.labels.app.kubernetes.io/role"
  - ConfigMap/shop-redis-kubectl-scripts

- reason: The subject names its namespace, so that a restore into another namespace has to deal with it.
  fixtures: [bitnami-ismaster]
  paths: [RoleBinding/shop-redis.subjects]

- reason: No container uses these permissions.
  fixtures: [sb-*, announced]
  paths: [Role/*, RoleBinding/*, ServiceAccount/shop-ha*, StatefulSet/shop-ha-server.pod.serviceAccountName]

- reason: Tests send SIGSTOP from inside the pod, which PID 1 would ignore.
  fixtures: [sb-replica]
  paths: ["*.pod.shareProcessNamespace"]

- reason: The init container writes the configuration itself.
  fixtures: [sb-standalone]
  paths: [ConfigMap/shop-redis, "*.volumeMounts./tmp/redis.*"]

- reason: An addition, so that the tests see a headless Service beside a single server.
  fixtures: [sb-standalone]
  paths: [Service/shop-redis-headless]

- reason: The server does not read them.
  fixtures: [valkey-replica]
  paths: ["*.containers.shop-valkey.env.POD_INDEX.*", "*.env.VALKEY_LOG_LEVEL.*"]

- reason: The fixture must also run on one worker.
  fixtures: [announced]
  paths: ["*.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution"]

- reason: The fixture stands for a chart that redisctl does not recognize, so no label mentions Redis.
  fixtures: [announced]
  paths: ["*.app"]

- reason: One plain HAProxy stands in for the chart's three. test_foreign also runs the real chart.
  fixtures: [announced]
  paths: [Deployment/shop-ha-haproxy.*]

- reason: The sidecar would repair the split brains that the tests look for.
  fixtures: [announced]
  paths: ["*.containers.split-brain-fix.*"]

- reason: The init script derives the Sentinel's ID, and writes its password.
  fixtures: [announced]
  paths: ["*.env.SENTINEL_ID_?.*", "*.containers.sentinel.env.AUTH.*"]

- reason: The fixture combines the optional ways to the master of this vendor's Redis and Valkey charts.
  fixtures: [pinned-sentinel]
  paths:
  - Deployment/shop-discovery
  - Service/shop-master
  - Service/shop-proxy
  - Service/shop-sentinel
  - "*.containers.haproxy.*"
  - StatefulSet/shop.spec.selector.*

- reason: One ConfigMap and one key of the Secret serve all containers.
  fixtures: [pinned-sentinel]
  paths:
  - ConfigMap/shop
  - ConfigMap/shop-config
  - Secret/shop.keys
  - "*.volumeMounts./config.*"
  - "*.volumeMounts./usr/local/etc/redis.*"
  - "*.env.REDIS_PASSWORD.valueFrom.secretKeyRef.key"
  - "*.env.REDISCLI_AUTH.*"

- reason: EndpointSlices ignore this annotation.
  fixtures: [pinned-sentinel]
  paths: ["*/tolerate-unready-endpoints"]
