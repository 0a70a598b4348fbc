// Who may import whom: packages, and folders inside of a package. Then the exceptions to the other rules, each with its reason.

const belowCore = [
  ...["common", "proto", "wal", "raft", "mvcc", "lease", "auth", "transport"],
  ...["datadir", "backup", "state-machine"],
];

/** Directory to the packages (without "@quorate/") that it may import. */
export const edges = {
  "packages/common": [],
  "packages/backup": ["common", "raft"],
  "packages/bbolt": ["common"],
  "packages/deployment": [],
  "packages/proto": [],
  "packages/wal": ["common"],
  "packages/raft": ["common"],
  "packages/mvcc": ["common", "proto"],
  "packages/lease": ["common"],
  "packages/auth": ["common"],
  "packages/transport": ["common"],
  "packages/client": ["common", "proto"],
  "packages/telemetry": ["common"],
  "packages/datadir": ["common", "proto", "bbolt", "wal", "raft", "mvcc"],
  "packages/state-machine": ["common", "proto", "raft", "mvcc", "lease", "auth", "datadir", "backup"],
  "packages/replica": ["common", "wal", "raft", "transport"],
  "packages/testkit": ["common", "wal", "raft", "mvcc"],
  "packages/core": belowCore,
  "packages/api": [...belowCore, "core", "telemetry"],
  "packages/features": [...belowCore, "core", "api"],
  "apps/server": [...belowCore, "core", "api", "features", "bbolt", "client", "telemetry", "deployment"],
  "apps/ctl": [
    "client",
    "transport",
    "proto",
    "common",
    "wal",
    "raft",
    "mvcc",
    "datadir",
    "backup",
    "state-machine",
    "deployment",
  ],
  "apps/console": ["client", "proto"],
};

/**
 * What tests and benchmarks of a package may import beyond the table: `testkit` (simulated ports, script runner, port suites)
 * exists for tests. A ring of packages is reported all the same, so it cannot use what it is used by.
 */
export const testEdges = {
  "packages/backup": ["tests-harness", "testkit"],
  "packages/bbolt": ["testkit"],
  "packages/client": ["tests-harness"],
  "packages/datadir": ["testkit"],
  "packages/wal": ["testkit"],
  "packages/raft": ["testkit"],
  "packages/mvcc": ["tests-data", "testkit"],
  "packages/lease": ["raft", "testkit"],
  "packages/auth": ["testkit"],
  "packages/transport": ["testkit"],
  "packages/telemetry": ["testkit"],
  "packages/state-machine": ["tests-data"],
  "packages/replica": ["tests-harness", "testkit"],
  "packages/core": ["tests-data", "tests-harness", "testkit"],
  "packages/api": ["tests-data", "testkit"],
  "packages/features": ["tests-data", "tests-harness", "testkit"],
  "apps/server": ["tests-data", "tests-harness", "testkit"],
};

/**
 * Folders of a package, from the top floor to the ground: a file may import from its own folder and from those below it.
 * A file that is named here stands on a floor of its own. Folders that share a floor may not import from each other.
 */
export const floors = {
  "packages/mvcc/src": [
    "", // the files at the top
    "key-value",
    "open",
    "write",
    "jobs",
    "watch",
    "read-replica",
    "offline",
    "read",
    "cache",
    "write-buffer",
    "backend/",
    "owner",
    "mvcc.ts",
    "mvcc-error.ts",
    "record",
  ],
  "packages/state-machine/src": ["", "apply", "checks", "state", "wire", "public-errors.ts", "server-fault.ts"],
  "packages/core/src": [
    "",
    ...["read", "snapshot", "apply", "availability", "witness", "condition", "members", "lease", "peers", "propose"],
    ...["lead", "watch", "respond", "access", "schedule", "contract", "tracing", "wire", "origin"],
  ],
  "packages/api/src": ["gateway", "http", "grpc/index.ts", "grpc/concurrency", "grpc", "grpc/failover"],
  "packages/features/src": [
    "etcd-peers",
    "",
    ["audit", "backup", "diagnosis", "maintenance", "integrity", "migration", "quotas", "settings", "usage", "witness"],
    "origin",
  ],
  "apps/server/src": [
    ...["", "embed", "proxy/", "lifecycle/", "serving/", "metrics", "member", "failure", "config"],
    ["ports", "certificates"],
  ],
};

