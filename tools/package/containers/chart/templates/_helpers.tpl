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

{{- define "graphdb.peers" -}}
{{- $name := include "graphdb.name" . -}}
{{- range $i := until (int .Values.nodes) -}}
{{ if $i }},{{ end }}{{ $name }}-{{ $i }}.{{ $name }}-peers.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end -}}
{{- end -}}

{{/* One variable for each key of a nested or dotted config. Kubernetes expands $(NAME) in values. */}}
{{- define "graphdb.configVariables" -}}
{{- range $key, $value := .config }}
{{- $name := printf "%s__%s" $.prefix ($key | replace "." "__" | upper) }}
{{- if kindIs "map" $value }}
{{- include "graphdb.configVariables" (dict "prefix" $name "config" $value) }}
{{- else }}
- name: {{ $name | quote }}
  value: {{ ternary $value (toJson $value) (kindIs "string" $value) | replace "$" "$$" | quote }}
{{- end }}
{{- end }}
{{- end -}}
