// What one Quorate member costs the clients of three etcd members, against what one more etcd member costs them:
// `pnpm bench beside-etcd [--peer PATH] [--size 2GB] [--minutes 10] [--cache 768MB] [--phases a,b] [--json FILE]`.
// The phases are etcd-learner, quorate-learner, etcd-voter and quorate-voter. Each has three compactions.
// `--cache` limits the memory of each etcd member, so that most of its database is not in the page cache. It needs root;
// `--cache ""` sets no limit.
import { execFile, spawnSync } from "node:child_process";
import { chmodSync, rmSync, statSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { ControlGroup } from "@quorate/tests-harness";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { quorateBinary, Server } from "../server.mjs";
import { databaseOf, leaderLast, type Member, parseSize, post, serving, stepMsMax } from "./etcd-members.ts";
import { fillEtcdFiles } from "./fill-etcd.ts";
import { SteadyLoad } from "./steady-load.ts";

const { values } = parseArgs({
  options: {
    peer: { type: "string", default: "etcd" },
    size: { type: "string", default: "2GB" },
    minutes: { type: "string", default: "10" },
    cache: { type: "string", default: "768MB" },
    phases: { type: "string", default: "etcd-learner,quorate-learner,etcd-voter,quorate-voter" },
    json: { type: "string" },
  },
});
const [bytes, phaseMs] = [parseSize(values.size), Number(values.minutes) * 60_000];
if (!(phaseMs > 0)) throw new Error("--minutes must be a positive number");
const migrating = { ETCD_MIGRATE_FROM_ETCD: "true" };

const server = new Server("beside-etcd", values.peer, { members: 4 });
const all = (await server.prepare()) as Member[];
const [voters, learner] = [all.slice(0, 3), all[3] as Member];
const clusterOf = (members: readonly Member[]): string => members.map(({ name, peer }) => `${name}=${peer}`).join(",");
const groups: ControlGroup[] = [];
let compacted = 0;

/** How often these etcd members have scanned their stores for a hash. */
async function scansOf(members: readonly Member[]): Promise<number> {
  let scans = 0;
  for (const { client } of members) {
    const page = await (await fetch(`${client}/metrics`)).text();
    scans += Number(/^etcd_mvcc_hash_rev_duration_seconds_count (\S+)$/m.exec(page)?.[1] ?? Number.NaN);
  }
  return scans;
}

async function until(what: string, member: Member, attempt: () => Promise<unknown>): Promise<void> {
  for (const untilMs = performance.now() + stepMsMax; !(await attempt().catch(() => false)); await sleep(500)) {
    if (member.hasEnded || performance.now() > untilMs) throw new Error(`${what} has failed: ${member.lastError()}`);
  }
}

async function revisionAt(member: Member): Promise<number> {
  const { header } = await post(member, "kv/range", { key: btoa("any"), serializable: true });
  return Number((header as { revision: string }).revision);
}

/**
 * The compactions make Quorate compare hashes. They cover only the oldest revisions, because etcd would otherwise read its
 * whole store for each, and that would hide any other delay.
 * @returns the revision that Quorate has compared.
 */
async function steadyPeriod(through: Member, quorate: Member | undefined): Promise<number | undefined> {
  for (let turn = 0; turn < 3; turn++) {
    await sleep(phaseMs / 6);
    compacted += 10;
    await post(through, "kv/compaction", { revision: compacted });
    await sleep(phaseMs / 6);
  }
  if (quorate === undefined) return undefined;
  const words = [`--endpoints=${quorate.client},${through.client}`, "migration", "status", "-w", "json"];
  const { stdout } = await promisify(execFile)(join(dirname(quorateBinary), "quoratectl"), words);
  return Number(JSON.parse(stdout).hash_revision);
}

/** A learner has a host of its own, so here it gets only the CPU time that the other members leave. */
function withLowPriority(binary: string): string {
  const path = join(learner.directory, "launcher");
  writeFileSync(path, `#!/bin/sh\nexec nice -n 19 '${binary}' "$@"\n`);
  chmodSync(path, 0o755);
  return path;
}

async function withLearner(isQuorate: boolean) {
  const through = voters[0] as Member;
  const [load, scans, beganMs] = [new SteadyLoad(voters), await scansOf(voters), performance.now()];
  try {
    let ID = "";
    await until("adding the learner", through, async () => {
      const { member } = await post(through, "cluster/member/add", { peerURLs: [learner.peer], isLearner: true });
      ID = (member as { ID: string }).ID;
      return true;
    });
    for (const voter of voters) await serving(voter);
    learner.binary = withLowPriority(isQuorate ? quorateBinary : values.peer);
    learner.spawn(clusterOf(all), { ETCD_INITIAL_CLUSTER_STATE: "existing", ...(isQuorate ? migrating : {}) });
    await until("the join", learner, async () => {
      const revision = await revisionAt(through);
      await sleep(200);
      return (await revisionAt(learner)) >= revision;
    });
    const joinSeconds = Math.round((performance.now() - beganMs) / 1000);
    const joining = await load.take();
    const comparedRevision = await steadyPeriod(through, isQuorate ? learner : undefined);
    await learner.stop();
    await until("the removal", through, () => post(through, "cluster/member/remove", { ID }));
    await sleep(phaseMs / 100);
    const steady = await load.take();
    return { joinSeconds, joining, steady, scans: (await scansOf(voters)) - scans, comparedRevision };
  } finally {
    load.stop();
    rmSync(join(learner.directory, "data"), { recursive: true, force: true });
  }
}

/** The clients use the two members that stay etcd. `pnpm bench migration` measures the swap itself. */
async function withVoter(isQuorate: boolean) {
  const [restarted, ...staying] = (await leaderLast(voters)) as [Member, Member, Member];
  const scans = await scansOf(staying);
  await restarted.stop();
  restarted.binary = isQuorate ? quorateBinary : values.peer;
  restarted.spawn(clusterOf(voters), isQuorate ? migrating : {});
  await serving(restarted);
  const load = new SteadyLoad(staying);
  try {
    const comparedRevision = await steadyPeriod(staying[0], isQuorate ? restarted : undefined);
    return { steady: await load.take(), scans: (await scansOf(staying)) - scans, comparedRevision };
  } finally {
    load.stop();
  }
}

async function startFilled(): Promise<void> {
  // The log is short, and the first entries are made to leave it, so that a learner gets the data as a snapshot.
  const settings = { ETCD_SNAPSHOT_COUNT: "1000" };
  for (const voter of voters) voter.spawn(clusterOf(voters), settings);
  for (const voter of voters) await serving(voter);
  let entries = 6400;
  const append = async (): Promise<void> => {
    while (entries-- > 0) await post(voters[0] as Member, "kv/deleterange", { key: btoa("absent") });
  };
  await Promise.all(Array.from({ length: 50 }, append));
  await post(voters[0] as Member, "kv/put", { key: btoa("first") });
  for (const voter of voters) await serving(voter);
  for (const voter of await leaderLast(voters)) await voter.stop();
  fillEtcdFiles(voters.map(databaseOf), { bytes, valueBytes: 4000 });
  for (const voter of voters) {
    if (values.cache === "") break;
    // Drops this file from the page cache, so that its pages count against the member's limit when it reads them.
    spawnSync("dd", [`of=${databaseOf(voter)}`, "oflag=nocache", "conv=notrunc,fdatasync", "count=0"]);
    const group = new ControlGroup({ memoryBytes: totalmem() });
    groups.push(group);
    voter.binary = group.launcher(values.peer, join(voter.directory, "launcher"));
  }
  for (const voter of voters) voter.spawn(clusterOf(voters), settings);
  for (const voter of voters) await serving(voter);
  // Only now, because etcd reads its whole store when it starts.
  for (const group of groups) group.resize({ memoryBytes: parseSize(values.cache) });
}

const phases: Readonly<Record<string, () => Promise<object>>> = {
  "etcd-learner": () => withLearner(false),
  "quorate-learner": () => withLearner(true),
  "etcd-voter": () => withVoter(false),
  "quorate-voter": () => withVoter(true),
};

async function cleanUp(): Promise<void> {
  await server.destroy();
  for (const group of groups) group.remove();
}

for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    void cleanUp().finally(() => process.exit(130));
  });
}
try {
  const names = values.phases.split(",");
  if (!names.every((name) => name in phases)) throw new Error(`the phases are ${Object.keys(phases).join(", ")}`);
  await startFilled();
  const [peer, etcdMb] = [versionOf(values.peer), Math.round(statSync(databaseOf(voters[0] as Member)).size / 1e6)];
  console.log(`${peer}, ${etcdMb} MB`);
  const results = [];
  for (const phase of names) {
    results.push({ phase, ...(await phases[phase]?.()) });
    console.log(JSON.stringify(results.at(-1)));
  }
  const conditions = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion, peer };
  const result = { ...conditions, etcdMb, minutes: Number(values.minutes), cache: values.cache, results };
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(result, undefined, 2)}\n`);
} finally {
  await cleanUp();
}
