# Bitnami's chart 23.x with Sentinel: Redis and Sentinel in each pod, both behind the password of a file, announced by FQDN.
# No Service leads to the master alone; bitnami-ismaster.yaml adds one. The data outlive the container, not the pod.
# As in the chart all scripts stand in a ConfigMap, the pods have a ServiceAccount of their own, and a master hands over before it ends.
# include: bitnami-health.yaml
apiVersion: v1
kind: Secret
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@}
stringData: {redis-password: @PASSWORD@}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: @FULLNAME@-scripts, namespace: @NAMESPACE@, labels: {app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/name: redis}}
data:
  start-node.sh: |
    domain=@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local
    export REDISCLI_AUTH=$(cat $REDIS_PASSWORD_FILE)
    # As the chart's: whom the Sentinels name, else the first node.
    master=$(timeout 2 redis-cli -h @FULLNAME@ -p 26379 sentinel get-master-addr-by-name mymaster 2>/dev/null | head -1)
    case $master in *.$domain) ;; *) master=@FULLNAME@-node-0.$domain ;; esac
    cat >/data/redis.conf <<CONF
    port 6379
    dir /data
    save ""
    appendonly yes
    rename-command FLUSHDB ""
    @DISABLE_FLUSHALL@
    repl-diskless-sync-delay 0
    requirepass $REDISCLI_AUTH
    masterauth $REDISCLI_AUTH
    replica-announce-ip $HOSTNAME.$domain
    replica-announce-port 6379
    CONF
    [ $master = $HOSTNAME.$domain ] || echo "replicaof $master 6379" >>/data/redis.conf
    exec redis-server /data/redis.conf
  start-sentinel.sh: |
    domain=@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local
    export REDISCLI_AUTH=$(cat $REDIS_PASSWORD_FILE)
    trap exit TERM # PID 1 ignores a signal that has no handler
    until redis-cli -h @FULLNAME@-node-0.$domain ping >/dev/null 2>&1; do sleep 0.2; done
    mkdir -p /data/sentinel
    cat >/data/sentinel/sentinel.conf <<CONF
    port 26379
    dir /data/sentinel
    requirepass $REDISCLI_AUTH
    sentinel sentinel-pass $REDISCLI_AUTH
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $HOSTNAME.$domain
    sentinel announce-port 26379
    sentinel myid $(printf %s $HOSTNAME | sha1sum | cut -c1-40)
    sentinel monitor mymaster @FULLNAME@-node-0.$domain 6379 2
    sentinel down-after-milliseconds mymaster 5000
    CONF
    printf 'sentinel auth-pass %s %s\n' mymaster "$REDISCLI_AUTH" >>/data/sentinel/sentinel.conf
    exec redis-server /data/sentinel/sentinel.conf --sentinel
  prestop-redis.sh: |
    export REDISCLI_AUTH=$(cat $REDIS_PASSWORD_FILE)
    master() { redis-cli -p 26379 sentinel get-master-addr-by-name mymaster | head -1 | cut -d. -f1; }
    [ "$(redis-cli role | head -1)" = master ] && [ "$(master)" = $HOSTNAME ] || exit 0
    redis-cli client pause 22000 write
    redis-cli -p 26379 sentinel failover mymaster
    for second in $(seq 20); do [ "$(master)" = $HOSTNAME ] || break; sleep 1; done
  # The master's Sentinel leads the handover, so it has to outlive it.
  prestop-sentinel.sh: |
    export REDISCLI_AUTH=$(cat $REDIS_PASSWORD_FILE)
    for second in $(seq 20); do
      redis-cli -p 26379 sentinel get-master-addr-by-name mymaster | grep -q "^$HOSTNAME\." || break
      sleep 1
    done
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-headless
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/name: redis, helm.sh/chart: redis-23.1.1}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/name: redis}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}, {name: tcp-sentinel, port: 26379, targetPort: redis-sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@}
spec:
  selector: {app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/name: redis, app.kubernetes.io/component: node}
  ports: [{name: tcp-redis, port: 6379}, {name: tcp-sentinel, port: 26379}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm}}
automountServiceAccountToken: false
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: @FULLNAME@-node, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: node}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: @FULLNAME@-node, namespace: @NAMESPACE@}
spec:
  serviceName: @FULLNAME@-headless
  replicas: 3
  selector: {matchLabels: {app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/name: redis, app.kubernetes.io/component: node}}
  template:
    metadata:
      labels: {app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, app.kubernetes.io/name: redis, app.kubernetes.io/component: node, helm.sh/chart: redis-23.1.1}
    spec:
      serviceAccountName: @FULLNAME@
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: node}}
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        env: [{name: REDIS_PASSWORD_FILE, value: /opt/bitnami/redis/secrets/redis-password}]
        command: [sh, /opt/bitnami/scripts/start-scripts/start-node.sh]
        lifecycle: {preStop: {exec: {command: [sh, /opt/bitnami/scripts/start-scripts/prestop-redis.sh]}}}
        ports: [{name: redis, containerPort: 6379}]
        volumeMounts:
        - {name: password, mountPath: /opt/bitnami/redis/secrets}
        - {name: scripts, mountPath: /opt/bitnami/scripts/start-scripts}
        - {name: health, mountPath: /health}
        - {name: data, mountPath: /data}
        startupProbe:
          exec: {command: [sh, -ec, /health/ping_liveness_local.sh 5]}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 230
        livenessProbe:
          exec: {command: [sh, -ec, /health/ping_liveness_local.sh 5]}
          initialDelaySeconds: 20
          periodSeconds: 5
          timeoutSeconds: 5
          failureThreshold: 5
        readinessProbe:
          exec: {command: [sh, -ec, /health/ping_readiness_local.sh 1]}
          periodSeconds: 5
          timeoutSeconds: 1
          failureThreshold: 5
      - name: sentinel
        image: @IMAGE@
        imagePullPolicy: @PULL@
        env: [{name: REDIS_PASSWORD_FILE, value: /opt/bitnami/redis/secrets/redis-password}]
        command: [sh, /opt/bitnami/scripts/start-scripts/start-sentinel.sh]
        lifecycle: {preStop: {exec: {command: [sh, /opt/bitnami/scripts/start-scripts/prestop-sentinel.sh]}}}
        ports: [{name: redis-sentinel, containerPort: 26379}]
        volumeMounts:
        - {name: password, mountPath: /opt/bitnami/redis/secrets}
        - {name: scripts, mountPath: /opt/bitnami/scripts/start-scripts}
        - {name: health, mountPath: /health}
        startupProbe:
          exec: {command: [sh, -ec, /health/ping_sentinel.sh 5]}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 230
        livenessProbe:
          exec: {command: [sh, -ec, /health/ping_sentinel.sh 5]}
          initialDelaySeconds: 20
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          exec: {command: [sh, -ec, /health/ping_sentinel.sh 1]}
          periodSeconds: 5
          timeoutSeconds: 1
          failureThreshold: 6
      volumes:
      - {name: password, secret: {secretName: @FULLNAME@, items: [{key: redis-password, path: redis-password}]}}
      - {name: scripts, configMap: {name: @FULLNAME@-scripts, defaultMode: 0755}}
      - {name: health, configMap: {name: @FULLNAME@-health, defaultMode: 0755}}
      - {name: data, emptyDir: {}}
