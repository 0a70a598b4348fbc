// @ts-check

/**
 * The test files that `npm test` leaves out and `npm test -- heavy` adds, by package: those that run whole clusters
 * or real processes, or move much data. A pattern is a path below `test`, without `.test.ts`.
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const heavyTests = {
  "apps/console": ["quote", "command"],
  "apps/ctl": ["process/launcher"],
  "apps/server": [
    "cluster/!(replication|reads|members)",
    "features/{backup,integrity,usage}/*",
    "member/{large-reads,postponed-watchers,fairness,histories}",
    "embed/member",
    "start/plan",
    "core/snapshot/snapshot-receiver",
  ],
  "packages/client": ["async/every-method"],
  "packages/datadir": ["convert-in-place"],
  "packages/mvcc": [
    "**/{defragment-online,defragment-size,compaction-rewrite,rewrite-turns,live-backup,install,mount-point}",
    "**/{usage,piece-scan,lost-writes,large-write,block-file,search,thread-body,locks,page-walk,write-back}",
  ],
  "packages/replica": ["{operations,snapshots,network,adoption}"],
  "packages/transport": ["http2/splits", "http/framing", "listener/scheduled-input"],
  "tests/certificates": ["{programs,roles}"],
  "tests/compat": ["process/{stored-data,start-and-stop}"],
  "tests/released": ["programs"],
  "tests/sim": ["{starts,limits,run-plan}"],
};
