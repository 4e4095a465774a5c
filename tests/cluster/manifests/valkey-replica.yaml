# The Valkey project's chart with replica.enabled and auth.enabled, as it renders: pod 0 is the master at each start, the others follow it by its name; only
# they are given a masterauth. https://github.com/valkey-io/valkey-helm, valkey/templates
apiVersion: v1
kind: ServiceAccount
metadata: {name: @FULLNAME@, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata: {name: @FULLNAME@-auth, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}}
stringData: {default-password: @PASSWORD@}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: @FULLNAME@-init-scripts, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}}
data:
  init.sh: |
    #!/bin/sh
    set -eu
    mkdir -p /data/conf
    password=$(cat /valkey-auth-secret/default-password)
    {
      echo "port 6379"
      echo "protected-mode no"
      echo "bind * -::*"
      echo "dir /data"
      echo "aclfile /etc/valkey/users.acl"
    } >/data/conf/valkey.conf
    rm -f /etc/valkey/users.acl
    echo "user default on #$(printf %s "$password" | sha256sum | cut -f 1 -d ' ') ~* &* +@all" >/etc/valkey/users.acl
    if [ "$POD_INDEX" != 0 ]; then
      {
        echo "replicaof @FULLNAME@-0.@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local 6379"
        echo "replica-announce-ip @FULLNAME@-$POD_INDEX.@FULLNAME@-headless.@NAMESPACE@.svc.cluster.local"
        echo "masterauth $password"
        echo "masteruser default"
      } >>/data/conf/valkey.conf
    fi
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-headless
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}
  ports: [{name: tcp, port: 6379, targetPort: tcp}]
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: primary}
spec:
  selector: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@, statefulset.kubernetes.io/pod-name: @FULLNAME@-0}
  ports: [{name: tcp, port: 6379, targetPort: tcp}]
---
apiVersion: v1
kind: Service
metadata:
  name: @FULLNAME@-read
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/component: read}
spec:
  selector: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}
  ports: [{name: tcp, port: 6379, targetPort: tcp}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: @FULLNAME@
  namespace: @NAMESPACE@
  labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@, app.kubernetes.io/managed-by: Helm, helm.sh/chart: valkey-0.11.0}
spec:
  serviceName: @FULLNAME@-headless
  podManagementPolicy: OrderedReady
  replicas: 3
  selector: {matchLabels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: valkey, app.kubernetes.io/instance: @RELEASE@}
    spec:
      serviceAccountName: @FULLNAME@
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      initContainers:
      - name: @FULLNAME@-init
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [/scripts/init.sh]
        env: [{name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}]
        volumeMounts:
        - {name: valkey-data, mountPath: /data}
        - {name: scripts, mountPath: /scripts}
        - {name: valkey-acl, mountPath: /etc/valkey}
        - {name: valkey-auth-secret, mountPath: /valkey-auth-secret, readOnly: true}
      containers:
      - name: @FULLNAME@
        image: @IMAGE@
        imagePullPolicy: @PULL@
        command: [valkey-server]
        args: [/data/conf/valkey.conf]
        ports: [{name: tcp, containerPort: 6379, protocol: TCP}]
        startupProbe:
          exec: {command: [valkey-cli, ping]}
          periodSeconds: 1
          timeoutSeconds: 1
          failureThreshold: 30
        livenessProbe:
          exec: {command: [valkey-cli, ping]}
          periodSeconds: 10
          timeoutSeconds: 1
          failureThreshold: 3
        volumeMounts:
        - {name: valkey-data, mountPath: /data}
        - {name: valkey-acl, mountPath: /etc/valkey}
      volumes:
      - {name: scripts, configMap: {name: @FULLNAME@-init-scripts, defaultMode: 0555}}
      - {name: valkey-acl, emptyDir: {medium: Memory}}
      - {name: valkey-data, emptyDir: {}}
      - {name: valkey-auth-secret, secret: {secretName: @FULLNAME@-auth, defaultMode: 0400}}
