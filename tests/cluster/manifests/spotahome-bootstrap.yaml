# A RedisFailover that copies a Redis outside of it until the cut-over: no node of its own is the master, and that is right.
apiVersion: v1
kind: Secret
metadata: {name: @NAME@-auth, namespace: @NAMESPACE@}
stringData: {password: @PASSWORD@}
---
apiVersion: v1
kind: Service
metadata: {name: outside, namespace: @ELSEWHERE@}
spec: {clusterIP: @OUTSIDE@, selector: {app: outside}, ports: [{name: redis, port: 6379}]}
---
apiVersion: v1
kind: Pod
metadata: {name: outside, namespace: @ELSEWHERE@, labels: {app: outside}}
spec:
  terminationGracePeriodSeconds: 30
  containers:
  - name: redis
    image: @IMAGE@
    imagePullPolicy: @PULL@
    command: [redis-server, --protected-mode, "no", --save, "", --requirepass, @PASSWORD@, --repl-diskless-sync-delay, "0"]
    ports: [{containerPort: 6379}]
---
apiVersion: databases.spotahome.com/v1
kind: RedisFailover
metadata: {name: @NAME@, namespace: @NAMESPACE@}
spec:
  bootstrapNode: {host: @OUTSIDE@}
  auth: {secretPath: @NAME@-auth}
  redis:
    image: @IMAGE@
    imagePullPolicy: @PULL@
    replicas: 2
    command: [redis-server, /redis/redis.conf, --protected-mode, "no"]
  sentinel:
    image: @IMAGE@
    imagePullPolicy: @PULL@
    replicas: 3
    command: [redis-server, /redis/sentinel.conf, --sentinel, --protected-mode, "no"]
