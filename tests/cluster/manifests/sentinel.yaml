# Hand-written manifests with a Sentinel Deployment: a master, two replicas, three Sentinels, no chart's labels, no password.
# The data outlive the container, not the pod.
apiVersion: v1
kind: Service
metadata: {name: redis-master, namespace: @NAMESPACE@}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: redis-master}, ports: [{name: redis, port: 6379}]}
---
apiVersion: v1
kind: Service
metadata: {name: redis-slave, namespace: @NAMESPACE@}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: redis-slave}, ports: [{name: redis, port: 6379}]}
---
apiVersion: v1
kind: Service
metadata: {name: redis-sentinel, namespace: @NAMESPACE@}
spec: {selector: {app: redis-sentinel}, ports: [{name: sentinel, port: 26379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis-master, namespace: @NAMESPACE@}
spec:
  serviceName: redis-master
  replicas: 1
  selector: {matchLabels: {app: redis-master}}
  template:
    metadata: {labels: {app: redis-master}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, --protected-mode, "no", --save, "", --appendonly, "yes", --repl-diskless-sync-delay, "0"]
        ports: [{containerPort: 6379}]
        startupProbe: {exec: {command: [redis-cli, ping]}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 120}
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis-slave, namespace: @NAMESPACE@}
spec:
  serviceName: redis-slave
  podManagementPolicy: Parallel
  replicas: 2
  selector: {matchLabels: {app: redis-slave}}
  template:
    metadata: {labels: {app: redis-slave}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, --protected-mode, "no", --save, "", --appendonly, "yes", --replicaof, redis-master-0.redis-master.@NAMESPACE@.svc.cluster.local, "6379"]
        ports: [{containerPort: 6379}]
        startupProbe:
          exec: {command: [sh, -c, 'redis-cli info replication | grep -q master_link_status:up']}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 120
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: redis-sentinel, namespace: @NAMESPACE@}
spec:
  replicas: 3
  selector: {matchLabels: {app: redis-sentinel}}
  template:
    metadata: {labels: {app: redis-sentinel}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: sentinel
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          trap exit TERM # PID 1 ignores a signal that has no handler
          # A Sentinel that cannot resolve its master's name at the start ends at once.
          # redis-cli would wait for a dead machine for two minutes.
          until $(command -v busybox) timeout 2 redis-cli -h redis-master-0.redis-master ping >/dev/null 2>&1; do sleep 0.2; done
          cat >/data/sentinel.conf <<CONF
          port 26379
          protected-mode no
          dir /data
          sentinel resolve-hostnames yes
          sentinel monitor mymaster redis-master-0.redis-master.@NAMESPACE@.svc.cluster.local 6379 2
          sentinel down-after-milliseconds mymaster 30000
          CONF
          exec redis-server /data/sentinel.conf --sentinel
        ports: [{containerPort: 26379}]
        # Ready when all three know each other and both replicas.
        startupProbe:
          exec: {command: [sh, -c, 'redis-cli -p 26379 info sentinel | grep -q "slaves=2,sentinels=3"']}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 120
