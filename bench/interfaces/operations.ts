// The timed operations that take more than one command. Each returns its seconds, without those of its preparation.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { findFreePort, metricTotal, ProgramProcess, until } from "@quorate/tests-harness";
import { type Member, post, stepMsMax } from "./member.ts";
import { type Side, secondsOf } from "./side.ts";

const migrating = { ETCD_MIGRATE_FROM_ETCD: "true" };
const polling = { everyMs: 20, withinMs: stepMsMax, failsOnError: true };
const dataOf = (member: Member): string => join(member.directory, "data");

/** Gives the work a path that does not exist yet, and removes what it has put there. */
export async function withScratch(side: Side, work: (path: string) => Promise<number>): Promise<number> {
  const directory = mkdtempSync(join(side.directory, "scratch-"));
  try {
    return await work(join(directory, "output"));
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Times a `get` of all keys. Its output is discarded then, so a first run checks that it has `marker` once for each key. */
export function getAll(marker: string, ...flags: string[]): (side: Side) => Promise<number> {
  const words = ["get", "--prefix", "/data/", ...flags];
  const checked = new Set<Side>();
  return async (side) => {
    const store = await side.store();
    if (!checked.has(side)) {
      const output = await side.ctlOutput(store, ...words);
      let keys = 0;
      for (let at = output.indexOf(marker); at >= 0; at = output.indexOf(marker, at + 1)) keys++;
      if (keys !== store.keys) throw new Error(`${words.join(" ")} has printed ${keys} of ${store.keys} keys`);
      checked.add(side);
    }
    return side.ctl(store, ...words);
  };
}

/** Mirrors one of the hundred groups of keys into an empty member. */
export async function mirror(side: Side): Promise<number> {
  const [source, { member, endpoint }] = [await side.store(), await side.store(0)];
  const group = { key: btoa("/data/group-007/"), range_end: btoa("/data/group-0070") };
  const { count } = await post(source.member, "kv/range", { ...group, count_only: true });
  await post(member, "kv/deleterange", group);
  const words = ["make-mirror", `--endpoints=${source.endpoint}`, "--prefix=/data/group-007/", endpoint];
  const command = new ProgramProcess({ program: side.tool("etcdctl"), words, directory: side.directory });
  const isComplete = async () => {
    if (!command.isRunning) throw new Error(`make-mirror has ended: ${command.log}`);
    return (await post(member, "kv/range", { ...group, count_only: true })).count === count;
  };
  try {
    return await secondsOf(() => {
      command.start();
      return until("the mirror", isComplete, polling);
    });
  } finally {
    await command.stop("SIGKILL");
  }
}

/** For a command that changes its input. etcd's `hashkv` is one: it writes to a snapshot, which then fails its hash check. */
export function withCopy(side: Side, source: string, work: (copy: string) => Promise<number>): Promise<number> {
  return withScratch(side, (copy) => {
    cpSync(source, copy, { recursive: true });
    return work(copy);
  });
}

/** From the start of a member on etcd's data directory until its first linearizable read. */
export async function convertInPlace(side: Side, etcdDirectory: string): Promise<number> {
  const { server, member } = await side.prepareMember({ environment: migrating });
  cpSync(etcdDirectory, dataOf(member), { recursive: true });
  const seconds = await server.start();
  await server.destroy();
  return seconds;
}

/** From the start of a learner until it has the data of a one-member etcd cluster. */
export async function joinEtcd(side: Side, etcd: Side): Promise<number> {
  const [host, learner] = [await etcd.prepareMember(), await side.prepareMember()];
  const { name, peer } = host.member;
  // A restored member has no log of its data, so it sends a snapshot.
  const identity = [`--name=${name}`, `--initial-cluster=${name}=${peer}`, `--initial-advertise-peer-urls=${peer}`];
  await etcd.utl("snapshot", "restore", await etcd.snapshot(), `--data-dir=${dataOf(host.member)}`, ...identity);
  await host.server.start();
  await post(host.member, "cluster/member/add", { peerURLs: [learner.member.peer], isLearner: true });
  learner.member.name = "learner";
  // Reads cannot show its progress: an etcd learner often loses its first proposal, and then serves only 7 s later.
  const metrics = `http://127.0.0.1:${await findFreePort()}`;
  const joining = { ETCD_INITIAL_CLUSTER_STATE: "existing", ETCD_LISTEN_METRICS_URLS: metrics };
  const environment = { ...joining, ...(side === etcd ? {} : migrating) };
  const revisionAt = (url: string) => metricTotal([url], "etcd_debugging_mvcc_current_revision");
  const revision = await revisionAt(host.endpoint);
  const hasData = async () => {
    if (learner.member.hasEnded) throw new Error(`the learner has ended: ${learner.member.lastError()}`);
    return (await revisionAt(metrics).catch(() => 0)) >= revision;
  };
  const seconds = await secondsOf(() => {
    learner.member.spawn(`${name}=${peer},learner=${learner.member.peer}`, environment);
    return until("the learner's data", hasData, { ...polling, everyMs: 100 });
  });
  await Promise.all([learner.server.destroy(), host.server.destroy()]);
  return seconds;
}
