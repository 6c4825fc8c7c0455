image:
  repository: graphdb
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Run `graphdb-cli node add` before you raise this, and `node remove` before you lower it.
nodes: 3
# These two have an effect only when the cluster is founded. The number of shards must never change.
shards: 9
replicationFactor: 3

# Further keys of the node's config, such as "query.slow_threshold: 200ms".
config: {}

storage:
  size: 20Gi
  # The default is the cluster's default class.
  className: ""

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

spread:
  # DoNotSchedule or ScheduleAnyway. With the first, every machine needs the zone label.
  zones: ScheduleAnyway
  machines: DoNotSchedule

service:
  type: ClusterIP
  annotations: {}

clusterDomain: cluster.local
podAnnotations: {}
nodeSelector: {}
tolerations: []
