{{/* Unless a helper says otherwise, it takes (dict "root" $ "component" NAME). */}}

{{/* The name of a CronJob has at most 52 characters. */}}
{{- define "redisctl.name" -}}
{{ .root.Release.Name | trunc 43 | trimSuffix "-" }}-{{ .component }}
{{- end }}

{{/* Takes the root context. */}}
{{- define "redisctl.releaseLabels" -}}
app.kubernetes.io/name: redisctl
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "redisctl.labels" -}}
{{ include "redisctl.releaseLabels" .root }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "redisctl.metadata" -}}
metadata:
  name: {{ include "redisctl.name" . }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels:
    {{- include "redisctl.labels" . | nindent 4 }}
{{- end }}

{{/* Where the component keeps its files; empty if the values name no place. */}}
{{- define "redisctl.dir" -}}
{{- $values := get .root.Values .component }}
{{- if and $values.dir $values.existingClaim }}
{{- fail (printf "set only one of %s.dir and %s.existingClaim" .component .component) }}
{{- else if $values.existingClaim -}}
/data/{{ .component }}
{{- else -}}
{{ $values.dir }}
{{- end }}
{{- end }}

{{/* The flags that backups and the recorder share. */}}
{{- define "redisctl.storageArgs" -}}
{{- $values := get .root.Values .component -}}
{{- $dir := include "redisctl.dir" . | required (printf "set %s.dir or %s.existingClaim" .component .component) -}}
- {{ print "--dir=" $dir | quote }}
- --compress
{{- if $values.passphraseSecret }}
- --encrypt
- --passphrase-file=/secret/passphrase
{{- end }}
{{- with $values.retainFor }}
- --retain-for={{ . }}
{{- end }}
{{- end }}

{{/* A pod template that ends inside its container. It also takes "args", a list. */}}
{{- define "redisctl.pod" -}}
{{- $all := .root.Values -}}
{{- $values := get $all .component -}}
metadata:
  labels:
    {{- include "redisctl.labels" . | nindent 4 }}
    {{- with $all.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: {{ include "redisctl.name" . }}
  # Otherwise, the name of a Service could set one of redisctl's own environment variables.
  enableServiceLinks: false
  securityContext: {{ toJson $all.podSecurityContext }}
  imagePullSecrets: {{ toJson $all.imagePullSecrets }}
  nodeSelector: {{ toJson $all.nodeSelector }}
  tolerations: {{ toJson $all.tolerations }}
  volumes:
  - name: state
    emptyDir: {}
  - name: tmp
    emptyDir: {}
  {{- with $values.existingClaim }}
  - name: data
    persistentVolumeClaim: {claimName: {{ quote . }}}
  {{- end }}
  {{- with $values.passphraseSecret }}
  - name: passphrase
    secret: {secretName: {{ quote . }}}
  {{- end }}
  containers:
  - name: redisctl
    image: {{ quote $all.image }}
    imagePullPolicy: {{ $all.imagePullPolicy }}
    args:
    {{- concat .args (list (print "--instance=" $all.instance) "--via=direct") $values.extraArgs | toYaml | nindent 4 }}
    {{- with $all.storageSecret }}
    envFrom:
    - secretRef: {name: {{ quote . }}}
    {{- end }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    resources: {{ toJson $values.resources }}
    volumeMounts:
    - {name: state, mountPath: /state}
    - {name: tmp, mountPath: /tmp}
    {{- if $values.existingClaim }}
    - {name: data, mountPath: /data}
    {{- end }}
    {{- if $values.passphraseSecret }}
    - {name: passphrase, mountPath: /secret, readOnly: true}
    {{- end }}
{{- end }}
