# The sb-helm-charts Redis chart, mode=standalone. More than one replica gives that many unrelated masters behind one Service.
# The data outlive the container, not the pod.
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
kind: Service
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata: {name: @FULLNAME@-headless, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, helm.sh/chart: redis-0.4.0}}
spec:
  serviceName: @FULLNAME@
  replicas: @REPLICAS@
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, helm.sh/chart: redis-0.4.0}
    spec:
      serviceAccountName: @FULLNAME@
      terminationGracePeriodSeconds: 30
      initContainers:
      - name: config-init
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          cat >/etc/redis/redis.conf <<CONF
          bind 0.0.0.0
          dir /data
          save 900 1
          save 300 10
          save 60 10000
          appendonly no
          requirepass $REDIS_PASSWORD
          CONF
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        volumeMounts: [{name: redis-config, mountPath: /etc/redis}]
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, /etc/redis/redis.conf]
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
        ports: [{name: redis, containerPort: 6379}]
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
      volumes: [{name: redis-config, emptyDir: {}}, {name: data, emptyDir: {}}]
