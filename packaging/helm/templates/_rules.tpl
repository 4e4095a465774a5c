{{/* docs/rbac.yaml gives the reason for each rule. */}}

{{/* Takes the root context. */}}
{{- define "redisctl.createsRoles" -}}
{{- if ne (toString (.Values.rbac).create) "false" }}true{{ end }}
{{- end }}

{{/* Takes the root context. These are the rules that Kubernetes' role `admin` cannot grant. */}}
{{- define "redisctl.hasClusterRules" -}}
{{- if and .Values.guard.enabled .Values.guard.evacuate (ne (toString (.Values.rbac).cluster) "false") }}true{{ end }}
{{- end }}

{{/* Takes the root context. `helm template` knows no kinds without a cluster, and unknown does not mean absent. */}}
{{- define "redisctl.hasOperatorRules" -}}
{{- $value := toString (.Values.rbac).operator }}
{{- $apis := .Capabilities.APIVersions }}
{{- $mayExist := or ($apis.Has "databases.spotahome.com/v1") (not ($apis.Has "apps/v1/Deployment")) }}
{{- $isTenant := eq (toString (.Values.rbac).cluster) "false" }}
{{- if or (eq $value "true") (and (ne $value "false") $mayExist (not $isTenant)) }}true{{ end }}
{{- end }}

{{/* Stops an installer who may not read such objects, and so cannot install the rules that follow. A template cannot
     catch that error, so the advice is the name that it looks up. Takes (list API_VERSION KIND NAMESPACE ADVICE). */}}
{{- define "redisctl.requireAccess" }}
{{- $_ := lookup (index . 0) (index . 1) (index . 2) (index . 3) }}
{{- end }}

{{/* A rule without names covers the whole namespace, so a value must ask for that. Omitting the rule instead would
     silently disable a running guard at an upgrade. Takes (dict "root" $ "component" NAME "entry" INSTANCE). */}}
{{- define "redisctl.requireLists" }}
{{- $lists := list }}
{{- $settings := list }}
{{- if not (or .entry.redisSecrets (.root.Values.rbac).allSecrets) }}
{{- $lists = append $lists "redisSecrets" }}
{{- $settings = append $settings "rbac.allSecrets=true" }}
{{- end }}
{{- $usesPods := has .component (list "guard" "exporter") }}
{{- if and $usesPods (not (or .entry.redisPods (.root.Values.rbac).allPods)) }}
{{- $lists = append $lists "redisPods" }}
{{- $settings = append $settings "rbac.allPods=true" }}
{{- end }}
{{- if $lists }}
{{- $target := printf "-n %s --instance %s" .entry.namespace .entry.instance }}
{{- if .root.Values.instances }}
{{- $target = "-A" }}
{{- end }}
{{- $problem := printf "the Role of the %s for %s/%s needs %s" .component .entry.namespace .entry.instance (join " and " $lists) }}
{{- $print := printf "To print the lists: redisctl guard %s --print-values" $target }}
{{- $allow := printf "To grant access to all such objects of the namespace instead: --set %s" (join "," $settings) }}
{{- fail (printf "%s.\n%s\n%s" $problem $print $allow) }}
{{- end }}
{{- end }}

{{/* Takes (dict "root" $ "component" NAME "entry" INSTANCE), as do the guard's rules. */}}
{{- define "redisctl.readRules" }}
- {apiGroups: [""], resources: [pods, services], verbs: [list]}
- {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: {{ toJson .entry.redisSecrets }}}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, list]}
{{- if include "redisctl.hasOperatorRules" .root }}
- {apiGroups: [databases.spotahome.com], resources: [redisfailovers], verbs: [get]}
{{- end }}
{{- if has .component (list "guard" "exporter") }}
- {apiGroups: [""], resources: [pods, configmaps], verbs: [get]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get]}
{{- include "redisctl.namedRule" (list .entry "" "pods/log" "get" .entry.redisPods) }}
{{- end }}
{{- end }}

{{- define "redisctl.watchRules" }}
- {apiGroups: [""], resources: [pods, services, configmaps], verbs: [watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [watch]}
- {apiGroups: [apps], resources: [statefulsets], verbs: [watch]}
{{- if include "redisctl.hasOperatorRules" .root }}
- {apiGroups: [databases.spotahome.com], resources: [redisfailovers], verbs: [watch]}
{{- end }}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [watch]}
{{- end }}

{{/* A rule that redisPods limits to named objects. Takes (list INSTANCE GROUP RESOURCE VERBS NAMES). */}}
{{- define "redisctl.namedRule" }}
{{- $rule := dict "apiGroups" (list (index . 1)) "resources" (list (index . 2)) "verbs" (splitList " " (index . 3)) }}
{{- if not (first .).redisPods }}
- {{ toJson $rule }}
{{- else if last . }}
{{- /* An empty list of names would allow all objects. */}}
- {{ set $rule "resourceNames" (last .) | toJson }}
{{- end }}
{{- end }}

{{- define "redisctl.guardRules" }}
{{- $entry := .entry }}
{{- $evacuates := .root.Values.guard.evacuate }}
{{- $name := regexReplaceAll "[^a-z0-9]" (base $entry.instance | lower) "-" }}
{{- $own := print "redisctl-guard-" $name }}
{{- $services := append ($entry.redisServices | default list) $entry.masterService | compact }}
{{- include "redisctl.watchRules" . }}
- {apiGroups: [""], resources: [services], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [create]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, watch]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
{{- include "redisctl.namedRule" (list $entry "coordination.k8s.io" "leases" "update" (list (print "redisctl-" $name) $own)) }}
{{- include "redisctl.namedRule" (list $entry "" "pods" "patch" $entry.redisPods) }}
{{- include "redisctl.namedRule" (list $entry "" "services" "patch" $services) }}
{{- include "redisctl.namedRule" (list $entry "" "configmaps" "patch" $entry.redisConfigMaps) }}
{{- if or $entry.failoverAfter $evacuates }}
{{- include "redisctl.namedRule" (list $entry "" "pods" "delete" $entry.redisPods) }}
{{- end }}
{{- if $entry.masterService }}
- {apiGroups: [""], resources: [services], verbs: [create]}
{{- end }}
{{- if $evacuates }}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, create]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [patch, delete], resourceNames: [{{ $own }}]}
{{- if include "redisctl.hasClusterRules" .root }}
{{- include "redisctl.namedRule" (list $entry "policy" "poddisruptionbudgets/status" "patch" $entry.redisBudgets) }}
{{- end }}
{{- if .root.Values.instances }}
{{- /* This Role owns the guard's budget, so that a removed instance leaves none behind. */}}
- {apiGroups: [rbac.authorization.k8s.io], resources: [roles], verbs: [get], resourceNames: [{{ include "redisctl.name" . | quote }}]}
{{- end }}
{{- end }}
{{- end }}

{{/* A binding, and its role up to `rules:`. It also takes "kind": Role or ClusterRole. */}}
{{- define "redisctl.boundRole" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}Binding
{{ include "redisctl.metadata" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ .kind }}
  name: {{ include "redisctl.name" . | quote }}
subjects:
- kind: ServiceAccount
  name: {{ include "redisctl.account" . }}
  namespace: {{ quote .root.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}
{{ include "redisctl.metadata" . }}
rules:
{{- end }}
