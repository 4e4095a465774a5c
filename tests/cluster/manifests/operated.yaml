# The behaviour of the Opstree operator with RedisSentinel: every server starts as a master, the Sentinels are a StatefulSet that shares no
# label with the servers, and a custom resource owns everything. The operator itself is played by world/foreign.py.
# The probes are those of getProbeInfo in the operator's internal/k8sutils/statefulset.go, for a resource that sets timeoutSeconds: 5.
apiVersion: tests.redisctl.io/v1
kind: Replication
metadata: {name: shop, namespace: @NAMESPACE@}
---
apiVersion: v1
kind: Secret
metadata: {name: shop, namespace: @NAMESPACE@}
stringData: {password: @PASSWORD@}
---
apiVersion: v1
kind: Service
metadata: {name: shop-replication, namespace: @NAMESPACE@}
spec:
  selector: {app: shop, role: replication}
  ports: [{name: redis-client, port: 6379}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-master, namespace: @NAMESPACE@}
spec:
  selector: {app: shop, role: replication, redis-role: master}
  ports: [{name: redis-client, port: 6379}]
---
apiVersion: v1
kind: Service
metadata: {name: watch, namespace: @NAMESPACE@}
spec:
  selector: {app: watch}
  ports: [{name: sentinel-client, port: 26379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop, namespace: @NAMESPACE@}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: shop, role: replication}}
  template:
    metadata: {labels: {app: shop, role: replication}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: shop
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, --requirepass, $(REDIS_PASSWORD), --masterauth, $(REDIS_PASSWORD), --repl-diskless-sync-delay, "0"]
        env: [{name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: shop, key: password}}}]
        livenessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli ping']}
          timeoutSeconds: 5
        readinessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli ping']}
          timeoutSeconds: 5
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {storageClassName: folders, accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Mi}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: watch, namespace: @NAMESPACE@}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: watch}}
  template:
    metadata: {labels: {app: watch, role: sentinel}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: watch
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c, "echo protected-mode no >/tmp/sentinel.conf; exec redis-sentinel /tmp/sentinel.conf"]
        livenessProbe:
          exec: {command: [sh, -c, 'redis-cli -p 26379 ping']}
          timeoutSeconds: 5
        readinessProbe:
          exec: {command: [sh, -c, 'redis-cli -p 26379 ping']}
          timeoutSeconds: 5
