# The sb-helm-charts Redis chart, mode=replica, as it renders: pod 0 is the configured master, the init step makes every other
# pod its replica at each start, both Services are pinned to pod 0.
# @RELEASE@ is what was installed, @FULLNAME@ what the chart makes of it.
apiVersion: v1
kind: ServiceAccount
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
---
apiVersion: v1
kind: Secret
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
stringData: {redis-password: @PASSWORD@}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
data:
  redis.conf: |
    bind 0.0.0.0
    port 6379
    protected-mode no
    dir /data
    save 900 1
    save 300 10
    save 60 10000
    appendonly no
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-headless
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  selector:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: @RELEASE@
    statefulset.kubernetes.io/pod-name: @FULLNAME@-0
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-master
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}
spec:
  selector:
    app.kubernetes.io/name: redis
    app.kubernetes.io/instance: @RELEASE@
    statefulset.kubernetes.io/pod-name: @FULLNAME@-0
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: @FULLNAME@
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-0.4.0}
spec:
  serviceName: @FULLNAME@-headless
  replicas: @REPLICAS@
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-0.4.0}
    spec:
      serviceAccountName: @FULLNAME@
      terminationGracePeriodSeconds: 30
      shareProcessNamespace: true # a test stops the server with SIGSTOP, which the first process of a namespace ignores
      initContainers:
      - name: setup-replication
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          cp /tmp/redis/redis.conf /etc/redis/redis.conf
          if [ "${HOSTNAME##*-}" != 0 ]; then
            echo "replicaof @FULLNAME@-0.@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local 6379" >>/etc/redis/redis.conf
            echo "replica-serve-stale-data yes" >>/etc/redis/redis.conf
            echo "replica-read-only yes" >>/etc/redis/redis.conf
          fi
          echo "requirepass $REDIS_PASSWORD" >>/etc/redis/redis.conf
          echo "masterauth $REDIS_PASSWORD" >>/etc/redis/redis.conf
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        volumeMounts: [{name: config, mountPath: /tmp/redis, readOnly: true}, {name: redis-config, mountPath: /etc/redis}]
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, /etc/redis/redis.conf]
        ports: [{name: redis, containerPort: 6379, protocol: TCP}]
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        startupProbe:
          tcpSocket: {port: redis}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 310
        livenessProbe:
          tcpSocket: {port: redis}
          initialDelaySeconds: 30
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          exec: {command: [sh, -c, 'REDISCLI_AUTH=$REDIS_PASSWORD redis-cli ping | grep -q PONG']}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 3
        volumeMounts: [{name: redis-config, mountPath: /etc/redis, readOnly: true}, {name: data, mountPath: /data}]
      volumes:
      - {name: config, configMap: {name: @FULLNAME@, items: [{key: redis.conf, path: redis.conf}]}}
      - {name: redis-config, emptyDir: {}}
      - {name: data, emptyDir: {}}
