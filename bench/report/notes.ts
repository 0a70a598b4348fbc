// The sections of docs/performance.md and bench/RESULTS.md that do not come from bench/results.

export const weakPoints = `## Known weak points

- **Large data sets.** Adding a member [takes longer than in etcd](#with-gigabytes-of-kubernetes-pods), and so can a snapshot or a list of a cached file. With incompressible values
  a compaction or a defragmentation takes several times as long, and each value is written to disk three times instead of twice.
- **A cold database on a network volume.** On slow cores, writes can wait for seconds beside a list just after a reboot. What exceeds half of the container's memory is not preloaded, and is read page by page. Updates of such keys then wait for seconds beside a list.
- **A single client** waits for the hand-off to the WAL thread, which does every sync so that a stalled disk cannot block the member. On a new member it also shares
  the CPUs with V8's compiler threads for the first seconds.
- **Bulk writes on saturated CPUs.** The store thread cannot flush during a SQLite checkpoint. When the write buffer fills meanwhile, writes can wait for seconds.
  \`quorate_mvcc_checkpoint_duration_seconds\` shows the checkpoints.
- **Memory is released slowly**, in steps that continue well after the load has ended.
- **Start costs.** An empty etcd starts sooner, with far less CPU time and memory, and \`etcdctl\` starts faster than \`quoratectl\`. A start also loads every lease.
  A [V8 code cache](../bench/README.md#variance-and-warm-up) shortens restarts.
- **Cold caches.** When the store is larger than its caches, random reads are slower for the first seconds.
- **Catch-up.** While a member catches up, p99 put latency at the leader rises; \`node bench/catch-up.mjs\` measures by how much.`;

export const designNotes = `## Design notes

- A put needs the key's previous revision and version. Recently written keys are cached; any other costs one SQL statement in a long-lived read transaction. An index
  of all keys would avoid that, at the cost of memory and start time ([storage](../docs/decisions/0005-head-and-body.md)).
- Responses are combined into one socket write per connection and event loop iteration. The kernel often switches processes there, so a profile of a busy machine
  overstates these writes.
- Objects that outlive their request cost the garbage collector most, so a buffered change is a single object, and requests in flight are kept in an \`IdMap\`
  instead of a \`Map\`, whose discarded tables would keep them alive.
- See also the decisions on [bundling and the code cache](../docs/decisions/0014-bundled-daemon.md), [codecs](../docs/decisions/0001-own-protobuf-codecs.md), the
  [HTTP/2 engine](../docs/decisions/0002-own-http2-engine.md) and the [log format](../docs/decisions/0003-log-format.md).`;

export const podsProfiles = `## What limits the pods workload

These limits were found with \`perf record\` and per-thread CPU times, on two cores that the member shares with the client. Each prototype was compared with the build that it was made from.

| step | design | remaining limit |
| --- | --- | --- |
| load | [paced checkpoints](../docs/decisions/0058-writes-on-rationed-disks.md); two prototypes below | CPU time, also on the volume. The client takes the most, then the store thread with zstd, then the main thread. With incompressible values, the volume's bandwidth; writes then pause during each checkpoint. |
| bytes written | two prototypes below | The WAL is not compressed and takes the most. The compressed records are written to SQLite's log and again to the database. Most of the rest is one index page for each updated key. An incompressible value is written three times, and by etcd twice. |
| list | [reader threads and the preload](../docs/decisions/0059-reads-on-slow-disks.md) | CPU time of the reader threads, much of it in zstd, and of the main thread. For incompressible values the threads spend it on reads of 4 KiB, copies and the checksum. After a reboot, the volume's bandwidth. Beyond the preload, or in a cgroup that cannot cache the file, its IOPS: about three reads for each incompressible pod. |
| snapshot | streamed, and decompressed straight into etcd's pages | CPU time, for zstd on the snapshot's thread and SHA-256 on the main thread. etcd sends its file unchanged. The tables are checked and the layout is computed before the first byte. |
| compaction | [a rewrite of the file](../docs/decisions/0058-writes-on-rationed-disks.md) | Three passes read all values: to hash them, to find the rows, and to copy and verify those. What stays is written once, so a volume's bandwidth limits it. etcd only marks pages as free. |
| new member | [the file itself is sent](../docs/decisions/0017-snapshots-between-members.md) | CPU time of both members, much of it for verification at the sender, and for SHA-256 and copies at the receiver. |
| write p99 during these steps | separate threads for reads and copies | Both cores are busy. After a reboot, V8's compiler also runs during the list. Beyond the preload, the main thread waits for the pages of each updated pod. |

| prototype | gain | why it is not in the product |
| --- | --- | --- |
| compressing each batch of the WAL | half of the bytes written, which meets that target | The load is no faster, on either disk. It takes about 30 µs more CPU time for each pod, and older releases could not read the WAL. |
| checkpoints on a second connection, beside the flushes | half of the longest pause during the load | The load is no faster, and its p99 is the same within the noise. |
| updating the key index at every 16th flush (that table alone, 150,000 pods) | a tenth of the bytes written | A file whose index lags needs a new data format. |
| pages of 2 KiB | a tenth of the bytes written | The file is 9% larger with pods of 3 kB. |
| mapping the file during a compaction in place | a quarter of its time | An unreadable sector would end the member with \`SIGBUS\` and no message, again after each restart. |`;
