{{- if and (include "redisctl.enabled" .) .Values.networkPolicy.scrapeFrom (not .Values.networkPolicy.enabled) }}
{{- fail "networkPolicy.scrapeFrom needs networkPolicy.enabled=true" }}
{{- end }}
{{- if and (include "redisctl.enabled" .) .Values.networkPolicy.enabled }}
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
    {{- with .Values.networkPolicy.scrapeFrom }}
    from: {{ toJson . }}
    {{- end }}
  # A policy cannot select the API server or S3 by name.
  egress:
  - {}
{{- range $entry := include "redisctl.instances" . | fromJsonArray }}
{{- with $entry.redisPodLabels }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "redisctl.metadata" (dict "root" $ "component" "access" "entry" $entry) }}
spec:
  podSelector:
    matchLabels: {{ toJson . }}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels:
          {{- include "redisctl.releaseLabels" $ | nindent 10 }}
      namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
{{- end }}
