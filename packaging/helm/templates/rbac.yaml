{{- if and (include "redisctl.enabled" .) (include "redisctl.createsRoles" .) }}
{{- if include "redisctl.hasClusterRules" . }}
{{- $advice := "drains need a ClusterRole; without a cluster administrator, set rbac.cluster=false" }}
{{- include "redisctl.requireAccess" (list "rbac.authorization.k8s.io/v1" "ClusterRoleBinding" "" $advice) }}
{{- end }}
{{- $isDetected := not (has (toString (.Values.rbac).operator) (list "true" "false")) }}
{{- range $entry := include "redisctl.instances" . | fromJsonArray }}
{{- if and $isDetected (include "redisctl.hasOperatorRules" $) ($.Capabilities.APIVersions.Has "databases.spotahome.com/v1") }}
{{- $advice := "without access to the Spotahome operator's resources, set rbac.operator=false" }}
{{- include "redisctl.requireAccess" (list "databases.spotahome.com/v1" "RedisFailover" $entry.namespace $advice) }}
{{- end }}
{{- range $name := list "guard" "backup" "recorder" "exporter" }}
{{- if (get $.Values $name).enabled }}
{{- $role := dict "root" $ "component" $name "entry" $entry "kind" "Role" }}
{{- include "redisctl.requireLists" $role }}
{{- include "redisctl.boundRole" $role }}
{{- include "redisctl.readRules" $role }}
{{- if eq $name "guard" }}
{{- include "redisctl.guardRules" $role }}
{{- else if and (eq $name "exporter") $.Values.instances }}
{{- include "redisctl.watchRules" $role }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- if and .Values.guard.enabled .Values.instances }}
{{- /* The guard reads its own pod, to learn its Kubernetes node. */}}
{{- include "redisctl.boundRole" (dict "root" . "component" "guard" "kind" "Role") }}
- {apiGroups: [""], resources: [pods], verbs: [get]}
{{- end }}

{{- if include "redisctl.hasClusterRules" . }}
{{- include "redisctl.boundRole" (dict "root" . "component" "guard" "kind" "ClusterRole") }}
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
{{- end }}
{{- end }}
