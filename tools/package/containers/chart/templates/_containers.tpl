{{/* What all containers of the chart have in common. */}}
{{- define "graphdb.container" -}}
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext: {{- include "graphdb.override" (list $security .Values.securityContext) | nindent 2 }}
{{- end -}}

{{- define "graphdb.restoreVariables" -}}
{{- $restore := .Values.restore | default dict -}}
{{- if and $restore.from $restore.files -}}
{{- fail "set only one of restore.from and restore.files" -}}
{{- else if and (or $restore.at $restore.history) (not $restore.from) -}}
{{- fail "restore.at and restore.history select a moment of a continuous backup; set restore.from too" -}}
{{- else if and $restore.waitForFiles (not $restore.files) -}}
{{- fail "restore.waitForFiles needs restore.files" -}}
{{- end -}}
{{- range $key, $value := $restore }}
{{- if $value }}
{{- $name := printf "GRAPHDB_RESTORE_%s" (snakecase $key | upper) }}
{{ include "graphdb.variable" (list $name (ternary (join "," $value) $value (eq $key "files"))) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The variables and mounts of the node, which the restore needs as well. */}}
{{- define "graphdb.nodeSettings" -}}
env:
  - name: GRAPHDB_PEERS
    value: {{ include "graphdb.peers" . | quote }}
  - name: GRAPHDB_ADMIN_PASSWORD_FILE
    value: /run/secrets/graphdb/admin-password
  - name: GRAPHDB__RAFT__JOIN_SECRET_FILE
    value: /run/secrets/graphdb/join-secret
  - name: GRAPHDB__SHARDING__NUM_SHARDS
    value: {{ .Values.shards | quote }}
  - name: GRAPHDB__SHARDING__REPLICATION_FACTOR
    value: {{ min .Values.replicationFactor .Values.nodes | max 1 | quote }}
  - name: TMPDIR
    value: /var/tmp
  {{- if include "graphdb.readsZone" . }}
  - name: GRAPHDB_ZONE_FILE
    value: /run/zone/name
  {{- else }}
  # Empty, and so without effect, if the pod lacks the label.
  - name: GRAPHDB__NODE__ZONE
    valueFrom:
      fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
  {{- end }}
  {{- if .Values.tls.existingSecret }}
  - name: GRAPHDB_TLS_DIR
    value: /run/secrets/tls
  {{- end }}
  {{- include "graphdb.restoreVariables" . | indent 2 }}
  {{- include "graphdb.configVariables" (dict "prefix" "GRAPHDB" "config" .Values.config) | indent 2 }}
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with .Values.extraEnvFrom }}
envFrom: {{- toYaml . | nindent 2 }}
{{- end }}
volumeMounts:
  - {name: data, mountPath: /var/lib/graphdb}
  - {name: scratch, mountPath: /var/tmp}
  - {name: secrets, mountPath: /run/secrets/graphdb, readOnly: true}
  {{- if .Values.tls.existingSecret }}
  - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
  {{- end }}
  {{- if .Values.backup.existingSecret }}
  - {name: backup, mountPath: /run/secrets/backup, readOnly: true}
  {{- end }}
  {{- if include "graphdb.readsZone" . }}
  - {name: zone, mountPath: /run/zone, readOnly: true}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end -}}

{{/*
The two probes that restart a container must not depend on readiness: a node is not ready while it
waits for a restore or copies its shards, which can take hours. Replaying a long log can take minutes.

A pod is ready after its node has been for 10 s, which is the pause between the pods of an update.
minReadySeconds cannot provide it, because some versions of Kubernetes ignore it with Parallel pods.
*/}}
{{- define "graphdb.probes" -}}
{{- $alive := dict "path" "/healthz" "port" "metrics" -}}
{{- $probes := dict
  "startupProbe" (dict "httpGet" $alive "periodSeconds" 2 "timeoutSeconds" 5 "failureThreshold" 900)
  "livenessProbe" (dict "httpGet" $alive "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6)
  "readinessProbe" (dict "exec" (dict "command" (list "graphdb-probe" "ready")) "periodSeconds" 2 "timeoutSeconds" 5 "successThreshold" 6) -}}
{{- range $name, $probe := $probes }}
{{ $name }}: {{- include "graphdb.override" (list $probe (get $.Values $name)) | nindent 2 }}
{{- end }}
{{- end -}}
