{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "redisctl.metadata" (dict "root" . "component" "pods") }}
spec:
  podSelector:
    matchLabels:
      {{- include "redisctl.releaseLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - port: 9121
  # A policy cannot select the API server or S3 by name.
  egress:
  - {}
{{- with .Values.networkPolicy.redisPodLabels }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "redisctl.metadata" (dict "root" $ "component" "access") }}
spec:
  podSelector:
    matchLabels: {{ toJson . }}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels:
          {{- include "redisctl.releaseLabels" $ | nindent 10 }}
{{- end }}
{{- end }}
