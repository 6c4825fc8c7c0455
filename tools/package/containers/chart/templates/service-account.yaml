{{- if include "graphdb.createsServiceAccount" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "graphdb.serviceAccount" . | quote }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
  annotations: {{- toYaml ((.Values.serviceAccount).annotations | default dict) | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
