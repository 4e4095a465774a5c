{{- define "redisctl.guardSpreadTerm" -}}
weight: 100
podAffinityTerm:
  topologyKey: kubernetes.io/hostname
  labelSelector:
    matchLabels:
      {{- include "redisctl.labels" . | nindent 6 }}
{{- end }}

{{/* The value `affinity` with the term that spreads the guards, as JSON. A merge alone would keep only one list. */}}
{{- define "redisctl.guardAffinity" -}}
{{- $affinity := deepCopy (.root.Values.affinity | default dict) }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $key := "preferredDuringSchedulingIgnoredDuringExecution" }}
{{- $terms := append (get $anti $key | default list) (include "redisctl.guardSpreadTerm" . | fromYaml) }}
{{- set $affinity "podAntiAffinity" (set $anti $key $terms) | toJson }}
{{- end }}

{{/* The value `topologySpreadConstraints` with the constraint that keeps the guards apart, as JSON. The scheduler can
     outweigh the preferred anti-affinity. This constraint leaves no guard Pending, because it counts only the nodes that
     the guard could run on, and only the pods of one revision. Both need Kubernetes 1.27. */}}
{{- define "redisctl.guardSpread" -}}
{{- $constraints := .root.Values.topologySpreadConstraints | default list }}
{{- $applies := semverCompare ">=1.27.0-0" .root.Capabilities.KubeVersion.Version }}
{{- range $constraints }}
{{- $applies = and $applies (ne .topologyKey "kubernetes.io/hostname") }}
{{- end }}
{{- $selector := dict "matchLabels" (include "redisctl.labels" . | fromYaml) }}
{{- $own := dict "topologyKey" "kubernetes.io/hostname" "maxSkew" 1 "whenUnsatisfiable" "DoNotSchedule" "labelSelector" $selector }}
{{- $own = merge $own (dict "nodeTaintsPolicy" "Honor" "matchLabelKeys" (list "pod-template-hash")) }}
{{- $applies | ternary (append $constraints $own) $constraints | toJson }}
{{- end }}

{{- if and (include "redisctl.enabled" .) .Values.guard.enabled }}
{{- $guard := dict "root" . "component" "guard" }}
{{- $args := list "guard" "--yes" "--standby" "--serve=[::]:9121" }}
{{- if not .Values.instances }}
{{- $args = concat $args (include "redisctl.guardArgs" .Values.guard | fromYamlArray) }}
{{- end }}
{{- with include "redisctl.dir" $guard }}
{{- $args = append $args (print "--save-dir=" .) }}
{{- end }}
{{- if .Values.guard.passphraseSecret }}
{{- if not (include "redisctl.dir" $guard) }}
{{- fail "guard.passphraseSecret encrypts the copies of saved writes: also set guard.dir or guard.existingClaim" }}
{{- end }}
{{- $args = concat $args (list "--encrypt" "--passphrase-file=/secret/passphrase") }}
{{- end }}
{{- if not .Values.guard.evacuate }}
{{- $args = append $args "--no-evacuate" }}
{{- end }}
{{- $args = include "redisctl.applyPause" (list . $args) | fromJsonArray }}
{{- $_ := set $guard "extraArgs" (include "redisctl.applyPause" (list . .Values.guard.extraArgs) | fromJsonArray) }}
{{- $_ = set $guard "affinity" (include "redisctl.guardAffinity" $guard | fromJson) }}
{{- $_ = set $guard "topologySpreadConstraints" (include "redisctl.guardSpread" $guard | fromJsonArray) }}
apiVersion: apps/v1
kind: Deployment
{{ include "redisctl.metadata" $guard }}
spec:
  replicas: {{ .Values.guard.replicas }}
  selector:
    matchLabels:
      {{- include "redisctl.labels" $guard | nindent 6 }}
  template:
    {{- include "redisctl.pod" (set $guard "args" $args) | nindent 4 }}
        ports:
        - {name: metrics, containerPort: 9121}
        startupProbe:
          httpGet: {path: /livez, port: metrics}
          periodSeconds: 2
          failureThreshold: 60
        livenessProbe:
          httpGet: {path: /livez, port: metrics}
          timeoutSeconds: 5
        readinessProbe:
          httpGet: {path: /readyz, port: metrics}
          periodSeconds: 5
          timeoutSeconds: 5
{{- end }}
