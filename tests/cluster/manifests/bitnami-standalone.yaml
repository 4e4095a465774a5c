# The Bitnami chart, architecture=standalone: one server, which the chart calls the master. The data outlive the container, not the pod.
# include: bitnami-health.yaml
apiVersion: v1
kind: Secret
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
stringData: {redis-password: @PASSWORD@}
---
apiVersion: v1
kind: Service
metadata: {name: @FULLNAME@-master, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
spec:
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: master}
  ports: [{name: tcp-redis, port: 6379, targetPort: redis}]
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
metadata: {name: @FULLNAME@-master, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@, helm.sh/chart: redis-17.15.2}}
spec:
  serviceName: @FULLNAME@-headless
  replicas: @REPLICAS@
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
        args: ['exec redis-server --bind 0.0.0.0 --save "" --appendonly yes --rename-command FLUSHDB "" --rename-command FLUSHALL "" --requirepass "$REDIS_PASSWORD"']
        env:
        - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: @FULLNAME@, key: redis-password}}}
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
        volumeMounts: [{name: health, mountPath: /health}, {name: data, mountPath: /data}]
      volumes: [{name: health, configMap: {name: @FULLNAME@-health, defaultMode: 0755}}, {name: data, emptyDir: {}}]
