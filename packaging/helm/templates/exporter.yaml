{{- if and (include "redisctl.enabled" .) .Values.exporter.enabled }}
{{- $exporter := dict "root" . "component" "exporter" }}
{{- $args := list "metrics" "--serve=[::]:9121" }}
{{- with .Values.exporter.dir }}
{{- $args = append $args (print "--dir=" .) }}
{{- if and $.Values.recorder.enabled $.Values.recorder.dir }}
{{- $args = append $args (print "--recordings=" $.Values.recorder.dir) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
{{ include "redisctl.metadata" $exporter }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "redisctl.labels" $exporter | nindent 6 }}
  template:
    {{- include "redisctl.pod" (set $exporter "args" $args) | nindent 4 }}
        ports:
        - {name: metrics, containerPort: 9121}
        # A probe waits for a running scrape.
        livenessProbe:
          httpGet: {path: {{ empty .Values.instances | ternary "/" "/livez" }}, port: metrics}
          initialDelaySeconds: 30
          timeoutSeconds: 15
        readinessProbe:
          httpGet: {path: {{ empty .Values.instances | ternary "/" "/readyz" }}, port: metrics}
          periodSeconds: 5
          timeoutSeconds: 15
{{- end }}
