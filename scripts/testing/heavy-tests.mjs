// @ts-check

/**
 * The test files that `npm test` leaves out and `npm test -- heavy` adds, by package: those that run whole clusters
 * or real processes, or move much data. A pattern is a path below `test`, without `.test.ts`.
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const heavyTests = {
  "apps/console": ["quote", "command"],
  "apps/ctl": ["process/launcher", "commands/{top,get-and-del}", "offline/{backup,offline}"],
  "apps/server": [
    "cluster/!(replication|basics|capabilities|witness)",
    "features/{backup,integrity,usage}/*",
    "member/{large-reads,postponed-watchers,fairness,histories,bad-input,watch,auth,leases}",
    "lifecycle/process/{npm-start,credentials,real-process}",
    "serving/threads/{thread-failure,local-reads}",
    "embed/member",
    "serving/listen/peer-tls",
    "lifecycle/start/{plan,install-received-snapshot,etcd-directory,corrupt-database}",
  ],
  "packages/client": ["async/every-method"],
  "packages/core": ["snapshot/snapshot-receiver"],
  "packages/datadir": ["convert-in-place"],
  "packages/features": ["{backup,integrity,usage}/*"],
  "packages/mvcc": [
    "**/{defragment-online,defragment-size,compaction-rewrite,rewrite-turns,live-backup,install,mount-point}",
    "**/{usage,chunk-scan,lost-writes,large-write,block-file,search,thread-backend,locks,page-walk,write-back}",
    "{compaction,corruption,model,bounds}",
    "backend/executor",
  ],
  "packages/replica": ["{operations,snapshots,network,adoption,requests,divergence,simulation,membership,mistakes}"],
  "packages/transport": [
    "http2/splits",
    "http/framing",
    "listener/scheduled-input",
    "calls/call-channel",
    "peers/{conformance,one-way,hostile,tls,snapshot}",
  ],
  "packages/wal": ["{threaded-wal,log-thread,directory-lock}"],
  "tests/certificates": ["{programs,roles}"],
  "tests/compat": [
    "process/{stored-data,start-and-stop}",
    "api/replay",
    "http/http-replay",
    "undo/search",
    "keys/search",
  ],
  "tests/sim": ["{starts,limits,run-plan}"],
};
