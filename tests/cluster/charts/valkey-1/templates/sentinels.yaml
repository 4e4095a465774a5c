apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-sentinel}
spec:
  selector: {{ include "labels" (list . "valkey-sentinel") }}
  ports: [{name: sentinel, port: 26379}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-sentinel-hl}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "labels" (list . "valkey-sentinel") }}
  ports: [{name: sentinel, port: 26379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name }}-sentinel}
spec:
  serviceName: {{ .Release.Name }}-sentinel-hl
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "labels" (list . "valkey-sentinel") }}
  template:
    metadata:
      labels: {{ include "labels" (list . "valkey-sentinel") }}
    spec:
      containers:
      - name: sentinel
        command: [sh, /scripts/sentinel-start.sh]
        ports: [{name: sentinel, containerPort: 26379}]
        {{- include "container" . | nindent 8 }}
        - {name: sentinel-data, mountPath: /sentinel-data}
      volumes:
      - {name: sentinel-data, emptyDir: {medium: Memory}}
      {{- include "volumes" . | nindent 6 }}
