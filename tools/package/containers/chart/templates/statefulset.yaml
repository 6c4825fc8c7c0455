{{- /*
Kubernetes refuses an update that changes serviceName, podManagementPolicy, selector or
volumeClaimTemplates. With `helm upgrade --reuse-values`, values that the earlier chart did not have
are missing, so the templates must not depend on their defaults in values.yaml.
*/ -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "graphdb.name" . }}
  labels: {{- include "graphdb.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "graphdb.name" . }}-peers
  replicas: {{ .Values.nodes }}
  # No node is ready until a majority runs. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  {{- with .Values.updateStrategy }}
  updateStrategy: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels: {{- include "graphdb.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "graphdb.podLabels" . | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      {{- with include "graphdb.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 30 | int }}
      imagePullSecrets: {{- toYaml .Values.image.pullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      {{- range $key := list "priorityClassName" "runtimeClassName" "schedulerName" "dnsConfig" "hostAliases" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      securityContext: {{- include "graphdb.podSecurityContext" . | nindent 8 }}
      affinity: {{- include "graphdb.affinity" . | nindent 8 }}
      topologySpreadConstraints: {{- include "graphdb.spread" . | nindent 8 }}
      {{- if or .Values.initContainers (include "graphdb.readsZone" .) (include "graphdb.restores" .) }}
      initContainers:
        {{- with .Values.initContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if include "graphdb.readsZone" . }}
        - name: zone
          {{- include "graphdb.container" . | nindent 10 }}
          args: [graphdb-zone, /run/secrets/kubernetes, /run/zone/name]
          env:
            - name: GRAPHDB_MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          volumeMounts:
            - {name: kubernetes, mountPath: /run/secrets/kubernetes, readOnly: true}
            - {name: zone, mountPath: /run/zone}
        {{- end }}
        {{- if include "graphdb.restores" . }}
        # No probe limits the time of an init container.
        - name: restore
          {{- include "graphdb.container" . | nindent 10 }}
          args: [restore]
          {{- include "graphdb.nodeSettings" . | nindent 10 }}
        {{- end }}
      {{- end }}
      containers:
        - name: graphdb
          {{- include "graphdb.container" . | nindent 10 }}
          args: [node]
          {{- include "graphdb.nodeSettings" . | nindent 10 }}
          ports:
            - {name: raft, containerPort: 7000}
            - {name: bolt, containerPort: 7687}
            - {name: grpc, containerPort: 9000}
            - {name: metrics, containerPort: 9464}
          {{- include "graphdb.probes" . | trim | nindent 10 }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: secrets
          secret: {secretName: {{ include "graphdb.secret" . | quote }}, defaultMode: 0440}
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.backup.existingSecret }}
        - name: backup
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        - {{ merge (dict "name" "scratch") (.Values.scratchVolume | default (dict "emptyDir" dict)) | toJson }}
        {{- if include "graphdb.readsZone" . }}
        - {name: zone, emptyDir: {}}
        - name: kubernetes
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
