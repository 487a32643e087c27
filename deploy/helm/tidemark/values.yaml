# The number of members: 1, 3 or 5. Change it with `helm upgrade`, never with `kubectl scale`.
replicas: 3

# A hook that removes the surplus members before an upgrade or a rollback deletes their pods.
# Set it to false for Argo CD, which would run it before the first installation.
scaleDownJob: true

image:
  repository: tidemark
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Further flags of each member, such as --auto-compaction-retention=1h, and further variables.
extraArgs: []
extraEnv: []

# A member sizes its heap, caches and queues from the memory limit, which must be at least 256Mi.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

# Kubernetes cannot change these after the installation.
persistence:
  size: 10Gi
  storageClass: ""

auth:
  # A secret with the password of the user root. Authentication is then enabled before the first client is served.
  rootPasswordSecret: ""
  rootPasswordKey: password

tls:
  # TLS for clients and peers. Choose it at the installation: it is part of the peer URLs.
  enabled: false
  # Either a cert-manager issuer that fills in ca.crt, such as {name: my-ca, kind: Issuer} ...
  issuerRef: {}
  # ... or two secrets with ca.crt, tls.crt and tls.key. The peers' CA must not sign the certificates of clients.
  serverSecret: ""
  peerSecret: ""
  # Whether clients must present a certificate from the CA in the server's secret.
  clientCertAuth: false

backup:
  # Continuous backup to s3://BUCKET/PREFIX[?endpoint=URL&region=REGION]. Empty disables it.
  url: ""
  interval: 2s
  snapshotInterval: 1h
  retention: 24h
  # A secret whose entry "key" encrypts the archive.
  keySecret: ""

# Starts a new cluster from an archive. It has no effect on a member that has data or joins a running cluster.
restore:
  url: ""
  # The ID that `tidemarkctl backup list` prints. Quote it, or use --set-string.
  timeline: ""
  # The last revision to restore, which that command prints too.
  toRevision: 0
  keySecret: ""

# The credentials for backup.url and restore.url.
s3:
  # Either a secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY ...
  credentialsSecret: ""
  # ... or a role for the members' service account, such as {eks.amazonaws.com/role-arn: ARN}.
  serviceAccountAnnotations: {}

metrics:
  # Both need the Prometheus Operator.
  serviceMonitor: false
  prometheusRule: false
  # Labels by which your Prometheus selects the two.
  labels: {}

# "required" never runs two members on one node. "preferred" does so if it must, as in a test cluster.
antiAffinity: required
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

clusterDomain: cluster.local
fullnameOverride: ""
