// The sections of docs/performance.md that do not come from bench/results.

export const threeDaysOfBackups = `## Three days of backups

\`pnpm bench archive\` generates the archive of a Kubernetes cluster with 12,300 objects, 50 updates a second of 1.1 kB on average, and a compaction every five minutes.
It is encrypted, and has a base every six hours. A mock of S3 serves it, and delays each request by 50 ms.
The benchmark restores the worst point, six hours after a base, verifies the archive, and lets a member with a memory limit expire the oldest six hours.

### Time and memory

These are single runs on two shared cores, with \`--spacing 1.1\`: 235,649 objects of 7 GB, as release 0.6.0 wrote them. Memory is the peak of anonymous memory.

| | seconds | CPU seconds | MiB | MiB with an empty archive |
| --- | ---: | ---: | ---: | ---: |
| \`backup list\` | 15 | 3 | 46 | 34 |
| \`backup restore\` of a million writes in 19,600 segments | 85 | 78 | 194 | 34 |
| \`backup verify\` of 13 million writes, while other programs kept both cores busy | 1,035 | 863 | 176 | 35 |
| a member with \`--limit 160\` that starts, uploads a base and deletes 19,600 objects, on busy cores | 111 | 51 | 118 | 111 |

Most of the memory of a restore or a verification is that of the replay and of building a database, and does not depend on the number of objects. A restore of this store from one base and one segment takes 155 MiB.

**Give a member with an archive of this size at least 160 MiB.** With 128 MiB it survives an archive of a few hours, but it was killed in two of three runs at this size.

Against MinIO on the same busy cores, with its data in memory and no added delay, the restore took 177 s and 187 MiB, and the member with 160 MiB took 69 s and 123 MiB.

### Requests and their price

With the default settings and continuous writes, a member uploads a segment every 2.5 seconds, so that the archive has about 110,000 of them.
The benchmark counts the requests of one member for two minutes, extrapolates them to 30 days, and adds the hourly listing of retention and a daily verification.
Prices are those of S3 Standard in \`us-east-1\`: $0.005 for 1,000 uploads or listings, and $0.0004 for 1,000 reads. Storage, bases and the checks of the other members are not included.

| request | a month | dollars |
| --- | ---: | ---: |
| \`PUT\` | 1,060,000 | 5.29 |
| listing | 580,000 | 2.91 |
| \`GET\` | 4,860,000 | 1.95 |
| \`HEAD\` | 3,110,000 | 1.24 |
| \`DELETE\` | 1,060,000 | 0 |
| all | | 11.39 |

Release 0.6.0 makes 2,160,000 uploads under the same load. An archive of fewer than 36,000 objects is listed more often, up to every ten seconds, which can add about $6.`;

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
