# Pods to open a shell in: `box` as people write it themselves, with a container beside Redis in which no program is found by its name, as in
# an image without a shell; `lone`, beside whose Redis a container has ended. `oncall` may open shells, `viewer` may only look.
apiVersion: v1
kind: Service
metadata: {name: box, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: box}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: box}
  ports: [{name: redis, port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: box, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: box}}
spec:
  serviceName: box
  podManagementPolicy: Parallel
  replicas: 2
  selector: {matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: box}}
  template:
    metadata: {labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: box}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          set -- --port 6379 --bind 0.0.0.0 --protected-mode no --save ""
          [ "$HOSTNAME" = box-0 ] || set -- "$@" --replicaof box-0.box 6379
          exec redis-server "$@"
        ports: [{name: redis, containerPort: 6379}]
        startupProbe:
          exec: {command: [sh, -c, 'redis-cli info replication | grep -q -e role:master -e master_link_status:up']}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 120
      - name: aside
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [/bin/sh, -c, "trap exit TERM; /bin/sleep 1000000 & wait"]
        env: [{name: PATH, value: /nowhere}]
---
apiVersion: v1
kind: Pod
metadata: {name: lone, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: lone}}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 30
  containers:
  - name: redis
    image: @IMAGE@
    imagePullPolicy: @PULL@
    command: [redis-server, --port, "6379", --bind, 0.0.0.0, --protected-mode, "no", --save, ""]
    ports: [{name: redis, containerPort: 6379}]
  - name: ended
    image: @IMAGE@
    imagePullPolicy: @PULL@
    command: [sh, -c, "exit 0"]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: viewer, namespace: @NAMESPACE@}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: oncall, namespace: @NAMESPACE@}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: looking, namespace: @NAMESPACE@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-view}
subjects: [{kind: ServiceAccount, name: viewer, namespace: @NAMESPACE@}, {kind: ServiceAccount, name: oncall, namespace: @NAMESPACE@}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: shells, namespace: @NAMESPACE@}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: redisctl-shell}
subjects: [{kind: ServiceAccount, name: oncall, namespace: @NAMESPACE@}]
