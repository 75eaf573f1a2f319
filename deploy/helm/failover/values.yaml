image:
  # deploy/containers/Dockerfile and build/release both build this image. Push it to a registry that your cluster can reach.
  repository: failover-node
  # Empty: the chart's appVersion.
  tag: ""
  # Names of Secrets.
  pullSecrets: []

# The number of nodes: 1, 3, 5 or 7. All of them vote and hold data. It cannot be changed after the installation.
replicas: 3

# Whether each node needs a machine of its own. Turn it off only for a trial on a small cluster.
antiAffinity: true

storage:
  size: 5Gi
  # Empty: the cluster's default.
  className: ""

# A CronJob that stores backups on a volume of their own. See docs/operate/backup.md.
backup:
  enabled: false
  schedule: "0 2 * * *"
  # The number of backups to keep. The volume needs room for one more.
  keep: 14
  size: 10Gi
  # Empty: the cluster's default.
  className: ""

# A CPU limit delays heartbeats, so there is none. The data may use about 40% of the memory limit.
resources:
  requests: { cpu: 500m, memory: 256Mi }
  limits: { memory: 512Mi }

# The name of a Secret with the keys `secret` (failover.secret-file) and `token` (failover.http.auth-token).
# Empty: the chart generates failover-credentials, and keeps it across upgrades.
credentialsSecret: ""

# The name of a TLS Secret with tls.crt, tls.key and ca.crt. TLS covers HTTP, Redis and replication.
# Empty: the chart generates failover-ca and failover-tls, and keeps them across upgrades.
tlsSecret: ""

# Generates no certificate: without tlsSecret, data and tokens travel unencrypted.
plaintext: false

# Generates no certificate and no credentials: without credentialsSecret, every pod can read, erase and stop the formation.
insecure: false

# Additional settings, as KEY=VALUE: ["failover.partitions=8"].
settings: []

nodeSelector: {}
tolerations: []
