// The sections of docs/performance.md and bench/RESULTS.md that do not come from bench/results.

export const weakPoints = `## Known weak points

- **Large data sets.** A full list, a snapshot and adding a member [take longer than in etcd](#with-gigabytes-of-kubernetes-pods). With [incompressible values](../bench/RESULTS.md#other-shapes-of-pods),
  such as encrypted secrets, so does a compaction, and each value is written to disk three times instead of twice.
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

export const podsProfiles = `## Missed targets of the pods workload

The profiles are from \`perf record\` and per-thread CPU times, on two cores that the member shares with the client. Each attempt ran twice, alternating with unchanged runs,
with 50,000 pods unless stated; one run carried attempts for several steps. None of the listed attempts gained more than the unchanged runs vary, so none is in the product.

| step | profile | unchanged | attempts |
| --- | --- | --- | --- |
| load | Both cores are busy. Of their time the client takes 34%, the store thread 20% (mostly zstd), the main thread 18%, V8's helper threads 8% and the WAL thread 5%. | 24.8–26.0 s | write buffer of 48 MiB: 25.3–25.9 s; checkpoints at 256 MiB: 23.9–25.9 s |
| bytes written | At full size, the WAL takes 4.3 GB, and the compressed records 1.2 GB each in SQLite's log and in the database. Most of the other 1.4 GB is one index page for each updated key. | 2.52–2.53 GB | write buffer of 48 MiB: 2.51–2.53 GB; checkpoints at 256 MiB: 2.53 GB |
| snapshot, 60,000 pods | The copy thread takes 49% of the member's CPU time and the main thread 38%. Decompression is 23% of the total and SHA-256 8%. etcd sends its file unchanged. | 8.8–10.8 s | ring of 16 MiB: 8.6–9.1 s; messages of 1 MiB: 7.5–8.3 s |

The test machine evicts idle pages from its page cache, so the list at full size reads most of the file from disk. In one run, that list took 32 s and a second one 18 s.
In the runs for the [sizing guide](../docs/sizing.md#large-data-sets), the list took 20–31 s for the small data set and 237–317 s for the large one, so the ratio of the medians misses
its target of 1.5 by less than the runs vary. With a cold cache for both, 150,000 pods took 0.26 ms each and 500,000 pods 0.24–0.29 ms.

With incompressible values, the target is to be within a tenth of etcd. The second attempt combines checkpoints at 256 MiB, list pieces of 512 KiB, compaction batches of 4,000 rows,
copy slices of 16 MiB and a transfer window of 4 MiB.

| step, 50,000 incompressible pods | profile | unchanged | pages of 16 KiB | larger batches |
| --- | --- | --- | --- | --- |
| bytes written | Each value goes to the WAL, to SQLite's log and to the database. etcd writes it twice. | 4.5–4.6 GB | 5.1 GB | 4.6 GB |

[Paced checkpoints and compaction by rewrite](../docs/decisions/0058-writes-on-rationed-disks.md) were measured on a modelled volume of 3,000 IOPS and 125 MiB/s.
These are single runs on a busy machine, so the counts are more reliable than the times.

| step | without | with | remaining limit |
| --- | --- | --- | --- |
| write p99 during the load, 20,000 pods | 107–111 ms | 68–73 ms | CPU time: flushes take three times as long as their write-back. |
| the same, 10,000 incompressible pods | 324–345 ms | 86–110 ms | The store thread is saturated, half by flushes and half by their write-back. |
| compaction, 20,000 pods | 10.7 s, 12,900 writes, write p99 124 ms | 2.1 s, 1,500 writes, 19 ms | The hash takes a fifth; finding, copying and verifying rows two thirds. |
| the same, 10,000 incompressible pods | 7,900 writes, write p99 153 ms | 4,000 writes, 34 ms | Three passes read all values, and what stays is written at the volume's bandwidth. Two fifths of the store thread's CPU time are in the kernel. |

[Reader threads and the preload](../docs/decisions/0059-reads-on-slow-disks.md), and [sending the file itself](../docs/decisions/0017-snapshots-between-members.md), were measured against etcd 3.7.1 with 15,000 pods and as much history.
These too are single runs on a busy machine, and the member has just started, so they include compilation. Each cell is Quorate / etcd. The new member and the warm compressible list are from a local disk, the rest from the modelled volume.

| step | compressible | incompressible | remaining limit |
| --- | --- | --- | --- |
| reboot until listed | 4.0 / 10.0 s | 4.9 / 8.9 s | The volume's bandwidth. Quorate reads 164 and 472 MB, etcd 806 MB. |
| write p99 during that list | 50 / 49 ms | 27 / 62 ms | Both cores are busy. |
| list from a warm cache | 1.8 / 1.3 s | 1.6 / 1.8 s | CPU time: zstd is the largest item of the reader threads. Without it they spend about 20 µs a pod on reads of 4 KiB, copies and the checksum. |
| list in a cgroup of 384 MiB | | 17 s | The volume's IOPS: 47,700 reads, about three for each pod. |
| snapshot | 4.1 / 2.8 s | 3.8 / 2.8 s | It reads only cached pages. What remains is the conversion to etcd's format, profiled above. |
| new member | 2.4 / 2.4 s | 5.3 / 2.9 s | CPU time of both members on two cores, 6.7 / 1.8 s for incompressible pods. Verification takes a third of the sender's, and SHA-256 and copies a quarter of the receiver's. |

| rejected despite a gain | gain | reason |
| --- | --- | --- |
| updating the key index at every 16th flush (a prototype of that table alone, 150,000 pods) | 0.17 instead of 0.97 GB in SQLite's log, a tenth of the bytes written | a file whose index lags needs a new data format |
| pages of 2 KiB | a tenth of the bytes written | the file is 9% larger with pods of 3 kB |
| mapping the file during a compaction | a quarter of its time | an unreadable sector would end the member with \`SIGBUS\` and no message, again after each restart |`;
