// The section of docs/performance.md that does not come from bench/results.

export const weakPoints = `## Known weak points

- **Large data sets.** [Maintenance can take longer than in etcd](#with-gigabytes-of-kubernetes-pods), and so can a list of a cached file. An incompressible value is written to disk three times instead of twice.
- **A cold database on a network volume.** Writes can wait for seconds beside a list: on slow cores just after a reboot, and at any time if their keys were not [preloaded](sizing.md#memory) and are read page by page.
- **A single client** waits for the hand-off to the WAL thread, which does every sync so that a stalled disk cannot block the member. On a new member it also shares
  the CPUs with V8's compiler threads for the first seconds.
- **Bulk writes on saturated CPUs.** The store thread cannot flush during a SQLite checkpoint. When the write buffer fills meanwhile, writes can wait for seconds.
  \`quorate_mvcc_checkpoint_duration_seconds\` shows the checkpoints.
- **An idle member measures its links and limits**, which takes its main thread [about 5 millicores](../bench/RESULTS.md#a-control-plane-against-an-earlier-release) on a 2 GHz Xeon.
- **Memory is released slowly**, [in steps](sizing.md#near-the-limit).
- **Start costs.** An empty etcd starts sooner, with far less CPU time and memory, and \`etcdctl\` starts faster than \`quoratectl\`. A start also loads every lease.
  A [V8 code cache](../bench/README.md#variance-and-warm-up) shortens restarts.
- **Cold caches.** When the store is larger than its caches, random reads are slower for the first seconds.
- **Catch-up.** While a member catches up, p99 put latency at the leader rises; \`node bench/catch-up.mjs\` measures by how much.`;
