{{- $monitoring := dict "root" . "component" "metrics" "labels" .Values.monitoring.labels }}
{{- if and (include "redisctl.enabled" .) .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
{{ include "redisctl.metadata" $monitoring }}
spec:
  selector:
    matchLabels:
      {{- include "redisctl.releaseLabels" . | nindent 6 }}
  podMetricsEndpoints:
  # The labels instance and pod name Redis, not the pod that is scraped.
  - {port: metrics, honorLabels: true}
{{- end }}
{{- if and (include "redisctl.enabled" .) .Values.monitoring.rules }}
{{- if not .Values.exporter.enabled }}
{{- fail "monitoring.rules needs exporter.enabled=true" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "redisctl.metadata" $monitoring }}
spec:
  {{- .Files.Get "files/rules.yaml" | nindent 2 }}
{{- end }}
{{- if and (include "redisctl.enabled" .) .Values.monitoring.dashboard }}
{{- $labels := merge dict (.Values.monitoring.labels | default dict) (dict "grafana_dashboard" "1") }}
---
apiVersion: v1
kind: ConfigMap
{{ include "redisctl.metadata" (dict "root" . "component" "dashboard" "labels" $labels) }}
data:
  redisctl.json: |
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
