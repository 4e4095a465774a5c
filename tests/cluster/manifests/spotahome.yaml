# What the Spotahome operator makes its objects of: three Redis, three Sentinels, the times of the documents.
apiVersion: v1
kind: Secret
metadata: {name: @NAME@-auth, namespace: @NAMESPACE@}
stringData: {password: @PASSWORD@}
---
apiVersion: databases.spotahome.com/v1
kind: RedisFailover
metadata: {name: @NAME@, namespace: @NAMESPACE@}
spec:
  auth: {secretPath: @NAME@-auth}
  redis:
    image: @IMAGE@
    imagePullPolicy: @PULL@
    replicas: 3
    command: [redis-server, /redis/redis.conf, --protected-mode, "no", --repl-diskless-sync-delay, "0"]
  sentinel:
    image: @IMAGE@
    imagePullPolicy: @PULL@
    replicas: 3
    command: [redis-server, /redis/sentinel.conf, --sentinel, --protected-mode, "no"]
    customConfig: [down-after-milliseconds 5000, failover-timeout 10000]
