// Every suite, declared once. `.ci/run`, the qualification and the table in CONTRIBUTING.md derive from this file.
import { guides } from "../guides/guides.ts";
import type { Suite } from "./suite.ts";

const inServer = (folders: string): string => `apps/server/src/${folders}/**`;
const inPackage = (name: string, folders: string): string => `packages/${name}/src/${folders}/**`;
const inPackages = (names: string): string => `packages/${names}/src/**`;
const script = (name: string, words: string): string => `pnpm --filter @quorate/tests-${name} run ${words}`;
const vitest = (name: string, files: string): string => `pnpm --filter @quorate/${name} exec vitest run ${files}`;
const node = (file: string): string => `node tests/system/${file}`;

const [cli, offline, proxy, webConsole] = [
  "apps/ctl/{src/*.*,src/!(offline)/**,scripts/**,*.json}",
  "apps/ctl/src/offline/**",
  inServer("proxy"),
  "apps/console/{src/**,scripts/**,*.json}",
];
/** A member runs without these, so they select only their package's tests and the suites that name them. */
export const separatePrograms = [cli, offline, proxy, webConsole];
/** Other packages use these by path, so they select everything, like a path that no suite names. */
export const sharedFiles = [
  "bin/**",
  "packages/*/test/{fixtures,testdata}/**",
  "apps/ctl/test/fixtures/**",
  "tests/compat/go/go.*",
];

/** The suites that are most likely to find a defect in an area. A change there selects them, and runs them early. */
export const areas: Readonly<Record<string, readonly [suites: string, ...paths: string[]]>> = {
  "responses, errors, watches, leases": [
    "recorded differential clients kubernetes-storage",
    inPackages("{state-machine,lease,proto}"),
    inPackage("api", "{grpc,gateway}"),
    inPackage("core", "{read,watch,lease}"),
  ],
  "Raft, failover, forwarding": [
    "sim sim-masking chaos gray-histories",
    inPackages("raft"),
    inPackage("core", "{lead,peers,propose,availability}"),
    inPackage("api", "grpc/failover"),
  ],
  "WAL, store, snapshots": [
    "crash chaos sim bit-flips differential",
    inPackages("{wal,mvcc}"),
    inPackage("core", "{snapshot,apply}"),
  ],
  "file formats, peer protocol": [
    "upgrade stored-states exchange",
    inPackages("{datadir,bbolt}"),
    inPackage("core", "wire"),
  ],
  "start, join, repair": [
    "stored-states hosts-files",
    inServer("{lifecycle/start,lifecycle/join}"),
    inPackage("features", "integrity"),
  ],
  "TLS, HTTP/2, authentication": [
    "certificates transcripts interop secure-clients",
    inPackages("{transport,auth}"),
    inServer("{serving/listen,certificates}"),
  ],
  "memory, scheduling": [
    "go-load crash-loop smallest-limit memory-limit cpu-limit reconnecting-clients",
    inServer("{lifecycle/process,ports}"),
    inPackage("core", "schedule"),
  ],
  "gRPC proxy": ["proxy-processes proxied go-load hosts-files binary guides", proxy],
  backup: ["s3 backup-chaos backup-search store-outages", inPackages("backup"), inPackage("features", "backup")],
  witness: [
    "witness-procedures witness-histories two-hosts guides",
    inPackage("core", "witness"),
    inPackage("features", "witness"),
  ],
  "migration from etcd": ["kubernetes-swap migration etcd-releases", inPackage("features", "{etcd-peers,migration}")],
  "client library": ["client packs", inPackages("client")],
  CLI: ["etcdctl command-line guides", cli],
  "CLI code that `quorateutl` shares": [
    "etcdctl command-line offline-tools binary guides",
    "apps/ctl/{src/*.*,src/!(offline|commands)/**,scripts/**,*.json}",
    "apps/ctl/src/commands/{completion,defrag,help,snapshot,version,offline-commands,{du,message}-forms}.ts",
    "apps/ctl/src/commands/{archive-flags.ts,key-range.ts,options.ts,pause.ts,concurrency/interrupts.ts,history/**}",
    "apps/ctl/src/offline/history/**",
  ],
  "`quorateutl`": [
    "offline-tools exchange binary guides",
    "apps/ctl/src/offline/{*,deploy/*,service/*,backup/snapshot-file.ts}",
  ],
  "`quorateutl backup`": [
    "offline-tools backup-restore backup-chaos binary guides",
    "apps/ctl/src/offline/backup/**",
    "apps/ctl/src/offline/{console-log,etcd-version-flag,file-failure,new-member,offline-flags,program}.ts",
  ],
  console: ["console binary", webConsole, "packages/proto/src/{keys,values}/**"],
  packaging: ["binary installed single-file packs programs", "scripts/release/**", "apps/*/scripts/**"],
  deployment: ["systemd chart programs kubeadm kube-bench kubelet managers", "contrib/{container,helm,systemd}/**"],
  manual: ["guides", `docs/{${guides}}.md`],
};

