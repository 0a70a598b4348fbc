# The comments explain the values. docs/kubernetes.md in the repository has the procedures: install, upgrade, scale and restore.

# Number of members: 1, 3 or 5. Read the guide before you lower it.
replicas: 3

# Whether pods without data may create a cluster when they find none. null: only until the first `helm upgrade`.
bootstrap: null

# `helm upgrade` is refused when it would cost the quorum. This skips the check for one upgrade; the refusal names the number.
skipQuorumCheckForRevision: 0

# No image is published. Build one with scripts/release/container.sh and push it to your registry.
image:
  repository: quorate
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

clusterDomain: cluster.local

# A member derives its memory budget from the memory limit. The requests suit about 200 nodes (docs/sizing.md).
# Keep the limit at 256Mi or more: commands that are run with `kubectl exec` share it.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 1Gi

persistence:
  size: 16Gi
  storageClass: "" # default: the cluster's default class

# Secrets with tls.crt, tls.key and ca.crt, as cert-manager writes them. An empty name means no TLS.
tls:
  clientSecret: ""
  peerSecret: ""
  requireClientCertificates: true

auth:
  # The pods create the user root and enable authentication, and are not ready before. false never disables it.
  enabled: false
  # Existing Secret with root's password. Also set it if you enable authentication yourself: pods need it to join.
  rootSecret: ""
  rootSecretKey: password

backup:
  url: "" # s3://bucket/prefix, or file:///var/lib/quorate-backup with `claim`
  claim: "" # existing ReadWriteMany claim, mounted at /var/lib/quorate-backup
  credentialsSecret: "" # its keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY
  keySecret: "" # encryption key under the key "key"
  s3Endpoint: ""
  s3Region: ""
  # A CronJob runs `quorateutl backup verify`. It needs twice the database's size on its node's disk.
  verify:
    enabled: true
    schedule: "17 3 * * *"
    resources: {} # default: those of a member
  # With any of these, a new cluster starts from the archive. `quorateutl backup list` shows the choices.
  restoreRevision: 0
  restoreTime: "" # RFC 3339, instead of a revision
  restoreTimeline: "" # alone: the end of that timeline

# Further settings, by flag name. For example: {auto-compaction-retention: 1h}
settings: {}

# Added to the member's container and pod, in Kubernetes' own format.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The service for clients.
service:
  type: ClusterIP # or NodePort, LoadBalancer
  annotations: {}

# Closes the peer port to all but the members. Outgoing traffic is not restricted.
networkPolicy:
  enabled: false
  # Who else may connect, as the `from` of an ingress rule. Empty: anyone.
  clientsFrom: []
  metricsFrom: []

monitoring:
  podMonitor: false # needs the Prometheus operator
  rules: false # the alerts of contrib/prometheus; needs the Prometheus operator
  # PromQL matchers for this release's series, if your scrape does not add the labels `namespace` and `pod`. For example: job="quorate"
  ruleSelector: ""
  labels: {}

# "required": one member per node. "preferred": also schedules on fewer nodes than members.
antiAffinity: required
topologySpreadConstraints: [] # `labelSelector` defaults to this release's pods
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

serviceAccount:
  annotations: {} # for example, an IAM role for the backup bucket

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
