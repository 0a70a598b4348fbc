// Every benchmark, declared once. `pnpm bench NAME` runs a row, and the suite `benchmarks` runs the short form of each.
import { join } from "node:path";
import type { Need } from "../scripts/suites/needs.ts";

export type Benchmark = Readonly<{
  name: string;
  /** Its program, below bench/. The comment at the top of that file is the text of `--help`. */
  file: string;
  measures: string;
  /** The arguments of `--short`. Such a run shows that the program works; its figures mean little. */
  short: readonly string[];
  /** What the short run needs from the machine. */
  needs: readonly Need[];
}>;

/** Where a benchmark needs another build, its short run compares this build with itself. */
const build = join(import.meta.dirname, "../bin/quorate");
const etcd = process.env.PEER_ETCD ?? "etcd";
const network: Need[] = ["go", "ip", "namespaces", "tun"];
const plane: Need[] = ["kubernetes", "openssl"];

// biome-ignore format: one row for each benchmark
const rows: readonly (readonly [name: string, file: string, measures: string, short: string, needs?: Need[]])[] = [
  ["requests", "requests/main.mjs", "throughput, latency, CPU time and memory beside a peer (the default)", "--no-peer --quick --rows get-hot"],
  ["latency", "latency/main.ts", "one client's latency at three distances", "--peer ETCD --seconds 1", [...network, "etcd"]],
  ["interfaces", "interfaces/main.ts", "the JSON gateway, proxies, locks, tokens and commands beside a peer", "--peer BUILD --keys 1000 --seconds 0.05 --turns 1 --rows watch-history,json,websocket,tls-get,proxy-watch,election,auth-get,ctl,snapshot-restore,scaling-du", ["go"]],
  ["keys", "features/keys.ts", "`ls`, `dump` and `load` on few and many keys, and `load` beside `make-mirror`", "--keys 3000 --mirrored 1000 --no-goals", []],
  ["neighbors", "neighbors/main.ts", "a well-behaved client beside a noisy one", "--scenarios puts --seconds 1 --keys 1000", ["go"]],
  ["pods", "pods/main.ts", "gigabytes of Kubernetes pods, and maintenance on them", "--pods 10000 --pod-bytes 500 --phases list", ["go"]],
  ["control-plane", "control-plane/main.ts", "the store's cost under a Kubernetes control plane", "--nodes 1 --seconds 2", plane],
  ["kubernetes-capacity", "kubernetes-capacity/main.ts", "the cost of a write under a model of thousands of nodes", "--nodes 100 --seconds 2 --runs 1 --floor --allocations", ["go", "openssl", "ip"]],

  ["gray-failures", "gray-failures/main.ts", "downtime while one member or link is faulty", "--scenarios quiet --warm-up 2s --fault 6s", network],
  ["diagnosis", "diagnosis/main.ts", "how often findings and traces name the causes of random faults", "--seeds 3 --fault 3", [...network, "openssl", "cgroups"]],
  ["failover", "recovery/failover.ts", "time without writes after the leader is killed", "--rounds 1 --members 3"],
  ["restore", "restore/main.ts", "the time from a snapshot to the first read, beside a peer", "--peer BUILD --inputs small,kubernetes --scale 0.005 --turns 1"],
  ["archive", "archive/main.ts", "restore, verification and retention of three days of backups", "--hours 0.05 --extents whole --limit 0 --seconds 3"],

  ["connections", "connections/main.ts", "TLS connections under memory and CPU limits", "--most 50 --rounds 1", ["go", "openssl", "cgroups"]],
  ["connection-churn", "connections/churn.ts", "whether memory levels off over short connections", "--connections 100 --warm-up-minutes 0", ["go", "openssl"]],
  ["leaks", "leaks/main.ts", "what repeated operations leave behind, projected to a year", "--quick --only planted", ["openssl"]],

  ["release", "builds/release.ts", "CPU time per request against another build", "--peer BUILD --rows put-8 --copies 1"],
  ["footprint", "builds/footprint.ts", "CPU time, memory, disk use and start time against another build", "--peer BUILD --seconds 1"],
  ["soak", "soak/main.ts", "upgrades, rollbacks and faults under a control plane", "--previous BUILD --minutes 3 --nodes 2", [...plane, "ip", "namespaces", "cgroups"]],

  ["witness", "features/witness.ts", "the cost of a witness while both members are well", "--rounds 1 --seconds 0.1 --idle-seconds 1 --no-goals", ["weed"]],
  ["operator-commands", "features/operator-commands.ts", "the time of the commands that deploy and restore a cluster", "--keys 100 --members 3 --certificates 1"],
  ["quotas", "features/quotas.ts", "the cost of 1,000 quotas, and of the first quota in a large store", "--rounds 1 --seconds 0.1 --store-mb 5 --no-goals"],
  ["hostile-tenant", "control-plane/hostile-tenant.ts", "a Kubernetes control plane beside a tenant that floods its quota", "--nodes 1 --seconds 3 --in-flight 4", plane],
  ["audit-log", "features/audit-log.ts", "CPU time per request with a complete and a narrowed audit log", "--requests 500 --rounds 1"],
  ["front-threads", "features/front-threads.mjs", "the main thread's work with and without front threads", "--rounds 1 --seconds 0.1"],
  ["client-library", "features/client-library.ts", "`@quorate/client` beside the npm package `etcd3`", "--keys 1000 --rounds 1 --seconds 0.05 --no-goals"],
  ["undo", "features/undo.ts", "`log`, `diff` and `restore` of a namespace from a small and a large archive", "--objects 200"],
  ["profile", "cpu-profile/main.mjs", "CPU and allocation profiles of the main thread", "--ops put --seconds 0.5"],
];

const programs: Readonly<Record<string, string>> = { BUILD: build, ETCD: etcd };

export const benchmarks: readonly Benchmark[] = rows.map(([name, file, measures, short, needs = []]) => {
  return { name, file, measures, needs, short: short.split(" ").map((word) => programs[word] ?? word) };
});
