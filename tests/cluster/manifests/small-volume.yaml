# A master and a replica whose volumes hold 10 MiB.
apiVersion: v1
kind: Service
metadata: {name: small, namespace: @NAMESPACE@}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: small}, ports: [{name: redis, port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: small, namespace: @NAMESPACE@}
spec:
  serviceName: small
  selector: {matchLabels: {app: small}}
  replicas: 2
  template:
    metadata: {labels: {app: small}}
    spec:
      containers:
      - name: redis
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [sh, -c]
        args:
        - |
          set -- --protected-mode no --dir /data --save "" --repl-diskless-sync-delay 0
          [ "$HOSTNAME" = small-0 ] || set -- "$@" --replicaof small-0.small 6379
          exec redis-server "$@"
        ports: [{name: redis, containerPort: 6379}]
        readinessProbe: {tcpSocket: {port: redis}, periodSeconds: 1}
        volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {medium: Memory, sizeLimit: 10Mi}}]
