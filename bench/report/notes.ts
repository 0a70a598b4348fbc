// The sections of docs/performance.md and bench/RESULTS.md that do not come from bench/results.

export const largeDataText = `## With gigabytes of Kubernetes pods

One member holds 150,000 synthetic pods of 14 kB and as much history, loaded through the official Go client. During the later steps it gets 300 pod updates and
300 small puts a second, and has one watcher. Quorate 0.1.0 with \`--memory-limit=1GiB\` ran against etcd 3.7.1 on two cores, one after the other.
The ranges cover two runs. This workload's program is not in the repository yet.

| step | Quorate | etcd |
| --- | --- | --- |
| load 4.2 GB | 91–97 s | 76–84 s |
| bytes written to disk by that load | 17 GB | 8.7 GB |
| database file | 4.3 GB | 4.3 GB |
| list in pages of 10,000 | 13–20 s | 8–9 s |
| \`snapshot save\` | 56–67 s | 16–18 s |
| write p99 during that snapshot | 1,070–1,280 ms | 31–38 ms |
| compact half of the file | 21–30 s | 10–11 s |
| write p99 during that compaction | 180–300 ms | 34–37 ms |
| defragment | 70–75 s | 12–14 s |
| write p99 during that defragmentation | 120–150 ms | writes fail |
| a new member installs 2.3 GB | 71 s | 7 s |
| peak anonymous memory | 550 MB | 840 MB |
| restart | 1.2 s | 2.7 s |`;

export const weakPoints = `## Known weak points

- **Large data sets.** Loading, listing and maintenance take longer than in etcd, and snapshots and compactions [delay writes](#with-gigabytes-of-kubernetes-pods).
- **A single client** waits for the hand-off to the WAL thread, which does every sync so that a stalled disk cannot block the member. On a new member it also shares
  the CPUs with V8's compiler threads for the first seconds.
- **Bulk writes on saturated CPUs.** The store thread has a lower priority and cannot flush during a SQLite checkpoint. When the write buffer fills meanwhile, writes wait:
  for up to 2 s with 8 kB values and three members on two cores. \`quorate_mvcc_checkpoint_duration_seconds\` shows the checkpoints.
- **Memory is released slowly**, in steps. The last step can come more than 20 seconds after the load ends.
- **Start costs.** etcd uses less CPU time to start and less memory when empty, and \`etcdctl\` starts faster than \`quoratectl\`. A start also loads every lease.
  The start figures assume a [warm V8 code cache](../bench/README.md#variance-and-warm-up).
- **Cold caches.** When the store is larger than its caches, random reads are slower for the first seconds.
- **Catch-up.** While a member catches up, p99 put latency at the leader rises, to 3.6 times its usual value in a run of \`node bench/catch-up.mjs\` with an early 0.1.0 build.`;

export const designNotes = `## Design notes

- A put needs the key's previous revision and version. Recently written keys are cached; any other costs one SQL statement in a long-lived read transaction. An index
  of all keys would avoid that, at the cost of memory and start time ([storage](../docs/decisions/0005-head-and-body.md)).
- Responses are combined into one socket write per connection and event loop iteration. The kernel often switches processes there, so a profile of a busy machine
  overstates these writes.
- Objects that outlive their request cost the garbage collector most, so a buffered change is a single object, and requests in flight are kept in an \`IdMap\`
  instead of a \`Map\`, whose discarded tables would keep them alive.
- See also the decisions on [bundling and the code cache](../docs/decisions/0014-bundled-daemon.md), [codecs](../docs/decisions/0001-own-protobuf-codecs.md), the
  [HTTP/2 engine](../docs/decisions/0002-own-http2-engine.md) and the [log format](../docs/decisions/0003-log-format.md).`;
