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
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "graphdb.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "graphdb.labels" . | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      imagePullSecrets: {{- toYaml .Values.image.pullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range $key, $rule := dict "topology.kubernetes.io/zone" .Values.spread.zones "kubernetes.io/hostname" .Values.spread.machines }}
        - maxSkew: 1
          topologyKey: {{ $key }}
          whenUnsatisfiable: {{ $rule }}
          labelSelector:
            matchLabels: {{- include "graphdb.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: graphdb
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [node]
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
              value: {{ min .Values.replicationFactor .Values.nodes | quote }}
            # Empty, and so without effect, if the pod lacks the label.
            - name: GRAPHDB__NODE__ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            {{- if .Values.tls.existingSecret }}
            - name: GRAPHDB_TLS_DIR
              value: /run/secrets/tls
            {{- end }}
            {{- include "graphdb.configVariables" (dict "prefix" "GRAPHDB" "config" .Values.config) | indent 12 }}
          ports:
            - {name: raft, containerPort: 7000}
            - {name: bolt, containerPort: 7687}
            - {name: grpc, containerPort: 9000}
            - {name: metrics, containerPort: 9464}
          # Replaying a long log can take minutes.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [graphdb-probe, ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/graphdb}
            - {name: secrets, mountPath: /run/secrets/graphdb, readOnly: true}
            {{- if .Values.tls.existingSecret }}
            - {name: tls, mountPath: /run/secrets/tls, readOnly: true}
            {{- end }}
            {{- if .Values.backup.existingSecret }}
            - {name: backup, mountPath: /run/secrets/backup, readOnly: true}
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