export const quickSkips: NonNullable<Suite["skips"]> = {
  always: /real-member\.test/, // The suite `client` runs it.
  "raft-scripts": /RAFT_TESTDATA/,
  linux: /^/,
  etcd: /etcd/,
  pwsh: /PowerShell/,
  python: /(launcher|journal-socket|systemd-notify|ctl\/\w+)\.test/,
  utilities: /(launcher|notify|repair)\.test/,
  ipv6: /::1/,
  "local-tmp": /free-in-steps\.test/,
  "user-namespaces": /namespaces|mount-point\.test/,
};
/** Of the packages' tests at their full size. */
export const packageSkips: NonNullable<Suite["skips"]> = {
  ...quickSkips,
  ip: /namespaces/,
  openssl: /openssl/,
  promtool: /promtool|-alert\.test/,
  shells: /completion\.test/,
  weed: /SeaweedFS/,
  minio: /MinIO/,
  strace: /strace/,
  ptrace: /strace/,
  descriptors: /connections\.test/,
  mkfs: /(full-disk|defragmentation)\.test/,
  "loop-mounts": /(full-disk|defragmentation)\.test/,
  "old-etcd": /v2 keys/,
  namespaces: /needs root/,
};
/** Estimates for the test tasks that take more than 20 seconds at their full size. */
export const packageSeconds: Readonly<Record<string, number>> = {
  ...{ "server:test:member": 500, "server:test:process": 700, "ctl:test": 60, "mvcc:test": 300, "transport:test": 180 },
  ...{ "core:test": 150, "features:test": 60 },
  ...{ "wal:test": 50, "client:test": 50, "datadir:test": 60, "backup:test": 40, "replica:test": 150 },
  ...{ "tests-compat:test": 1200, "tests-chaos:test": 500, "tests-sim:test": 600, "tests-certificates:test": 120 },
};

const compat = ["@tests-compat", "tests/compat/{clients,go,java,python,rust,testdata}/**"];
const chaos = ["@tests-chaos"];
const programs = ["@tests-programs", "tests/programs/**"];
const system = ["@tests-chaos", "tests/system/**", "bench/load/**"];
const drivers = "{tests/programs,tests/harness/src}/**";
const sandbox = "tests/system/{sandbox,binary,chart}/**";
const proxied = "scripts/ci/proxied-member.mjs";
const realMember = vitest("client", "test/real-member.test.ts");
const client = ["@server", "packages/client/test/real-member.test.ts"];

