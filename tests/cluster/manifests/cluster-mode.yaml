# Two nodes for a Redis Cluster, with cluster-enabled as any chart for it starts them; the test makes them one.
apiVersion: v1
kind: Service
metadata: {name: @NAME@, namespace: @NAMESPACE@, labels: {app: @NAME@}}
spec: {selector: {app: @NAME@}, ports: [{name: redis, port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: @NAME@, namespace: @NAMESPACE@, labels: {app: @NAME@}}
spec:
  serviceName: @NAME@
  podManagementPolicy: Parallel
  replicas: 2
  selector: {matchLabels: {app: @NAME@}}
  template:
    metadata: {labels: {app: @NAME@}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, --protected-mode, "no", --save, "", --cluster-enabled, "yes"]
        ports: [{name: redis, containerPort: 6379}]
        startupProbe: {exec: {command: [redis-cli, ping]}, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 120}