/** Packages whose dependencies from outside are closed: a core depends on nothing, and `common` on types and the X.509 parser, which it loads on use. */
export const outsideDependencies = {
  "packages/common": ["@opentelemetry/api", "@peculiar/asn1-schema", "@peculiar/asn1-x509", "asn1js"],
  "packages/proto": [],
  "packages/raft": ["@opentelemetry/api"],
  "packages/lease": ["@opentelemetry/api"],
};

/** Packages that get the world passed in. */
export const pureDirectories = [
  "packages/raft",
  "packages/lease",
  "packages/auth",
  "packages/mvcc",
  "packages/state-machine",
];

/** Names that reach for the world behind the ports' back. `Math` and `crypto` are fine apart from these members. */
export const forbiddenNames = new Map([
  ["Date", undefined],
  ["performance", undefined],
  ["process", undefined],
  ["globalThis", undefined],
  ["setTimeout", undefined],
  ["setInterval", undefined],
  ["setImmediate", undefined],
  ["fetch", undefined],
  ["Math", new Set(["random"])],
  ["crypto", new Set(["randomUUID", "getRandomValues"])],
]);

export const forbiddenModules = new Set(
  [
    "fs",
    "fs/promises",
    "net",
    "tls",
    "http",
    "https",
    "http2",
    "dgram",
    "dns",
    "dns/promises",
    "process",
    "os",
    "child_process",
  ]
    .concat(["cluster", "timers", "timers/promises", "perf_hooks", "worker_threads"])
    .map((name) => `node:${name}`),
);

/** Exceptions to the two lists above: file (or directory with a closing slash), what it may use, and why. */
export const exceptions = [
  {
    where: "packages/mvcc/src/",
    allowed: "node:worker_threads",
    reason: "the store thread: SQLite is written beside core",
  },
  {
    where: "packages/mvcc/src/backend/file/",
    allowed: "node:fs",
    reason: "SQLite opens its files itself; this folder has all other access to them, and the port `FileCalls`",
  },
  {
    where: "packages/mvcc/src/backend/file/",
    allowed: "node:fs/promises",
    reason: "the same, without blocking the thread that serves",
  },
  {
    where: "packages/mvcc/src/backend/file/files.ts",
    allowed: "node:os",
    reason: "the number of ESTALE, for which Node has no code",
  },
  {
    where: "packages/mvcc/src/backend/file/files.ts",
    allowed: "node:process",
    reason: "loads node:crypto only for a test write, which is rare",
  },
  ...["node:fs"].map((allowed) => ({
    where: "packages/mvcc/src/backend/file/writable-file.ts",
    allowed,
    reason: "writes SQLite's files back in the store thread, with a system call that Node lacks",
  })),
  ...["node:fs", "node:fs/promises", "node:os"].map((allowed) => ({
    where: "packages/mvcc/src/backend/file/free-in-steps.ts",
    allowed,
    reason: "frees a replaced database file, only in a store with threads, with a system call that Node lacks",
  })),
  ...["performance", "node:fs"].map((allowed) => ({
    where: "packages/mvcc/src/backend/threads/blocked-time.ts",
    allowed,
    reason: "a reader thread times its reads, so that more threads start when the disk is slow",
  })),
  ...["process", "node:os"].map((allowed) => ({
    where: "packages/mvcc/src/backend/threads/runtime.ts",
    allowed,
    reason: "the real implementation of the port reports the cores and the reads from disk",
  })),
  {
    where: "packages/mvcc/src/open/store-lock.ts",
    allowed: "node:fs",
    reason: "SQLite follows symbolic links itself, and the lock must be beside the file that it opens",
  },
  {
    where: "packages/mvcc/src/backend/threads/worker.ts",
    allowed: "setInterval",
    reason: "the idle store thread checks that its files exist; a clock of core cannot be used from another thread",
  },
  {
    where: "packages/mvcc/src/backend/threads/thread-throttle.ts",
    allowed: "performance",
    reason: "a thread that copies the database times its slices, to rest in proportion",
  },
  {
    where: "packages/mvcc/src/backend/executor.ts",
    allowed: "performance",
    reason: "the store thread times its own jobs for spans; a clock of core cannot be read from another thread",
  },
];
