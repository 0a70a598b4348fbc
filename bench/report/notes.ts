// The sections of docs/performance.md that do not come from bench/results.

export const weakPoints = `## Known weak points

The figures in this section come from separate runs, not from the stored results.

- **A single client on a new member** waits for V8's compiler threads, which share the CPUs with it during the first seconds, and always for the hand-off to the WAL thread.
  A lower priority for those threads, spinning for the sync, and other compiler settings each gained less than the noise.
- **Bulk writes on saturated CPUs.** The store thread has a lower priority and cannot flush during a SQLite checkpoint. A member stops applying entries when its write buffer is full. With three
  members on two cores and one disk, a checkpoint of 8 kB values takes 0.7 s on average (\`quorate_mvcc_checkpoint_duration_seconds\`) and sometimes outlasts the buffer, which
  delays writes by up to 2 s. A normal priority for the store thread gained less than the noise. Checkpoints at 24 instead of 96 MiB lowered this load's p99 by a quarter, but not
  its p99.9, and raised the p99 of small puts by a quarter or more.
- **Memory is released slowly**, in steps. The last step can come more than 20 seconds after the load ends.
- **Start costs.** etcd uses less CPU time to start and less memory when empty, and \`etcdctl\` starts faster than \`quoratectl\`. A start also loads every lease.
  The start figures assume a [warm V8 code cache](../bench/README.md#variance-and-warm-up).
- **Cold caches.** When the store is larger than its caches, random reads are slower for the first seconds.
- **Catch-up.** While a member catches up, p99 put latency at the leader is 3.6 times its usual value (\`node bench/catch-up.mjs\`, recorded in commit 1c6f62c).`;

export const designNotes = `## Design notes

- A put needs the key's previous revision and version. Recently written keys are cached; any other costs one SQL statement in a long-lived read transaction. An index
  of all keys would avoid that, at the cost of memory and start time ([storage](decisions/0005-head-and-body.md)).
- Responses are combined into one socket write per connection and event loop iteration. The kernel often switches processes there, so a profile of a busy machine
  overstates these writes.
- Objects that outlive their request cost the garbage collector most, so a buffered change is a single object, and requests in flight are kept in an \`IdMap\`
  instead of a \`Map\`, whose discarded tables would keep them alive.
- See also the decisions on [bundling and the code cache](decisions/0014-bundled-daemon.md), [codecs](decisions/0001-own-protobuf-codecs.md), the
  [HTTP/2 engine](decisions/0002-own-http2-engine.md) and the [log format](decisions/0003-log-format.md).`;
