apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "graphdb.name" . }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "graphdb.selector" . | nindent 6 }}
