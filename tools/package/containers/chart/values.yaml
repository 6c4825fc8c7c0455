image:
  repository: graphdb
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Run `graphdb-cli node add` before you raise this, and `node remove` before you lower it. 0 stops
# all pods and keeps their volumes.
nodes: 3
# These two have an effect only when the cluster is founded. The number of shards must never change.
# The factor is at most the number of nodes; change it with `shard balance --replication-factor`.
shards: 9
replicationFactor: 3

# Further keys of the node's config, such as "query.slow_threshold: 200ms". Spring Data and neomodel
# need "txn.check_constraints: statement" to recognize a duplicate.
config: {}

storage:
  # Kubernetes refuses a change of these two. The manual has the steps for enlarging the volumes.
  size: 20Gi
  # The default is the cluster's default class.
  className: ""

# The source of the volume at /var/tmp, for temporary files. The default is an emptyDir.
scratchVolume: {}

# The sizes of the caches and the number of threads follow the limits.
resources:
  requests: {cpu: 1, memory: 4Gi}
  limits: {memory: 4Gi}

# A Secret with the keys admin-password and join-secret. By default the chart generates one.
existingSecret: ""

tls:
  # A Secret with ca.crt, and with POD.crt and POD.key for each pod. It enables TLS on all ports but
  # that of the metrics.
  existingSecret: ""

backup:
  # A Secret that is mounted at /run/secrets/backup, for the config keys backup.key_file and
  # backup.s3.credentials_file.
  existingSecret: ""

# Founds the cluster from a backup. It has no effect on volumes that hold a database.
restore:
  # The target of a continuous backup: s3://BUCKET/PREFIX, or file:/PATH in one of extraVolumeMounts.
  from: ""
  # An RFC 3339 time or a commit timestamp. The default is the newest moment.
  at: ""
  # Which database, if the target has several.
  history: ""
  # Instead of `from`: the paths of a snapshot and then of its deltas.
  files: []
  # Waits for files that do not exist yet, so that you can copy them into the first pod.
  waitForFiles: false
  # Leaves out the users of the backup. The database then gets the admin of this release.
  withoutUsers: false

spread:
  # DoNotSchedule or ScheduleAnyway. With the first, every machine needs the zone label, and the pods
  # need minZones zones, or one each if there are fewer pods.
  zones: ScheduleAnyway
  minZones: 3
  # With DoNotSchedule, no two pods share a machine.
  machines: DoNotSchedule

zone:
  # Where a node finds its zone. "pod" is the label that Kubernetes copies to pods from 1.35 on.
  # With "machine", an init container asks the Kubernetes API for the label of the pod's machine.
  source: pod

rbac:
  # Creates the ClusterRole and its binding that zone.source=machine needs.
  create: true

serviceAccount:
  # Unless you set `create` to true or false, the chart creates an account if there are annotations,
  # or if zone.source=machine needs one and you name none.
  name: ""
  # For example eks.amazonaws.com/role-arn, for web identity credentials.
  annotations: {}

service:
  type: ClusterIP
  annotations: {}

clusterDomain: cluster.local

# These have the form and the meaning of the fields of a pod or a StatefulSet.
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
runtimeClassName: ""
schedulerName: ""
dnsConfig: {}
hostAliases: []
terminationGracePeriodSeconds: 30
updateStrategy: {}

# These are added to what the chart sets. Variables and mounts apply to the node and to the restore.
affinity: {}
topologySpreadConstraints: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
# They run before the restore. The volume of the database is named "data".
initContainers: []
extraContainers: []

# A field of these replaces the one that the chart sets, and null removes it.
podSecurityContext: {}
securityContext: {}
startupProbe: {}
livenessProbe: {}
readinessProbe: {}
