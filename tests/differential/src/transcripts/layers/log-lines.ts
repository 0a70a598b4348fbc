// etcd's lines about starting, serving, elections, membership and stopping. Each line of its start must be listed here.

/** Quorate must log these as etcd does. */
export const sharedLines: readonly string[] = [
  "Running: ",
  "Running http and grpc server on single port. This is not recommended for production.",
  "Initialize and start etcd server",
  "server has already been initialized",
  "starting an etcd server",
  "starting local member",
  "restarting local member",
  "simple token is not cryptographically signed",
  "now serving peer/client/metrics",
  "serving peer traffic",
  "published local member to cluster through raft",
  "grpc service status changed",
  "ready to serve client requests",
  "serving client traffic insecurely; this is strongly discouraged!",
  "serving client traffic securely",
  "notifying init daemon",
  "successfully notified init daemon",
  "setting up initial cluster version using v3 API",
  "set initial cluster version",
  "enabled capabilities for version",
  "updating cluster version using v3 API",
  "The server is ready to downgrade",
  "ID is starting a new election at term N",
  "ID became leader at term N",
  "raft.node: ID elected leader ID at term N",
  "raft.node: ID lost leader ID at term N",
  "added member",
  "updated member",
  "promote member",
  "removed member",
  "rejecting promote learner: learner is not ready",
  "added remote peer",
  "updated remote peer",
  "removed remote peer",
  "peer became active",
  "established TCP streaming connection with remote peer",
  "server error",
  "data-dir used by this member must be removed",
  "received signal; shutting down",
  "closing etcd server",
  "skipped leadership transfer for single voting member cluster",
  "closed etcd server",
];

/** A single member of Quorate does not log these where etcd does. */
export const clusterLines: readonly string[] = [
  "leadership transfer starting",
  "leadership transfer finished",
  "updated cluster version",
  "cluster version is updated",
];

/** The steps of etcd's own start and stop. */
export const internalLines: readonly string[] = [
  "configuring peer listeners",
  "configuring client listeners",
  "opened backend db",
  "restore consistentIndex",
  "bootstrapping cluster",
  "bootstrapping storage",
  "bootstrapping raft",
  "bootstrap successfully",
  "kvstore restored",
  "recovered v3 backend",
  "recovered/added member from store",
  "set cluster version from store",
  "enabled backend quota with default value",
  "starting etcd server",
  "started as single-node; fast-forwarding election ticks",
  "starting initial election tick advance",
  "started to purge file",
  "cmux::serve",
  "updated storage version",
  "applied a configuration change through raft",
  "starting remote peer",
  "started remote peer",
  "started HTTP pipelining with remote peer",
  "started stream reader with remote peer",
  "started stream writer with remote peer",
  "stopping remote peer",
  "stopped HTTP pipelining with remote peer",
  "stopped stream reader with remote peer",
  "setting up serving from embedded etcd failed.",
  "stopping serving peer traffic",
  "stopped serving peer traffic",
];

/** The steps of an election in the words of etcd's Raft library. */
export const raftLines: readonly string[] = [
  "ID became follower at term N",
  "ID became pre-candidate at term N",
  "ID became candidate at term N",
  "ID received MsgVoteResp from ID at term N",
  "ID has received N MsgVoteResp votes and N vote rejections",
  "ID switched to configuration voters=(IDS)",
  "ID [term N] starts to transfer leadership to ID",
  "ID stepped down to follower since quorum is not active",
];

/** Earlier releases had only these for a change of the leader. */
export const ownLines: readonly string[] = ["became leader", "elected leader", "lost leader"];

/** Lines of etcd's start that are not compared, because they depend on the machine, the data or the timing. */
export const uncomparedLines: readonly RegExp[] = [
  // Quorate has no such steps.
  /^Opening (db file|bbolt db) /,
  /^(constructed a snapshot from WAL record|Constructed a new raft snapshot from v3 state)$/,
  /^(Skipping snapshot backend|Bootstrapping WAL from snapshot|restored last compact revision)$/,
  /^(ignore already \w+ member|Skipped .* in v2store)$/,
  /^(cluster version differs from storage version\.|Cluster version downgrade detected, forcing snapshot)$/,
  /^(triggering snapshot|saved snapshot to disk|compacted Raft logs)$/,
  /^(starting with client TLS|failed to detect default host)$/,
  /fast-forwarding election ticks$|^skipped initial election tick advance/,
  // The steps with which a new member installs the leader's snapshot.
  /^(saved database snapshot to disk|appl(ying|ied)( incoming Raft)? snapshot|applySnapshot: opened snapshot backend)$/,
  /^restor(ing|ed) (\w+ store|cluster configuration)$|^clos(ing|ed) old backend file$/,
  /^(remov(ing|ed) old peers from network|add(ing|ed) peers from new cluster configuration)$/,
  /^(resolved URL Host|skipped attributes update of removed member)$/,
  // A new member logs these if it checks its storage version before its database has a term.
  /^(Failed to detect schema version|failed to update storage version)$/,
  // A busy machine causes these.
  /took too long|^slow fdatasync$|^trace\[|^request stats$|^leader failed to send out heartbeat|^failed to publish local member/,
  // Quorate has these too, but only with --auto-tls.
  /^(automatically generate certificates|created (cert|key) file|found invalid file under data directory)$/,
];

/** Nor are further lines from these files of etcd, which report elections and attempts to reach peers. */
export const uncomparedCallers = /^(v3@[^/]+|rafthttp)\/|^etcdserver\/cluster_util\.go/;
