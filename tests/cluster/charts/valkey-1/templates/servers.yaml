apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}-scripts}
data: {{ (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}}
spec:
  selector: {{ include "labels" (list . "valkey") }}
  ports: [{name: tcp, port: 6379, targetPort: tcp}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "labels" (list . "valkey") }}
  ports: [{name: tcp, port: 6379, targetPort: tcp}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name }}}
spec:
  serviceName: {{ .Release.Name }}-headless
  replicas: 3
  selector:
    matchLabels: {{ include "labels" (list . "valkey") }}
  volumeClaimTemplates:
  - metadata: {name: valkey-data}
    spec:
      storageClassName: {{ .Values.persistence.storageClass }}
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: {{ .Values.persistence.size }}}}
  template:
    metadata:
      labels: {{ include "labels" (list . "valkey") }}
    spec:
      initContainers:
      - name: init
        command: [sh, /scripts/init.sh]
        {{- include "container" . | nindent 8 }}
        - {name: valkey-data, mountPath: /data}
        - {name: valkey-conf, mountPath: /valkey-conf}
      containers:
      - name: valkey
        command: [valkey-server, /valkey-conf/valkey.conf]
        ports: [{name: tcp, containerPort: 6379}]
        {{- include "container" . | nindent 8 }}
        - {name: valkey-data, mountPath: /data}
        - {name: valkey-conf, mountPath: /valkey-conf}
      volumes:
      - {name: valkey-conf, emptyDir: {medium: Memory}}
      {{- include "volumes" . | nindent 6 }}
