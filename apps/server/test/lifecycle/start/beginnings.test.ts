// The identity of real members, by how their cluster came to be. Each member keeps the flags that it first had.
import { join } from "node:path";
import { until } from "@quorate/tests-harness";
import { openWal } from "@quorate/wal";
import { readMetadata, RealDisk } from "@quorate/wal/internal";
import { describe, expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { follow } from "./advice/follow.js";
import {
  etcdBinary,
  expectHealthy,
  type Host,
  type Hosts,
  hasEtcd,
  launchHosts,
  prepareHosts,
  restoreAll,
  startAll,
  stopAll,
} from "./site.js";

const quick = "--strict-reconfig-check=false";
const clusterOf = (hosts: readonly Host[]) =>
  `--initial-cluster=${hosts.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`;

async function launchFirst(binary?: string): Promise<Hosts> {
  const hosts = await prepareHosts(3);
  for (const host of hosts) host.binary = binary;
  hosts[0].firstFlags = [quick, clusterOf([hosts[0]])];
  await startAll([hosts[0]]);
  await hosts[0].put("red");
  return hosts;
}

/** As kubeadm does. */
async function grow(hosts: Hosts, size = 3, beforeStart = async () => {}): Promise<Hosts> {
  for (const [at, host] of hosts.slice(1, size).entries()) {
    host.remove();
    await hosts[0].ctl("member", "add", host.name, `--peer-urls=${host.peerUrl}`);
    host.firstFlags = [quick, clusterOf(hosts.slice(0, at + 2)), "--initial-cluster-state=existing"];
    await beforeStart();
    await startAll([host]);
  }
  return hosts;
}

const grown = async (binary?: string) => grow(await launchFirst(binary));

async function swap(host: Host): Promise<void> {
  host.binary = undefined;
  host.firstFlags?.push("--migrate-from-etcd");
  await startAll([host]);
}

const beginnings: Record<string, () => Promise<Hosts>> = {
  grown,
  async joined() {
    const hosts = await launchFirst();
    for (const host of hosts.slice(1)) host.firstFlags = [quick, host.joinFlag];
    await startAll(hosts.slice(1));
    return hosts;
  },
  async restored() {
    const hosts = await grown();
    await restoreAll(hosts);
    return hosts;
  },
  async forced() {
    const hosts = await grown();
    await stopAll(hosts);
    await startAll([hosts[0]], "--force-new-cluster");
    return grow(hosts);
  },
  async "grown, with the first member replaced"() {
    const hosts = await grown();
    await hosts[0].stop();
    hosts[0].remove();
    await startAll([hosts[0]], hosts[0].joinFlag);
    return hosts;
  },
  async "migrating from etcd"() {
    const hosts = await grown(etcdBinary);
    await swap(hosts[0]);
    return hosts;
  },
  async "migrated from etcd"() {
    const hosts = await grown(etcdBinary);
    for (const host of hosts) await swap(host);
    await hosts[0].ctl("migration", "finish");
    return hosts;
  },
};

describe("an emptied first member", () => {
  it.for(Object.entries(beginnings))(
    "stops and keeps its writes in a cluster that is %s",
    async ([name, begin], { skip }) => {
      skip(name.includes("etcd") && !hasEtcd(), "needs etcd");
      const hosts = await begin();
      const [first, ...others] = hosts;
      await stopAll(hosts);
      const mount = first.copy();
      first.remove();
      await startAll([first]);
      await first.put("of the second store");
      await startAll([first]);
      await startAll(others);
      const { error, advice } = await first.failure();
      expect(error).toMatch(/^recover\/second-store .* has run as a cluster of its own/);
      expect(await first.rejection()).toMatchObject({ error, advice });

      expect(advice).toContain("If the new cluster is intended, start this member once with --force-new-cluster");
      await startAll([first], "--force-new-cluster");
      await expectHealthy([first], "of the second store");
      await first.stop();
      mount();
      await first.start();
      await expectHealthy(hosts);
    },
  );

  it("never opens its client port beside a running majority, if other machines can call it", async () => {
    const hosts = await prepareHosts(3);
    const [first] = hosts;
    // The member does not take this spelling for a loopback address.
    Object.assign(first, { peerUrl: first.peerUrl.replace("127.0.0.1", "[::ffff:7f00:1]") });
    first.firstFlags = [quick, clusterOf([first])];
    await startAll([first]);
    expect(first.process?.log).toContain("waiting for calls from an existing cluster");
    await first.put("red");
    await grow(hosts);
    await first.stop();
    first.remove();
    const { advice } = await first.rejection();
    expect(first.process?.log).not.toContain("serving client traffic");
    (first.all as Host[]).reverse(); // The operator uses the first host of this list.
    await follow(advice, "have a quorum", first);
    await expectHealthy(hosts.toReversed());
  });

  it("serves after one forced start, also if it was stopped before its first write", async () => {
    const hosts = await launchFirst();
    const [first] = hosts;
    await grow(hosts, 2);
    await first.stop();
    first.remove();
    expect((await first.rejection()).error).toContain("recover/second-store");
    // An early call leaves a log that has only the member's IDs.
    const directory = first.path("wal");
    const metadata = readMetadata(directory, new RealDisk()) as Uint8Array;
    for (const name of ["wal", "snap/db", "snap/db-wal", "snap/db-shm"]) first.remove(`member/${name}`);
    await (await openWal({ directory, metadata, lock: false })).wal.close();

    expect((await first.rejection()).advice).toContain("start this member once with --force-new-cluster");
    await startAll([first], "--force-new-cluster");
    await first.put("intended");
    await startAll([first]);
    await first.process?.waitForLog("was never added to it");
    await expectHealthy([first], "intended");
  });

  it("stays stopped if --force-new-cluster was left among its settings", async () => {
    const hosts = await launchFirst();
    const [first, second] = hosts;
    first.firstFlags?.push("--force-new-cluster");
    await startAll([first]);
    await grow(hosts, 2);
    await stopAll(hosts);
    first.remove();
    await startAll([first]);
    await first.put("of the second store");
    await startAll([first]);
    await second.start();
    expect((await first.failure()).error).toContain("recover/second-store");
    expect((await first.rejection()).advice).toContain("once without, and then once with --force-new-cluster");
    await first.rejection("--force-new-cluster=false");
    await startAll([first]);
    await expectHealthy([first], "of the second store");
  });

  it.each(["bootstrapped together", "discovered"])("never serves in a cluster that is %s", async (name) => {
    const hosts = await prepareHosts(3);
    const [first, ...others] = hosts;
    if (name === "discovered") {
      const [registry] = await launchHosts(1);
      await registry.ctl("put", "/_etcd/registry/token/_config/size", "3");
      const flags = ["--initial-cluster=", "--discovery-token=token", `--discovery-endpoints=${registry.clientUrl}`];
      for (const host of hosts) host.firstFlags = flags;
    }
    await startAll(hosts);
    await first.put("red");
    await expectHealthy(hosts);
    await stopAll(hosts);
    first.remove();
    await first.start();
    await startAll(others);
    expect((await first.failure()).error).toMatch(/recover\/log-lost|already been bootstrapped/);
    expect(first.process?.log).not.toContain("ready to serve client requests");
  });
});

describe("members that are left over", () => {
  const untilRefused = ({ process }: Host) => until("a refusal", () => process?.log.includes("was never added to it"));

  it("do not stop a cluster that was forced from a copy that never knew them, even after it has grown", async () => {
    const hosts = await launchFirst();
    const [first, second, third] = hosts;
    await first.stop();
    const rollBack = first.copy();
    await startAll([first]);
    await grow(hosts);
    await first.stop();
    await second.put("left over");
    rollBack();
    expect((await first.rejection()).error).toContain("recover/second-store");
    await startAll([first], "--force-new-cluster");
    await untilRefused(first);
    await second.stop();
    // Without a quorum, the first member would vote for the third and take its data.
    await grow(hosts, 2, async () => {
      await first.start();
      await untilRefused(first);
    });
    await startAll([first]);
    await third.start();
    await untilRefused(first);
    await expectHealthy([first, second]);
  });

  it("do not lead a forced member that crashed before it had stored their removal", async () => {
    const hosts = await launchHosts(3);
    const [first, second, third] = hosts;
    await stopAll(hosts);
    await startAll([first], "--force-new-cluster", "--backend-batch-interval=1m");
    await first.put("forced");
    await first.process?.stop("SIGKILL");
    await startAll([second, third], "--snapshot-count=5", "--snapshot-catchup-entries=1");
    // They get a higher term and a longer log than the first member.
    for (const host of [second, third, second, third, second, third]) {
      await host.ctl("move-leader", await host.idOf(host), `--endpoints=${second.clientUrl},${third.clientUrl}`);
      await host.put("left over");
    }

    await startAll([first]);

    expect(first.process?.log).not.toContain("added remote peer");
    await until("the exit of a leftover", () =>
      [second, third].some(({ process }) => process?.log.includes("permanently removed")),
    );
    await expectHealthy([first], "forced");
  });

  /** Its log cannot rebuild the database, and the third member has a longer one. */
  async function forceAndLoseDatabase(size: number, signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<Hosts> {
    const hosts = await launchHosts(3);
    const [first, , third] = hosts;
    await restoreAll(hosts);
    await first.stop();
    for (let count = 0; count < 50; count++) await third.put("left over");
    await stopAll(hosts);
    await startAll([first], "--force-new-cluster", quick);
    await grow(hosts, size);
    await first.put("forced");
    await first.process?.stop(signal);
    await stopAll(hosts);
    // Only a clean stop records a snapshot after the removals.
    expect(first.process?.log.includes("saved snapshot")).toBe(signal === "SIGTERM");
    for (const name of ["db", "db-wal", "db-shm"]) first.remove(`member/snap/${name}`);
    await third.start();
    return hosts;
  }

  it.each([
    ["in its log", "SIGKILL"],
    ["before its snapshot", "SIGTERM"],
  ] as const)("do not repair a forced member that has their removal %s", async (_, signal) => {
    const [first, second] = await forceAndLoseDatabase(2, signal);

    const member = await first.start();

    await until("an attempt", () => /repaired the database|it may be left over/.test(member.log));
    expect(member.log).not.toContain("repaired the database");
    await second.start();
    await expectHealthy([first, second], "forced");
  });

  it("do not repair a forced member that is still alone", async () => {
    const [first] = await forceAndLoseDatabase(1);

    expect((await first.rejection()).error).toContain("recover/database-behind-log");
  });

  it.each(["keys", "no keys"])("do not stop a member that was restored alone from a snapshot with %s", async (kind) => {
    const [first] = await grown();
    const [empty] = await prepareHosts(1);
    if (kind === "no keys") await startAll([empty]);
    const snapshot = join(scratchDirectory(), "snapshot");
    await (kind === "keys" ? first : empty).ctl("snapshot", "save", snapshot);
    await first.stop();
    await first.restore(snapshot, clusterOf([first]));
    for (const colour of ["restored", "restarted"]) {
      await startAll([first]);
      await untilRefused(first);
      await first.put(colour);
      await expectHealthy([first], colour);
    }
  });

  it("do not tell a restored member that it was removed", async () => {
    const [first, second, third] = await launchHosts(3, undefined, quick);
    const snapshot = join(scratchDirectory(), "snapshot");
    await third.ctl("snapshot", "save", snapshot);
    await first.stop();
    await third.ctl("member", "remove", await third.idOf(first));
    await second.stop();
    for (const host of [first, second]) await host.restore(snapshot);
    await startAll([first, second]);
    await first.process?.waitForLog("ignored by remote peer because its data differs");
    await first.put("restored");
    expect(await second.ctl("get", "colour")).toContain("restored");
  });
});
