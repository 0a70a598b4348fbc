// The sections of docs/performance.md and bench/RESULTS.md that do not come from bench/results.

export const weakPoints = `## Known weak points

- **Large data sets.** A full list, a snapshot and adding a member [take longer than in etcd](#with-gigabytes-of-kubernetes-pods). Three members and more than 4.3 GB are not measured.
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
