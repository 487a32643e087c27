# The number of members: 1, 3 or 5. Change it with `helm upgrade`; `kubectl scale` removes no member.
# 0 stops the cluster, and keeps its members and volumes.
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

# How much history is kept: a duration, or a number of revisions with the mode "revision". 0 disables compaction.
compaction:
  mode: periodic
  retention: 8h

# Further flags of each member, such as --log-level=debug, and further variables.
extraArgs: []
extraEnv: []

# A member sizes its heap, caches and queues from the memory limit, which must be at least 256Mi.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

persistence:
  # Kubernetes cannot change these two after the installation. 10Gi holds a database of 1.9 GiB, or of
  # 3.2 GiB if most values have 4 KiB or more.
  size: 10Gi
  storageClass: ""
  # Retain or Delete. With Delete, scaling to 0 deletes all data.
  whenScaled: Retain
  # Retain or Delete. With Delete, `helm uninstall` deletes all data.
  whenDeleted: Retain

auth:
  # A secret with the password of the user root. Authentication is then enabled before the first client is served.
  rootPasswordSecret: ""
  rootPasswordKey: password

# Peers always use mutual TLS. Without issuerRef and peerSecret, the chart generates their certificate.
# Set one of the two for Argo CD and `helm template`, which would generate another certificate each time.
tls:
  # TLS for clients. It needs issuerRef or serverSecret.
  enabled: false
  # A cert-manager issuer that fills in ca.crt, such as {name: my-ca, kind: Issuer}.
  issuerRef: {}
  # Secrets with ca.crt, tls.crt and tls.key, in place of the issuer. The peers' CA must not sign the certificates of clients.
  serverSecret: ""
  peerSecret: ""
  # Whether clients must present a certificate from the CA in the server's secret.
  clientCertAuth: false

networkPolicy:
  # Admits only the members to the peer port. The client and metrics ports admit the release's own pods, and the pods
  # of its namespace with the label NAME-client=true, where NAME is that of the service, such as db-tidemark.
  enabled: true
  # Further sources for the client and metrics ports, such as [{podSelector: {}}] for the whole namespace.
  clientsFrom: []
  # Further sources for the metrics port only, such as Prometheus.
  metricsFrom: []

backup:
  # Continuous backup to s3://BUCKET/PREFIX[?endpoint=URL&region=REGION]. Empty disables it.
  url: ""
  interval: 2s
  snapshotInterval: 1h
  retention: 24h
  # A secret whose entry "key" encrypts the archive.
  keySecret: ""

# Once the release has had a cluster, members that have all lost their data wait for one of the next three settings.
# Each value works once, and has no effect on a member that has data. Set replicas=0 before you set one.

# Starts an empty cluster. Give a word that this release has not used before, such as today's date.
bootstrap: ""

# Starts a new cluster from a snapshot of etcd or Tidemark.
import:
  # A volume that all pods can mount at once, such as {persistentVolumeClaim: {claimName: snapshots, readOnly: true}}.
  volume: {}
  # The snapshot's path in that volume.
  path: ""

# Starts a new cluster from an archive.
restore:
  url: ""
  # The ID that `tidemarkctl backup list` prints; required if there are several. Quote it, or use --set-string.
  timeline: ""
  # The revision to restore, or 0 for the latest state.
  toRevision: 0
  # With auto, the new cluster starts above the revisions of the archive and of earlier restores, and without history, so
  # that watchers notice the restore. A number is the least distance from the archive's revisions, or the amount that an
  # import adds. 0 keeps the revision and the history, and 1000000000 counts as auto.
  bumpRevision: auto
  keySecret: ""

# Recovers from quorum loss: starts one pod once with --force-new-cluster. Follow docs/operations/containers.md.
recovery:
  # The pod whose data is kept, such as db-tidemark-1.
  pod: ""
  # A word that this release has not used before, such as today's date.
  id: ""
  # Raises the revision and ends the history, so that watchers that saw lost writes reload: auto, or an exact amount.
  # 0 keeps both, and 1000000000 counts as auto.
  bumpRevision: auto

# The access to backup.url and restore.url.
s3:
  # Either a secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY ...
  credentialsSecret: ""
  # ... or a role for the members' service account, such as {eks.amazonaws.com/role-arn: ARN}.
  serviceAccountAnnotations: {}
  # A secret whose entry "ca.crt" has further CAs to trust, for a server with a certificate from a private CA.
  caSecret: ""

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
