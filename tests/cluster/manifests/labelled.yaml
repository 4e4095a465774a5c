# Hand-written pods without Sentinel: whoever has the label isMaster=true is behind the Service. One Service more belongs to a
# controller, which would set back what others change.
apiVersion: v1
kind: Service
metadata: {name: @NAME@, namespace: @NAMESPACE@}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: @NAME@}, ports: [{name: redis, port: 6379}]}
---
apiVersion: v1
kind: Service
metadata: {name: @NAME@-write, namespace: @NAMESPACE@}
spec: {selector: {app: @NAME@, isMaster: "true"}, ports: [{name: redis, port: 6379}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: @NAME@-owner, namespace: @NAMESPACE@}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: @NAME@, namespace: @NAMESPACE@}
spec:
  serviceName: @NAME@
  podManagementPolicy: Parallel
  replicas: 3
  selector: {matchLabels: {app: @NAME@}}
  template:
    metadata: {labels: {app: @NAME@}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          set -- --bind 0.0.0.0 --protected-mode no --save "" --repl-diskless-sync-delay 0
          [ "$HOSTNAME" = @NAME@-0 ] || set -- "$@" --replicaof @NAME@-0.@NAME@ 6379
          exec redis-server "$@"
        ports: [{name: redis, containerPort: 6379}]
        startupProbe:
          exec: {command: [sh, -c, 'redis-cli info replication | grep -q -e role:master -e master_link_status:up']}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 120