type Options = Omit<Suite, "tier" | "name" | "seconds" | "command" | "inputs">;
const alone = { lock: "machine" } as const;
const limited: Options = { ...alone, needs: ["cgroups"] };
const etcdSuites = ["tests/system/etcd-suites/**", "scripts/ci/build-etcd.ts"];
const etcdSuite: Options = {
  ...alone,
  needs: ["go", "ip", "user-namespaces", "curl"],
  skips: { always: /# expected to (skip|fail): / },
};
const released: Options = { lock: "releases", needs: ["history"] };
const clients: Options = {
  lock: "clients",
  needs: ["etcd", "go", "python"],
  skips: { always: /has no --count-only|aetcd cannot ask for/ },
};
const toolchains = ["etcd", "go", "python", "cargo", "protoc", "java", "openssl"] as const;
const allClients: Options = {
  lock: "clients",
  needs: toolchains,
  skips: { always: /python: election/ },
};
const deployed = (...needs: NonNullable<Suite["needs"]>): Options => ({
  usesExecutable: true,
  needs: ["ip", "namespaces", "openssl", ...needs],
});

// Suites start in this order, two at a time. Those that follow `long-tests` tolerate its load.
// biome-ignore format: one row for each suite
const rows: readonly (readonly [Suite["tier"], name: string, seconds: number, command: string, inputs: string[], Options?])[] = [
  ["default", "npm-test", 510, "npm test -- heavy", [], { ...alone, skips: quickSkips }],
  ["part", "checks", 120, "npm test -- checks", ["**/*.md", "{docs,bench,.github}/**", "*/*/bench/**", "{biome,knip}.json", "scripts/*/test/**",
    "scripts/{cluster,docs,qualify,tidy}/**", "tests/released/**"], { ...alone, needs: ["linux"] }],
  ["default", "fresh-start", 50, node("fresh-start.ts"), ["@server"], alone],
  ["default", "etcd-suite-lists", 1, node("etcd-suites/judge.test.ts"), [...etcdSuites, "contributing/etcd-suites.md"]],
  ["default", "copies", 1, node("copies.ts"), ["**/testdata/**"], { needs: ["originals"] }],
  ["slow", "long-tests", 2160, "QUORATE_TESTS=long pnpm run test:packages --only --force", [], { skips: packageSkips }],
  ["slow", "sim", 790, `seeds=\${SIM_SEEDS:-200}; nice pnpm sim --from \${SEED:-1} --seeds $seeds $([ $seeds -lt 100 ] || echo --coverage)`, ["@tests-sim"]],
  ["slow", "sim-witness", 600, `nice pnpm sim --witness --from \${SEED:-1} --seeds \${SIM_SEEDS:-100}`, ["tests/sim/src/witness/**", inPackage("core", "witness"), inPackage("features", "witness")]],
  ["slow", "sim-witness-liveness", 300, `nice pnpm sim --witness --liveness --from \${SEED:-1} --seeds \${SIM_SEEDS:-60}`, ["tests/sim/src/witness/**", inPackage("core", "{witness,availability}")]],
  ["slow", "sim-masking", 900, `nice pnpm sim --masking --from \${SEED:-1} --seeds \${SIM_SEEDS:-500}`, ["tests/sim/src/liveness/**"]],
  ["slow", "packs", 200, "nice node scripts/packs/checks/main.ts readmes pnpm-add examples commonjs bundles", ["@server", "@replica", "{scripts/packs,scripts/docs/library-api,examples}/**", "scripts/docs/*.ts", "packages/*/README.md", "docs/libraries.md"]],
  ["slow", "registry", 100, "nice node scripts/packs/checks/main.ts registry", ["scripts/packs/**", "scripts/release/publi*.ts", "packages/*/package.json"]],
  ["slow", "client-runtimes", 120, node("client-runtimes/main.ts"), ["@client", "tests/system/client-runtimes/**", "scripts/packs/**"], { needs: ["openssl", "linux"] }],
  ["slow", "client-restore", 20, node("client-restore.ts"), ["@client", "tests/system/client-restore.ts"], { needs: ["etcd"] }],
  ["slow", "safety-rules", 240, "nice node scripts/testing/measure/main.ts rules", ["scripts/testing/measure/**"]],
  ["slow", "mutants", 600, "nice node scripts/testing/measure/main.ts mutants --package lease --package auth --package wal", ["scripts/testing/measure/**"], { needs: ["ip", "user-namespaces"] }],
  ["slow", "backup-search", 600, `ARCHIVE_SEEDS=\${ARCHIVE_SEEDS:-200} nice ${vitest("features", "backup/search")}`, ["packages/features/test/backup/search/**"]],
  ["slow", "bit-flips", 240, script("chaos", "bit-flips"), chaos],
  ["slow", "exchange", 200, script("compat", "exchange"), compat, { needs: ["etcd"] }],
  ["slow", "installed", 130, node("installed.mjs"), system],
  ["slow", "single-file", 360, node("single-file.mjs"), ["@client", "@transport", "apps/ctl/src/process/**"], { needs: ["etcd", "python", "shells", "pwsh", "utilities"] }],
  ["default", "recorded", 300, vitest("tests-compat", "test/replay/api.test.ts test/replay/http.test.ts test/replay/expectations.test.ts"), []],
  ["part", "command-line", 420, `CTL_CASES='ctl/(?!etcd-|utl-)' ${vitest("tests-compat", "test/replay/ctl.test.ts test/ctl/")} && ${vitest("tests-certificates", "command-line")}`, [], { skips: packageSkips }],
  ["part", "offline-tools", 150, `CTL_CASES='ctl/utl-' ${vitest("tests-compat", "test/replay/ctl.test.ts etcd-tools stored-data restored-members")}`,
    [], { skips: { etcd: /etcd/ } }],
  ["part", "deployment", 90, vitest("tests-compat", "deployment"), ["@deployment", "apps/ctl/src/offline/{deploy,service}/**"], { skips: { ...packageSkips, etcd: /etcd/ } }],
  ["part", "backup-restore", 30, vitest("tests-chaos", "backup-restore"), [], { skips: { etcd: /etcd/ } }],
  ["part", "proxy-processes", 120, `${vitest("tests-compat", "proxies watch-message-size")} && ${vitest("tests-certificates", "programs")} && ${vitest("tests-chaos", "certificate-expiry")}`, [], { skips: packageSkips }],
  ["part", "peer-paths", 40, vitest("server", "lifecycle/start/peer-paths"), ["apps/ctl/src/{commands/migration/**,process/exchange-bytes.ts}"], { skips: packageSkips }],
  ["part", "repair-advice", 60, vitest("tests-chaos", "test/repair.test.ts"), ["apps/ctl/src/commands/repairing-endpoints.ts"], { skips: packageSkips }],
  ["part", "backup-history", 140, vitest("tests-compat", "test/history/ test/undo/ process/backup.test.ts"), ["apps/ctl/src/commands/backup.ts", "apps/ctl/src/{commands,offline}/history/**", "apps/ctl/src/offline/backup/open-archive.ts"], { needs: ["linux"] }],
  ["part", "offline-defrag", 60, vitest("tests-compat", "process/defragmentation.test.ts"), ["apps/ctl/src/offline/defrag.ts"], { skips: packageSkips }],
  ["part", "documented", 40, `${vitest("server", "embed/host-process")} && ${vitest("tests-compat", "glibc")}`, ["docs/{embedding,install}.md"], { needs: ["linux"] }],
  ["part", "kubernetes-tracing", 90, script("programs", "kubernetes-tracing"), ["docs/tracing.md"], { needs: ["kubernetes", "openssl"] }],
  ["default", "crash", 150, `ROUNDS=\${ROUNDS:-50} ${script("crash", "crash")}`, ["@tests-crash"]],
  ["default", "chaos", 180, `CHAOS_ROUNDS=\${CHAOS_ROUNDS:-20} ${script("chaos", "chaos")}`, chaos],
  ["default", "clients", 170, script("compat", "clients"), compat, clients],
  ["default", "upgrade", 160, `${script("chaos", "upgrade")} && for part in snapshots witness replica settings; do ${node("upgrade/run-$part.ts")} || exit; done`,
    [...chaos, "@replica", "tests/system/{upgrade,witness}/**"], { ...released, needs: ["history", "etcd"] }],
  ["slow", "secure-clients", 550, `${script("compat", "secure-clients")} && ${script("compat", "sessions")}`, compat, allClients],
  ["slow", "migration", 410, script("chaos", "migration"), chaos, { needs: ["etcd", "openssl"] }],
  ["slow", "rollback", 180, `${script("chaos", "upgrade")} --rollback`, chaos, released],
  ["slow", "console", 315, script("console", "browser"), ["@server", "tests/console/**"], { needs: ["chromium", "etcd", "openssl"] }],
  ["slow", "witness-procedures", 300, node("witness/procedures.ts"), [...system, "apps/ctl/src/commands/witness*"]],
  // The programs mostly wait, so they run side by side while the container's image is built.
  ["slow", "programs", 360, `export QUORATE_DIST=dist; ${node("container.mjs")} & ${script("programs", '--no-bail "/^(kubernetes|coredns|patroni)$/"')}; status=$?; wait $! && exit $status`,
    [...programs, ...system], deployed("etcd", "kubernetes", "coredns", "postgres", "python", "podman", "cgroups")],
  ["slow", "chart", 230, node("chart.ts"), [...system, "docs/kubernetes.md", "{scripts/guides,contrib/prometheus}/**", "scripts/release/version-copies.ts"], deployed("helm", "kubernetes")],
  ["slow", "kubeadm", 390, node("kubeadm.ts"), [drivers, "docs/kubeadm.md", inServer("{config,lifecycle/start}")], { lock: "etcd", needs: ["ip", "namespaces", "go", "kubernetes", "kubeadm"] }],
  ["slow", "kube-bench", 160, node("systemd.ts --kube-bench"), [sandbox, "tests/system/systemd/**", "docs/deploy.md"], deployed("systemd", "cgroup-v1", "go")],
  ["slow", "guides", 230, "node scripts/guides/main.ts", ["@server", "{scripts/guides,contrib}/**"],
    { needs: ["ip", "user-namespaces", "etcd", "old-etcd", "curl", "jq", "openssl", "promtool", "go", "kubernetes", "kubeadm", "minio", "coredns", "python"], skips: { always: /((tracing|tutorial)\.md:\d|(libraries|embedding)\.md)/ } }],
  ["slow", "backup-chaos", 120, script("chaos", "backup"), chaos, { needs: ["weed"] }],
  ["slow", "proxied", 90, `node scripts/ci/with-member.mjs --binary=${proxied} ${realMember} && QUORATE_BINARY="$PWD/${proxied}" ${script("compat", "clients etcdctl etcd3")} && ${script("compat", "proxied")}`,
    [...client, ...compat, proxied], clients],
  ["slow", "probes", 300, node("probes/main.ts"), ["tests/system/probes/**", "tests/harness/src/**", "apps/server/src/lifecycle/compose.ts", "packages/api/src/grpc/health-service.ts", inServer("{serving/http,serving/connections,lifecycle/process}")],
    { lock: "etcd", needs: ["go", "strace", "ptrace", "namespaces", "utilities"] }],
  ["slow", "go-load", 70, script("compat", "load"), compat, { needs: ["go"] }],
  ["slow", "hosts-files", 45, node("hosts-files.mjs"), system, { needs: ["ip", "user-namespaces", "ipv6"] }],
  ["default", "binary", 75, node("binary.ts --built"), system, { ...deployed(), skips: { x64: /needs x64/ } }],
  ["default", "documented-programs", 75, "node scripts/packs/checks/main.ts programs", ["@server", "@replica", "@client", "@testkit", "{scripts/packs,examples,tests/released/testdata}/**"]],
  ["default", "etcdctl", 65, script("compat", "etcdctl"), compat, { needs: ["etcd"] }],
  ["default", "stored-states", 50, `${vitest("tests-compat", "stored-states")} && ${vitest("replica", "stored-data")}`, [...compat, "@replica"]],
  ["default", "interop", 40, script("interop", "interop"), ["@tests-interop", "tests/interop/**"], { needs: ["go"] }],
  ["default", "certificates", 40, script("certificates", "compare"), ["@tests-certificates", "tests/certificates/go/**"], { needs: ["go"] }],
  ["default", "client", 30, `node scripts/ci/with-member.mjs ${realMember}`, client],
  ["default", "s3", 45, vitest("backup", "test/store/s3-server.test.ts"), ["@backup"], { needs: ["weed", "minio"] }],
  ["slow", "noisy-traces", 150, vitest("tests-chaos", "test/noisy-traces.test.ts"), chaos, alone],
  ["slow", "store-outages", 120, `unshare -m ${vitest("backup", "test/store/outages.test.ts")}`, ["@backup"], { needs: ["weed", "minio", "fuse"] }],
  ["default", "kubernetes-swap", 30, script("programs", "kubernetes-swap"), programs, { needs: ["kubernetes", "etcd", "openssl"] }],
  ["default", "systemd", 10, node("systemd.ts"), [...system, "docs/deploy.md"], deployed("systemd", "cgroup-v1")],
  ["default", "differential", 255, "pnpm differential", ["@tests-differential"], { ...alone, needs: ["go", "history"] }],
  ["slow", "transcripts", 160, `${script("differential", "transcripts")} && ${script("differential", "configurations")}`, ["@tests-differential", "tests/compat/differences.md"], { ...alone, needs: ["go", "openssl"] }],
  ["slow", "alerts", 480, `unshare -rm ${node("alerts/main.ts")}`, ["contrib/prometheus/**", "tests/system/alerts/**", inServer("metrics")], { ...alone, needs: ["promtool", "user-namespaces"] }],
  ["slow", "memory-limit", 300, ["", " 256 1024", " 1024 128"].map((limits) => node(`memory-limit.ts${limits}`)).join(" && "), system, limited],
  ["slow", "smallest-limit", 25, node("smallest-limit.ts"), [...system, "apps/ctl/src/process/available-memory.ts"], limited],
  ["slow", "archive-memory", 45, "node bench/archive/check-memory.ts", ["@backup", "bench/archive/**", inPackage("features", "backup"), "apps/ctl/src/{offline/backup/**,process/archive-runtime.ts}"], limited],
  ["slow", "huge-pages", 30, node("smallest-limit.ts --huge-pages"), ["tests/system/{huge-pages,smallest-limit}.ts", inServer("lifecycle/process")], { ...alone, needs: ["cgroups", "namespaces", "huge-pages"] }],
  ["slow", "certificate-renewals", 50, node("certificate-renewals.ts"), ["tests/system/certificate-renewals.ts", inServer("{certificates,serving/listen}")], { needs: ["faketime", "openssl"] }],
  ["slow", "arm64", 240, node("arm64/main.ts"), ["tests/system/arm64/**", "scripts/release/binary/**", "packages/common/src/system/**"], { ...alone, needs: ["qemu-arm64", "openssl"] }],
  ["slow", "cpu-limit", 180, node("cpu-limit.ts"), system, limited],
  ["slow", "reconnecting-clients", 40, node("reconnecting-clients.ts"), [...system, "packages/transport/src/listener/**"], { ...alone, needs: ["cgroups", "openssl"] }],
  ["slow", "crash-loop", 130, node("crash-loop.ts"), system, { ...alone, needs: ["cgroups", "history"] }],
  ["slow", "large-data", 220, node("large-data/main.ts"), system, limited],
  ["slow", "holding", 200, node("holding.ts"), system, limited],
  ["slow", "leaks", 420, "node bench/leaks/main.ts --quick", ["@server", "bench/leaks/**"], { ...alone, needs: ["linux", "openssl"] }],
  ["slow", "gray-histories", 480, node("gray-histories/main.ts"), [...system, "bench/gray-failures/go/**"], { ...alone, needs: ["go", "ip", "namespaces", "tun", "etcd", "history"] }],
  ["slow", "witness-histories", 520, node("witness/histories.ts"), [...system, "bench/gray-failures/go/**"], { ...alone, needs: ["go", "ip", "namespaces", "tun", "mkfs", "loop-mounts", "weed"] }],
  ["slow", "two-hosts", 180, script("programs", "two-hosts"), [drivers], { ...alone, needs: ["kubernetes", "postgres", "python", "openssl"] }],
  ["slow", "kubernetes-storage", 710, node("kubernetes-storage.ts"), [drivers, inPackages("mvcc")], { ...alone, needs: ["go"] }],
  ["slow", "etcd-common", 1200, node("etcd-suites/main.ts common"), etcdSuites, etcdSuite],
  ["slow", "etcd-e2e", 1500, node("etcd-suites/main.ts e2e"), etcdSuites, etcdSuite],
  ["slow", "etcd-robustness", 360, node("etcd-suites/main.ts robustness"), etcdSuites, { ...alone, needs: ["go", "ip", "user-namespaces", "history"] }],
  ["slow", "partitions", 600, script("programs", "partitions"), [drivers, "tests/compat/{go,java,python,rust}/**", inPackage("core", "availability"), inPackage("api", "grpc/failover")],
    { ...alone, needs: [...toolchains, "kubernetes", "postgres", "ip", "namespaces", "iptables", "connection-marks"] }],
  ["slow", "benchmarks", 600, "node bench/test/short-runs.ts", ["bench/{*,!(report|test)/**/*}.{ts,mjs,go}", "bench/test/short-runs.ts"],
    { ...alone, needs: ["weed", "go", "etcd", "kubernetes", "openssl", "ip", "namespaces", "tun", "cgroups"] }],
  ["slow", "managers", 420, node("managers.ts"), [sandbox, "tests/system/{managers.ts,managers/**,kubelet/**,podman.ts}", "scripts/release/container.sh"],
    { ...alone, ...deployed("kubernetes", "kubeadm", "containerd", "podman", "coredns", "etcd", "cgroup-v1"), skips: { "new-etcd": /needs etcd 3\.6/ } }],
  ["release", "kubernetes-newest", 1200, node("kubernetes-newest.ts"), ["tests/system/kubernetes-newest.ts", "scripts/ci/build-kubernetes.ts"],
    { ...alone, needs: ["go", "etcd", "kubernetes", "kubeadm", "openssl", "curl", "ip", "namespaces", "iptables", "connection-marks"] }],
  ["release", "kubelet", 400, node("kubelet.ts"), [sandbox, "tests/system/{kubelet/**,podman.ts}", "scripts/{guides/{extract.ts,chart-prerequisites.sh},release/container.sh}", "docs/{kubeadm,kubernetes}.md"],
    { ...alone, ...deployed("kubernetes", "kubeadm", "containerd", "podman", "helm", "coredns", "cgroup-v1"), skips: { "new-etcd": /needs etcd 3\.6/ } }],
  ["release", "etcd-releases", 2080, node("etcd-releases.ts"), ["tests/chaos/src/migration/**", "docs/migration.md"], { ...alone, needs: ["go", "etcd", "ip", "openssl"] }],
];

export const suites: readonly Suite[] = rows.map(([tier, name, seconds, command, inputs, options]) => {
  return { tier, name, seconds, command, inputs, ...options };
});

/** Every check. `long-tests` includes `recorded`. */
export const everything = suites.filter(({ tier, name }) => tier !== "part" && name !== "recorded");
