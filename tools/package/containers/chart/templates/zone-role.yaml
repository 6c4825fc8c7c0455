{{- if and (include "graphdb.readsZone" .) (dig "create" true (.Values.rbac | default dict)) }}
{{- /* These objects have no namespace, so their name includes that of the release. */}}
{{- $name := printf "%s:%s:zone" .Release.Namespace (include "graphdb.name" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ quote $name }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ quote $name }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $name }}}
subjects:
  - kind: ServiceAccount
    name: {{ include "graphdb.serviceAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
