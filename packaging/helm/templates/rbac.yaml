{{/* docs/rbac.yaml gives the reason for each rule. */}}
{{- $guard := .Values.guard }}
{{- range $name := list "guard" "backup" "recorder" "exporter" }}
{{- if (get $.Values $name).enabled }}
{{- $component := dict "root" $ "component" $name }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "redisctl.metadata" $component }}
  annotations: {{ toJson $.Values.serviceAccountAnnotations }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "redisctl.metadata" $component }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "redisctl.name" $component }}
subjects:
- kind: ServiceAccount
  name: {{ include "redisctl.name" $component }}
  namespace: {{ quote $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "redisctl.metadata" $component }}
rules:
- {apiGroups: [""], resources: [pods, services], verbs: [list]}
- {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: {{ toJson $.Values.redisSecrets }}}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list]}
- {apiGroups: [databases.spotahome.com], resources: [redisfailovers], verbs: [get]}
{{- if has $name (list "guard" "exporter") }}
- {apiGroups: [""], resources: [pods, pods/log, configmaps], verbs: [get]}
{{- end }}
{{- if eq $name "exporter" }}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get]}
{{- end }}
{{- if eq $name "guard" }}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
- {apiGroups: [""], resources: [pods, services, configmaps], verbs: [get, patch]}
- {apiGroups: [""], resources: [events], verbs: [create]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [watch]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
{{- if or $guard.failoverAfter $guard.evacuate }}
- {apiGroups: [""], resources: [pods], verbs: [delete]}
{{- end }}
{{- if $guard.masterService }}
- {apiGroups: [""], resources: [services], verbs: [create]}
{{- end }}
{{- if $guard.evacuate }}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, create, patch, delete]}
- {apiGroups: [policy], resources: [poddisruptionbudgets/status], verbs: [patch]}
{{- $unique := print "redisctl:" $.Release.Namespace ":" $.Release.Name | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $unique }}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get, list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $unique }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $unique }}
subjects:
- kind: ServiceAccount
  name: {{ include "redisctl.name" $component }}
  namespace: {{ quote $.Release.Namespace }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
