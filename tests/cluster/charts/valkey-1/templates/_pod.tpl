{{- define "labels" -}}
{app.kubernetes.io/name: {{ index . 1 }}, app.kubernetes.io/instance: {{ (index . 0).Release.Name }}}
{{- end }}

{{- define "container" -}}
image: {{ .Values.image.registry }}/{{ .Values.image.repository }}:{{ .Values.image.tag }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {requests: {cpu: 10m}}
env:
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: RELEASE, value: {{ .Release.Name }}}
- {name: EXTRA_CONFIG, value: {{ quote .Values.extraConfig }}}
volumeMounts:
- {name: scripts, mountPath: /scripts}
- {name: sentinel-auth, mountPath: /sentinel-auth}
- {name: valkey-users-secret, mountPath: /valkey-users-secret}
{{- end }}

{{- define "volumes" -}}
- {name: scripts, configMap: {name: {{ .Release.Name }}-scripts}}
- {name: valkey-users-secret, secret: {secretName: {{ .Values.auth.usersExistingSecret }}}}
- name: sentinel-auth
  secret:
    secretName: {{ .Values.sentinel.existingSecret }}
    items: [{key: {{ .Values.sentinel.passwordKey }}, path: password}]
{{- end }}
