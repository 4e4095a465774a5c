# The behaviour of CloudPirates' charts with Sentinel: host names are announced, and Sentinels ask for the servers' password. Service
# shop-master selects one pod by name, and shop-proxy leads to a HAProxy sidecar. The discovery pod matches the Services' selectors; its
# loop, which moves shop-master, is played by world/foreign.py.
apiVersion: v1
kind: Secret
metadata: {name: shop, namespace: @NAMESPACE@}
stringData: {password: @PASSWORD@}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop, namespace: @NAMESPACE@}
data:
  init.sh: |
    domain=shop-headless.@NAMESPACE@.svc.cluster.local
    export REDISCLI_AUTH=$REDIS_PASSWORD
    master=$(timeout 2 redis-cli -h shop -p 26379 sentinel get-master-addr-by-name mymaster 2>/dev/null | grep $domain || echo shop-0.$domain)
    until perl -e 'gethostbyname $ARGV[0] or exit 1' $master; do sleep 0.5; done
    cat >/tmp/redis.conf <<CONF
    dir /data
    repl-diskless-sync-delay 0
    requirepass $REDIS_PASSWORD
    masterauth $REDIS_PASSWORD
    replica-announce-ip $HOSTNAME.$domain
    CONF
    [ $master = $HOSTNAME.$domain ] || echo "replicaof $master 6379" >>/tmp/redis.conf
    cat >/tmp/sentinel.conf <<CONF
    requirepass $REDIS_PASSWORD
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $HOSTNAME.$domain
    sentinel myid $(printf %s $HOSTNAME | sha1sum | cut -c1-40)
    sentinel monitor mymaster $master 6379 2
    sentinel down-after-milliseconds mymaster 5000
    sentinel failover-timeout mymaster 10000
    sentinel auth-pass mymaster $REDIS_PASSWORD
    CONF
  haproxy.cfg: |
    resolvers cluster
      parse-resolv-conf
      hold valid 1s
    defaults
      mode tcp
      timeout connect 2s
      timeout client 5m
      timeout server 5m
    listen master
      bind :6380
      option tcp-check
      tcp-check send-lf "AUTH %[env(REDIS_PASSWORD)]\r\n"
      tcp-check expect string +OK
      tcp-check send "INFO replication\r\nQUIT\r\n"
      tcp-check expect string role:master
      default-server check inter 1s fall 1 rise 1 resolvers cluster init-addr none on-marked-down shutdown-sessions
      server r0 shop-0.shop-headless.@NAMESPACE@.svc.cluster.local:6379
      server r1 shop-1.shop-headless.@NAMESPACE@.svc.cluster.local:6379
      server r2 shop-2.shop-headless.@NAMESPACE@.svc.cluster.local:6379
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-prestop-script, namespace: @NAMESPACE@}
data:
  # The chart's hooks compare the announced host name with the pod's IP to see if the handover is over. So only their fixed delays have an effect.
  prestop.sh: |
    export REDISCLI_AUTH=$REDIS_PASSWORD
    redis-cli role | grep -q -x master || exit 0
    redis-cli client pause 22000 write
    redis-cli -p 26379 sentinel failover mymaster
    sleep 3
  prestop-sentinel.sh: |
    export REDISCLI_AUTH=$REDIS_PASSWORD
    if redis-cli role | grep -q -x master; then sleep 5; else sleep 2; fi
---
apiVersion: v1
kind: Service
metadata: {name: shop-headless, namespace: @NAMESPACE@}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/instance: shop, app.kubernetes.io/name: redis}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}, {name: sentinel, port: 26379, targetPort: sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: @NAMESPACE@}
spec:
  selector: {app.kubernetes.io/instance: shop, app.kubernetes.io/name: redis}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}, {name: sentinel, port: 26379, targetPort: sentinel}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-master, namespace: @NAMESPACE@}
spec:
  selector: {app.kubernetes.io/instance: shop, app.kubernetes.io/name: redis, statefulset.kubernetes.io/pod-name: shop-0}
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-proxy, namespace: @NAMESPACE@}
spec:
  selector: {app.kubernetes.io/instance: shop, app.kubernetes.io/name: redis}
  ports: [{name: redis, port: 6379, targetPort: haproxy}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-discovery, namespace: @NAMESPACE@}
spec:
  selector: {matchLabels: {app.kubernetes.io/instance: shop, app.kubernetes.io/component: discovery}}
  template:
    metadata: {labels: {app.kubernetes.io/instance: shop, app.kubernetes.io/name: redis, app.kubernetes.io/component: discovery}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: discovery, image: @IMAGE@, imagePullPolicy: @PULL@, command: [sleep, "2000000000"]}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop, namespace: @NAMESPACE@}
spec:
  serviceName: shop-headless
  replicas: 3
  selector: {matchLabels: {app.kubernetes.io/instance: shop, app.kubernetes.io/component: sentinel}}
  template:
    metadata: {labels: {app.kubernetes.io/instance: shop, app.kubernetes.io/name: redis, app.kubernetes.io/component: sentinel}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      initContainers:
      - name: redis-init
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, /config/init.sh]
        env: [{name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: shop, key: password}}}]
        volumeMounts: [{name: config, mountPath: /config}, {name: tmp, mountPath: /tmp}]
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, /tmp/redis.conf]
        lifecycle: {preStop: {exec: {command: [sh, /scripts/prestop.sh]}}}
        env: [{name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: shop, key: password}}}]
        ports: [{name: redis, containerPort: 6379}]
        livenessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli ping']}
          initialDelaySeconds: 30
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli ping | grep -q PONG']}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}, {name: scripts, mountPath: /scripts, readOnly: true}]
      - name: sentinel
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-sentinel, /tmp/sentinel.conf]
        lifecycle: {preStop: {exec: {command: [sh, /scripts/prestop-sentinel.sh]}}}
        env: [{name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: shop, key: password}}}]
        ports: [{name: sentinel, containerPort: 26379}]
        livenessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli -p 26379 ping | grep -q PONG']}
          initialDelaySeconds: 30
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli -p 26379 ping | grep -q PONG']}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        volumeMounts: [{name: tmp, mountPath: /tmp}, {name: scripts, mountPath: /scripts, readOnly: true}]
      - name: haproxy
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [haproxy, -W, -db, -f, /config/haproxy.cfg]
        env: [{name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: shop, key: password}}}]
        ports: [{name: haproxy, containerPort: 6380}]
        volumeMounts: [{name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: shop}}, {name: scripts, configMap: {name: shop-prestop-script}}, {name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {storageClassName: folders, accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
