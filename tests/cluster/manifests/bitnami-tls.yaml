# The Bitnami chart, architecture=replication, with TLS on: 6379 speaks only TLS and wants a client's certificate. The chart's own
# start script turns the env into arguments; here the arguments stand beside the env. As in the chart only the replicas have tls-replication. The certificates
# are made at test time, with the chart's names.
# include: bitnami-health.yaml
apiVersion: v1
kind: Secret
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
stringData: {redis-password: @PASSWORD@}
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
        command: [sh, -c]
        args:
        - |
          set -- --port 0 --tls-port 6379 --tls-auth-clients yes --bind 0.0.0.0 --protected-mode no --save "" \
            --appendonly yes --rename-command FLUSHDB "" --rename-command FLUSHALL "" \
            --tls-cert-file "$REDIS_TLS_CERT_FILE" --tls-key-file "$REDIS_TLS_KEY_FILE" --tls-ca-cert-file "$REDIS_TLS_CA_FILE" \
            --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" --repl-diskless-sync-delay 0
          case $HOSTNAME in *-master-0) ;; *) set -- "$@" --replicaof @FULLNAME@-master-0.@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local 6379 ;; esac
          exec redis-server "$@"
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        - {name: REDIS_TLS_ENABLED, value: "yes"}
        - {name: REDIS_TLS_PORT, value: "6379"}
        - {name: REDIS_TLS_AUTH_CLIENTS, value: "yes"}
        - {name: REDIS_TLS_CERT_FILE, value: /opt/bitnami/redis/certs/tls.crt}
        - {name: REDIS_TLS_KEY_FILE, value: /opt/bitnami/redis/certs/tls.key}
        - {name: REDIS_TLS_CA_FILE, value: /opt/bitnami/redis/certs/ca.crt}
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
        volumeMounts: [{name: redis-certificates, mountPath: /opt/bitnami/redis/certs, readOnly: true}, {name: health, mountPath: /health}, {name: data, mountPath: /data}]
      volumes:
      - {name: redis-certificates, secret: {secretName: @FULLNAME@-crt}}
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
  replicas: 1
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
        command: [sh, -c]
        args:
        - |
          set -- --port 0 --tls-port 6379 --tls-auth-clients yes --tls-replication yes --bind 0.0.0.0 --protected-mode no --save "" \
            --appendonly yes --rename-command FLUSHDB "" --rename-command FLUSHALL "" \
            --tls-cert-file "$REDIS_TLS_CERT_FILE" --tls-key-file "$REDIS_TLS_KEY_FILE" --tls-ca-cert-file "$REDIS_TLS_CA_FILE" \
            --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" --repl-diskless-sync-delay 0
          case $HOSTNAME in *-master-0) ;; *) set -- "$@" --replicaof @FULLNAME@-master-0.@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local 6379 ;; esac
          exec redis-server "$@"
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        - {name: REDIS_TLS_ENABLED, value: "yes"}
        - {name: REDIS_TLS_PORT, value: "6379"}
        - {name: REDIS_TLS_AUTH_CLIENTS, value: "yes"}
        - {name: REDIS_TLS_CERT_FILE, value: /opt/bitnami/redis/certs/tls.crt}
        - {name: REDIS_TLS_KEY_FILE, value: /opt/bitnami/redis/certs/tls.key}
        - {name: REDIS_TLS_CA_FILE, value: /opt/bitnami/redis/certs/ca.crt}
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
        volumeMounts: [{name: redis-certificates, mountPath: /opt/bitnami/redis/certs, readOnly: true}, {name: health, mountPath: /health}, {name: data, mountPath: /data}]
      volumes:
      - {name: redis-certificates, secret: {secretName: @FULLNAME@-crt}}
      - {name: health, configMap: {name: @FULLNAME@-health, defaultMode: 0755}}
      - {name: data, emptyDir: {}}
