# The Bitnami chart, architecture=replication without Sentinel: the master is a StatefulSet of its own, its Service selects
# component=master, which never moves. Replicas are told their master by REDIS_MASTER_HOST at every start.
# The headless Service publishes ready pods only, so the master's name does not resolve while its pod is away or starting.
# The data outlive the container, not the pod: the chart's are on a PersistentVolume.
# include: bitnami-health.yaml
apiVersion: v1
kind: Secret
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
stringData: {redis-password: @PASSWORD@}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: @FULLNAME@-scripts, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
data:
  start-master.sh: |
    set -- --bind 0.0.0.0 --save "" --appendonly yes --repl-diskless-sync-delay 0
    set -- "$@" --rename-command FLUSHDB "" --rename-command FLUSHALL ""
    exec redis-server "$@" --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD"
  start-replica.sh: |
    set -- --bind 0.0.0.0 --save "" --appendonly yes --repl-diskless-sync-delay 0 --replicaof "$REDIS_MASTER_HOST" 6379
    set -- "$@" --rename-command FLUSHDB "" --rename-command FLUSHALL ""
    exec redis-server "$@" --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD"
---
apiVersion: v1
kind: Service
metadata: {name: @FULLNAME@-headless, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-master
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}
spec:
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-replicas
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: replica}
spec:
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: replica}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: @FULLNAME@-master, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm}}
automountServiceAccountToken: false
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: @FULLNAME@-master, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: @FULLNAME@-master
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-17.15.2}
spec:
  serviceName: @FULLNAME@-headless
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-17.15.2}
    spec:
      serviceAccountName: @FULLNAME@-master
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}}
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, /opt/bitnami/scripts/start-scripts/start-master.sh]
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        ports: [{name: redis, containerPort: 6379}]
        livenessProbe:
          exec: {command: [sh, -ec, /health/ping_liveness_local.sh 5]}
          initialDelaySeconds: 20
          periodSeconds: 5
          timeoutSeconds: 6
          failureThreshold: 5
        readinessProbe:
          exec: {command: [sh, -ec, /health/ping_readiness_local.sh 1]}
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 5
        volumeMounts: [{name: scripts, mountPath: /opt/bitnami/scripts/start-scripts}, {name: health, mountPath: /health}, {name: data, mountPath: /data}]
      volumes:
      - {name: scripts, configMap: {name: @FULLNAME@-scripts, defaultMode: 0755}}
      - {name: health, configMap: {name: @FULLNAME@-health, defaultMode: 0755}}
      - {name: data, emptyDir: {}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: @FULLNAME@-replica, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm}}
automountServiceAccountToken: false
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: @FULLNAME@-replicas, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: replica}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: @FULLNAME@-replicas
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-17.15.2}
spec:
  serviceName: @FULLNAME@-headless
  replicas: 2
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: replica}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: replica, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-17.15.2}
    spec:
      serviceAccountName: @FULLNAME@-replica
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: replica}}
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, /opt/bitnami/scripts/start-scripts/start-replica.sh]
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        - {name: REDIS_MASTER_HOST, value: @FULLNAME@-master-0.@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local}
        ports: [{name: redis, containerPort: 6379}]
        startupProbe:
          tcpSocket: {port: redis}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 230
        livenessProbe:
          exec: {command: [sh, -ec, /health/ping_liveness_local_and_master.sh 5]}
          initialDelaySeconds: 20
          periodSeconds: 5
          timeoutSeconds: 6
          failureThreshold: 5
        readinessProbe:
          exec: {command: [sh, -ec, /health/ping_readiness_local_and_master.sh 1]}
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 5
        volumeMounts: [{name: scripts, mountPath: /opt/bitnami/scripts/start-scripts}, {name: health, mountPath: /health}, {name: data, mountPath: /data}]
      volumes:
      - {name: scripts, configMap: {name: @FULLNAME@-scripts, defaultMode: 0755}}
      - {name: health, configMap: {name: @FULLNAME@-health, defaultMode: 0755}}
      - {name: data, emptyDir: {}}
