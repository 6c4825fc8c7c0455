apiVersion: v1
kind: Service
metadata:
  name: {{ include "graphdb.name" . }}-peers
  labels: {{- include "graphdb.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # A node becomes ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector: {{- include "graphdb.selector" . | nindent 4 }}
  ports:
    - {name: raft, port: 7000}
    - {name: metrics, port: 9464}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "graphdb.name" . }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "graphdb.selector" . | nindent 4 }}
  ports:
    - {name: bolt, port: 7687}
    - {name: grpc, port: 9000}
