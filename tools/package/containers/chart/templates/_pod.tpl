{{- define "graphdb.podLabels" -}}
{{- range $key, $_ := include "graphdb.selector" . | fromYaml -}}
{{- if hasKey ($.Values.podLabels | default dict) $key -}}
{{- fail (printf "podLabels must not set %s, because the StatefulSet finds its pods by it" $key) -}}
{{- end -}}
{{- end -}}
{{- include "graphdb.override" (list (include "graphdb.labels" . | fromYaml) .Values.podLabels) -}}
{{- end -}}

{{- define "graphdb.podSecurityContext" -}}
{{- $own := dict "runAsNonRoot" true "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001
  "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- include "graphdb.override" (list $own .Values.podSecurityContext) -}}
{{- end -}}

{{/* A spread constraint alone lets pods share a machine if there are fewer machines than pods. */}}
{{- define "graphdb.affinity" -}}
{{- $affinity := .Values.affinity | default dict | deepCopy -}}
{{- if eq .Values.spread.machines "DoNotSchedule" -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $selector := dict "matchLabels" (include "graphdb.selector" . | fromYaml) -}}
{{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector -}}
{{- $anti := $affinity.podAntiAffinity | default dict -}}
{{- $_ := set $anti $required (append (get $anti $required | default list) $apart) -}}
{{- $_ = set $affinity "podAntiAffinity" $anti -}}
{{- end -}}
{{- toYaml $affinity -}}
{{- end -}}

{{/*
Zones use minDomains instead of an anti-affinity. That of the running pods would also bind a fourth
pod, which could then never start in three zones.
*/}}
{{- define "graphdb.spread" -}}
{{- $selector := dict "matchLabels" (include "graphdb.selector" . | fromYaml) -}}
{{- $all := .Values.topologySpreadConstraints | default list -}}
{{- range $key, $rule := dict "topology.kubernetes.io/zone" .Values.spread.zones "kubernetes.io/hostname" .Values.spread.machines -}}
{{- $own := dict "maxSkew" 1 "topologyKey" $key "whenUnsatisfiable" $rule "labelSelector" $selector -}}
{{- if and (eq $key "topology.kubernetes.io/zone") (eq $rule "DoNotSchedule") -}}
{{- $_ := set $own "minDomains" (min ($.Values.spread.minZones | default 3) $.Values.nodes | max 1) -}}
{{- end -}}
{{- /* Kubernetes refuses two constraints with the same key and rule, so the given one prevails. */ -}}
{{- $given := false -}}
{{- range $all -}}
{{- if and (eq .topologyKey $key) (eq .whenUnsatisfiable $rule) }}{{ $given = true }}{{ end -}}
{{- end -}}
{{- if not $given }}{{ $all = append $all $own }}{{ end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}
