import { equal, ok } from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { programPaths, SecureCluster } from "@quorate/tests-compat";
import { makeIdentity, runSoak, type SoakStep, until } from "@quorate/tests-harness";
import { given } from "./api-client.js";
import { ApiServer } from "./api-server.js";
import { SoakLoad } from "./soak-load.js";

type Setup = Readonly<{ cluster: SecureCluster; server: ApiServer; load: SoakLoad; directory: string; writes: number }>;
type Step = readonly [name: string, run: (setup: Setup) => Promise<void>];
type Hash = Readonly<{ HashKV: Readonly<{ hash: number; compact_revision: number }> }>;

const steps: readonly Step[] = [
  ["restarts", ({ cluster, load, writes }) => load.during(writes, () => restartEach(cluster))],
  ["a scrub", ({ cluster, load, writes }) => load.during(writes, () => ctl(cluster, "scrub"))],
  ["a compaction", ({ cluster, load, writes }) => load.during(writes, () => compact(cluster))],
  ["a defragmentation", ({ cluster, load, writes }) => load.during(writes, () => ctl(cluster, "defrag"))],
  ["a restored snapshot", restoreSnapshot],
];

/**
 * Runs an API server on three members under a load of large objects, through each maintenance step. After each, all
 * objects are as written, the hashes are equal, and no member has had an incident. Rounds repeat for `minutes`.
 */
export async function checkSoak(options: { minutes: number; seed: number }): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-soak-"));
  using _directory = { [Symbol.dispose]: () => rmSync(directory, { recursive: true, force: true }) };
  await using cluster = await SecureCluster.launch({ users: [] });
  const store = { urls: cluster.members.map(({ clientUrl }) => clientUrl), certificates: cluster.certificates };
  // Without a watch cache, every read reaches the store. Events keep their leases, which outlast the run.
  const flags = ["--watch-cache=false", "--event-ttl=100h"];
  await using server = await ApiServer.launch(makeIdentity(directory, cluster.certificates), store, flags);
  const load = await SoakLoad.prepare(server.client, options.seed);
  const setup = { cluster, server, load, directory, writes: options.minutes === 0 ? 60 : 600 };
  await load.during(setup.writes);
  const verify = async (): Promise<void> => {
    await load.verify();
    await compareHashes(cluster);
    for (const member of cluster.members) member.checkIncidents();
  };
  const named = steps.map(([name, run]): SoakStep => [`large objects stay intact through ${name}`, () => run(setup)]);
  await runSoak(named, { minutes: options.minutes, verify });
  const { writes, bytes, failures } = load.counts;
  console.log(`seed ${options.seed}: ${writes} writes of ${Math.round(bytes / 1e6)} MB; ${failures} were interrupted`);
}

/** Kills each member in turn, and then stops all of them, so that reads come from the files. */
async function restartEach(cluster: SecureCluster): Promise<void> {
  for (const member of cluster.members) {
    await member.stop("SIGKILL");
    await cluster.restart(member);
  }
  await Promise.all(cluster.members.map((member) => member.stop()));
  await Promise.all(cluster.members.map((member) => cluster.restart(member)));
}

async function compact(cluster: SecureCluster): Promise<void> {
  await ctl(cluster, "compaction", "--physical", await revisionOf(cluster));
}

/** The procedure of Kubernetes' manual. What was written after the snapshot is gone. */
async function restoreSnapshot({ cluster, server, load, directory, writes }: Setup): Promise<void> {
  const file = join(directory, "snapshot.db");
  await ctl(cluster, `--endpoints=${cluster.members[0]?.clientUrl}`, "snapshot", "save", file);
  const saved = new Map(load.expected);
  await load.during(20);
  await server.kill();
  await Promise.all(cluster.members.map((member) => member.stop()));
  const peers = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
  for (const { name, peerUrl, directory } of cluster.members) {
    const data = join(directory, "data");
    rmSync(data, { recursive: true });
    await run("etcdutl", [
      ...["snapshot", "restore", file, `--data-dir=${data}`, `--name=${name}`, `--initial-cluster=${peers}`],
      ...[`--initial-advertise-peer-urls=${peerUrl}`, "--bump-revision=1000000000", "--mark-compacted"],
    ]);
  }
  await Promise.all(cluster.members.map((member) => cluster.restart(member)));
  await server.start();
  load.expected = saved;
  await load.verify();
  await load.during(writes);
}

async function compareHashes(cluster: SecureCluster): Promise<void> {
  // A member can be behind, or in the middle of a compaction that the API server has requested.
  const hashes = await until("hashes of the same revisions", async () => {
    const text = await ctl(cluster, "endpoint", "hashkv", `--rev=${await revisionOf(cluster)}`, "-w", "json");
    const all = (JSON.parse(text) as Hash[]).map(({ HashKV }) => HashKV);
    return new Set(all.map((one) => one.compact_revision)).size === 1 && all;
  });
  equal(hashes.length, cluster.members.length);
  ok(new Set(hashes.map(({ hash }) => hash)).size === 1, `the hashes differ: ${JSON.stringify(hashes)}`);
}

async function revisionOf(cluster: SecureCluster): Promise<string> {
  const response = JSON.parse(await ctl(cluster, "get", "none", "-w", "json")) as { header: { revision: number } };
  return String(response.header.revision);
}

/** Runs `quoratectl` against all members, unless the arguments name an endpoint. */
function ctl({ members, certificates }: SecureCluster, ...words: string[]): Promise<string> {
  const endpoints = `--endpoints=${members.map(({ clientUrl }) => clientUrl).join(",")}`;
  return run("etcdctl", [
    ...(words[0]?.startsWith("--endpoints") ? [] : [endpoints]),
    ...[`--cacert=${certificates.ca}`, `--cert=${certificates.cert}`, `--key=${certificates.key}`],
    ...["--dial-timeout=60s", "--command-timeout=120s", ...words],
  ]);
}

async function run(name: "etcdctl" | "etcdutl", words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(given(programPaths().get(name), name), words, { timeout: 180_000 })).stdout;
}
