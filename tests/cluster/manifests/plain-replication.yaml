# A StatefulSet as people write it themselves: no chart, no password, pod 0 is told nothing and the others follow it.
apiVersion: v1
kind: Service
metadata: {name: @NAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @NAME@}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @NAME@}
  ports: [{name: redis, port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: @NAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @NAME@}}
spec:
  serviceName: @NAME@
  podManagementPolicy: Parallel
  replicas: @REPLICAS@
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @NAME@}}
  template:
    metadata: {labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @NAME@}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          set -- --port 6379 --bind 0.0.0.0 --protected-mode no --save "" --repl-diskless-sync-delay 0
          [ "$HOSTNAME" = @NAME@-0 ] || set -- "$@" --replicaof @NAME@-0.@NAME@ 6379
          exec @SERVER@ "$@"
        ports: [{name: redis, containerPort: 6379}]
        startupProbe:
          exec: {command: [sh, -c, '@CLIENT@ info replication | grep -q -e role:master -e master_link_status:up']}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 120
