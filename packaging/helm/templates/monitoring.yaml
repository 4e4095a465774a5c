{{- $monitoring := dict "root" . "component" "metrics" }}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
{{ include "redisctl.metadata" $monitoring }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "redisctl.releaseLabels" . | nindent 6 }}
  podMetricsEndpoints:
  # The labels instance and pod name Redis, not the pod that is scraped.
  - {port: metrics, honorLabels: true}
{{- end }}
{{- if .Values.monitoring.rules }}
{{- if not .Values.exporter.enabled }}
{{- fail "monitoring.rules needs exporter.enabled=true" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "redisctl.metadata" $monitoring }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "files/rules.yaml" | nindent 2 }}
{{- end }}
