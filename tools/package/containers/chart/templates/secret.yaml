{{- if not .Values.existingSecret }}
{{- $name := include "graphdb.name" . }}
{{- $old := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and their database still needs this password.
    helm.sh/resource-policy: keep
data:
  {{- range $key := list "admin-password" "join-secret" }}
  {{ $key }}: {{ get $old $key | default (randAlphaNum 32 | b64enc) | quote }}
  {{- end }}
{{- end }}
