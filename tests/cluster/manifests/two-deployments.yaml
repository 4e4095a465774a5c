# As in the guestbook tutorials: one Deployment for the master and one for its replica, which follows the master's Service.
# The Deployments and the Services select by the same label.
apiVersion: v1
kind: Service
metadata: {name: store-@FIRST@, namespace: @NAMESPACE@}
spec: {selector: {app: store, role: @FIRST@}, ports: [{port: 6379}]}
---
apiVersion: v1
kind: Service
metadata: {name: store-@SECOND@, namespace: @NAMESPACE@}
spec: {selector: {app: store, role: @SECOND@}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: store-@FIRST@, namespace: @NAMESPACE@}
spec:
  selector: {matchLabels: {app: store, role: @FIRST@}}
  template:
    metadata: {labels: {app: store, role: @FIRST@, tier: @FIRST@}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, --protected-mode, "no", --repl-diskless-sync-delay, "0"]
        ports: [{containerPort: 6379, name: first}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: store-@SECOND@, namespace: @NAMESPACE@}
spec:
  selector: {matchLabels: {app: store, role: @SECOND@}}
  template:
    metadata: {labels: {app: store, role: @SECOND@, tier: @SECOND@}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [redis-server, --protected-mode, "no", --repl-diskless-sync-delay, "0", --replicaof, store-@FIRST@, "6379"]
        ports: [{containerPort: 6379}]
        startupProbe:
          exec: {command: [sh, -c, 'redis-cli info replication | grep -q master_link_status:up']}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 120
