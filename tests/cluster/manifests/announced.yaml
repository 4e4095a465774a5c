# The behaviour of the redis-ha chart: servers and Sentinels announce the cluster IP of a Service for each pod, an init container writes
# both files at each start, the password is in a variable AUTH, and clients go through a HAProxy Deployment.
apiVersion: v1
kind: Secret
metadata: {name: shop-ha, namespace: @NAMESPACE@}
stringData: {auth: @PASSWORD@}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-ha-configmap, namespace: @NAMESPACE@}
data:
  init.sh: |
    ip_of() { until perl -MSocket -e 'print inet_ntoa(inet_aton($ARGV[0]) or exit 1)' shop-ha-announce-$1; do sleep 0.5; done; }
    own=$(ip_of ${HOSTNAME##*-})
    master=$(timeout 2 redis-cli -h shop-ha -p 26379 sentinel get-master-addr-by-name mymaster 2>/dev/null | grep '^[0-9]*\.' || ip_of 0)
    cat >/data/redis.conf <<CONF
    dir /data
    repl-diskless-sync-delay 0
    min-replicas-to-write 1
    save 900 1
    rename-command FLUSHDB ""
    rename-command FLUSHALL ""
    requirepass $AUTH
    masterauth $AUTH
    replica-announce-ip $own
    CONF
    [ $master = $own ] || echo "replicaof $master 6379" >>/data/redis.conf
    cat >/data/sentinel.conf <<CONF
    sentinel myid $(printf %s $HOSTNAME | sha1sum | cut -c1-40)
    sentinel announce-ip $own
    sentinel monitor mymaster $master 6379 2
    sentinel down-after-milliseconds mymaster 5000
    sentinel failover-timeout mymaster 10000
    sentinel auth-pass mymaster $AUTH
    CONF
  # It does not pause clients, and races with the Sentinel beside it, which gets SIGTERM at once.
  prestop.sh: |
    is_master() { REDISCLI_AUTH=$AUTH redis-cli role | grep -q -x master; }
    is_master || exit 0
    redis-cli -p 26379 sentinel failover mymaster | grep -q OK || exit 1
    for second in $(seq 30); do is_master || break; sleep 1; done
  haproxy.cfg: |
    defaults
      mode tcp
      timeout connect 2s
      timeout client 5m
      timeout server 5m
    listen master
      bind :6379
      option tcp-check
      tcp-check send-lf "AUTH %[env(AUTH)]\r\n"
      tcp-check expect string +OK
      tcp-check send "INFO replication\r\nQUIT\r\n"
      tcp-check expect string role:master
      default-server check inter 1s fall 1 rise 1 on-marked-down shutdown-sessions
      server r0 shop-ha-announce-0:6379
      server r1 shop-ha-announce-1:6379
      server r2 shop-ha-announce-2:6379
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-ha-health-configmap, namespace: @NAMESPACE@}
data:
  redis_liveness.sh: |
    REDISCLI_AUTH=$AUTH redis-cli ping | grep -q -E '^(PONG|LOADING)'
  # A replica is ready only while its link is up.
  redis_readiness.sh: |
    export REDISCLI_AUTH=$AUTH
    redis-cli ping | grep -q PONG && redis-cli role | grep -q -x -E 'master|connected'
  sentinel_liveness.sh: |
    redis-cli -p 26379 ping | grep -q PONG
---
apiVersion: v1
kind: Service
metadata: {name: shop-ha, namespace: @NAMESPACE@, labels: {release: shop, app: ha}}
spec:
  clusterIP: None
  selector: {release: shop, app: ha}
  ports: [{name: tcp-server, port: 6379, targetPort: redis}, {name: tcp-sentinel, port: 26379, targetPort: sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-ha-announce-0, namespace: @NAMESPACE@, labels: {release: shop, app: ha}}
spec:
  publishNotReadyAddresses: true
  selector: {release: shop, app: ha, statefulset.kubernetes.io/pod-name: shop-ha-server-0}
  ports: [{name: tcp-server, port: 6379, targetPort: redis}, {name: tcp-sentinel, port: 26379, targetPort: sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-ha-announce-1, namespace: @NAMESPACE@, labels: {release: shop, app: ha}}
spec:
  publishNotReadyAddresses: true
  selector: {release: shop, app: ha, statefulset.kubernetes.io/pod-name: shop-ha-server-1}
  ports: [{name: tcp-server, port: 6379, targetPort: redis}, {name: tcp-sentinel, port: 26379, targetPort: sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-ha-announce-2, namespace: @NAMESPACE@, labels: {release: shop, app: ha}}
spec:
  publishNotReadyAddresses: true
  selector: {release: shop, app: ha, statefulset.kubernetes.io/pod-name: shop-ha-server-2}
  ports: [{name: tcp-server, port: 6379, targetPort: redis}, {name: tcp-sentinel, port: 26379, targetPort: sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-ha-haproxy, namespace: @NAMESPACE@, labels: {release: shop, app: ha}}
spec:
  selector: {release: shop, app: ha-haproxy}
  ports: [{name: tcp-haproxy, port: 6379, targetPort: redis}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-ha-haproxy, namespace: @NAMESPACE@}
spec:
  selector: {matchLabels: {release: shop, app: ha-haproxy}}
  template:
    metadata: {labels: {release: shop, app: ha-haproxy}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: haproxy
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [haproxy, -db, -f, /config/haproxy.cfg]
        env: [{name: AUTH, valueFrom: {secretKeyRef: {name: shop-ha, key: auth}}}]
        ports: [{name: redis, containerPort: 6379}]
        volumeMounts: [{name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: shop-ha-configmap}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop-ha-server, namespace: @NAMESPACE@}
spec:
  serviceName: shop-ha
  replicas: 3
  selector: {matchLabels: {release: shop, app: ha}}
  template:
    metadata: {labels: {release: shop, app: ha, shop-ha: replica}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      initContainers:
      - name: config-init
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, /readonly-config/init.sh]
        env: [{name: AUTH, valueFrom: {secretKeyRef: {name: shop-ha, key: auth}}}]
        volumeMounts: [{name: config, mountPath: /readonly-config, readOnly: true}, {name: data, mountPath: /data}]
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, /data/redis.conf]
        lifecycle: {preStop: {exec: {command: [sh, /readonly-config/prestop.sh]}}}
        env: [{name: AUTH, valueFrom: {secretKeyRef: {name: shop-ha, key: auth}}}]
        ports: [{name: redis, containerPort: 6379}]
        startupProbe: {exec: {command: [sh, /health/redis_readiness.sh]}, periodSeconds: 1, timeoutSeconds: 15, failureThreshold: 105}
        livenessProbe: {exec: {command: [sh, /health/redis_liveness.sh]}, initialDelaySeconds: 30, periodSeconds: 15, timeoutSeconds: 15, failureThreshold: 5}
        readinessProbe: {exec: {command: [sh, /health/redis_readiness.sh]}, periodSeconds: 15, timeoutSeconds: 15, failureThreshold: 5}
        volumeMounts: [{name: data, mountPath: /data}, {name: health, mountPath: /health}, {name: config, mountPath: /readonly-config, readOnly: true}]
      - name: sentinel
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-sentinel, /data/sentinel.conf]
        ports: [{name: sentinel, containerPort: 26379}]
        startupProbe: {exec: {command: [sh, /health/sentinel_liveness.sh]}, periodSeconds: 1, timeoutSeconds: 15, failureThreshold: 35}
        livenessProbe: {exec: {command: [sh, /health/sentinel_liveness.sh]}, initialDelaySeconds: 30, periodSeconds: 15, timeoutSeconds: 15, failureThreshold: 5}
        readinessProbe: {exec: {command: [sh, /health/sentinel_liveness.sh]}, periodSeconds: 15, timeoutSeconds: 15, failureThreshold: 5, successThreshold: 3}
        volumeMounts: [{name: data, mountPath: /data}, {name: health, mountPath: /health}]
      volumes: [{name: config, configMap: {name: shop-ha-configmap}}, {name: health, configMap: {name: shop-ha-health-configmap}}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {storageClassName: folders, accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
