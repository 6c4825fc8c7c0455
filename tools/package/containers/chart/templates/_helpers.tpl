{{/* It leaves room for the suffixes of pods and services within the 63 characters of a label. */}}
{{- define "graphdb.name" -}}
{{- $name := ternary .Release.Name (printf "%s-graphdb" .Release.Name) (contains "graphdb" .Release.Name) -}}
{{- $name | replace "." "-" | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{- define "graphdb.secret" -}}
{{- .Values.existingSecret | default (include "graphdb.name" .) -}}
{{- end -}}

{{- define "graphdb.selector" -}}
app.kubernetes.io/name: graphdb
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "graphdb.labels" -}}
{{ include "graphdb.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* Without any peer, a pod that `kubectl scale` starts would run as a database of its own. */}}
{{- define "graphdb.peers" -}}
{{- if not (int .Values.nodes) }}stopped{{ end -}}
{{- $name := include "graphdb.name" . -}}
{{- range $i := until (int .Values.nodes) -}}
{{ if $i }},{{ end }}{{ $name }}-{{ $i }}.{{ $name }}-peers.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end -}}
{{- end -}}

{{/* These three are empty for "no". */}}
{{- define "graphdb.restores" -}}
{{- if or (.Values.restore).from (.Values.restore).files }}yes{{ end -}}
{{- end -}}

{{- define "graphdb.readsZone" -}}
{{- if eq ((.Values.zone).source | default "pod") "machine" }}yes{{ end -}}
{{- end -}}

{{- define "graphdb.createsServiceAccount" -}}
{{- $account := .Values.serviceAccount | default dict -}}
{{- $needed := or $account.annotations (and (include "graphdb.readsZone" .) (not $account.name)) -}}
{{- if kindIs "bool" $account.create -}}
{{- if $account.create }}yes
{{- else if $needed -}}
{{- fail "serviceAccount.create is false, so serviceAccount.annotations has no effect and zone.source=machine needs serviceAccount.name; name an existing account without annotations, or let the chart create one" -}}
{{- end -}}
{{- else if $needed }}yes
{{- end -}}
{{- end -}}

{{/* Empty for the default account of the namespace, which may have the secrets for pulling images. */}}
{{- define "graphdb.serviceAccount" -}}
{{- if (.Values.serviceAccount).name }}{{ .Values.serviceAccount.name }}
{{- else if include "graphdb.createsServiceAccount" . }}{{ include "graphdb.name" . }}
{{- end -}}
{{- end -}}

{{/* Takes a list of two maps. A key of the second replaces that of the first, and null removes it. */}}
{{- define "graphdb.override" -}}
{{- $result := first . -}}
{{- range $key, $value := last . | default dict -}}
{{- $_ := set $result $key $value -}}
{{- if kindIs "invalid" $value }}{{ $_ = unset $result $key }}{{ end -}}
{{- end -}}
{{- toYaml $result -}}
{{- end -}}

{{/* Takes a list of a name and a value. Kubernetes expands $(NAME) in values. */}}
{{- define "graphdb.variable" -}}
{{- $value := last . -}}
- name: {{ first . | quote }}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | replace "$" "$$" | quote }}
{{- end -}}

{{/* One variable for each key of a nested or dotted config. */}}
{{- define "graphdb.configVariables" -}}
{{- range $key, $value := .config }}
{{- $name := printf "%s__%s" $.prefix ($key | replace "." "__" | upper) }}
{{- if kindIs "map" $value }}
{{- include "graphdb.configVariables" (dict "prefix" $name "config" $value) }}
{{- else }}
{{ include "graphdb.variable" (list $name $value) }}
{{- end }}
{{- end }}
{{- end -}}
