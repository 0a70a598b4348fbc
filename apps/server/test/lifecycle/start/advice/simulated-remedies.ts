// The remedies of `diagnose` for disks, networks, CPUs, backups and clients, in simulated time: most findings last a minute.
import type { MemberId, PeerNetwork, PeerStatus } from "@quorate/common";
import type { FindingKind } from "@quorate/core/condition";
import { createFlow } from "@quorate/core/schedule";
import { LoadCounter } from "@quorate/features/usage";
import { DiagnoseResponse, QuotaSetRequest, SettingsChangeRequest } from "@quorate/proto";
import { reliableNetwork } from "@quorate/testkit/internal";
import { DataGenerator, makeUndecodable } from "@quorate/tests-data";
import { isModelWrite } from "@quorate/tests-harness";
import { expect, onTestFinished, vi } from "vitest";
import { watchCpuLimit } from "../../../../src/ports/cpu-limit.js";
import { backedUpCluster, FakeTarget } from "../../../features/backup/backed-up-cluster.js";
import * as support from "../../../features/integrity/support.js";
import { witnessedCluster } from "../../../features/witness/witnessed-cluster.js";
import { ClusterHarness, type ClusterHarnessOptions } from "../../../support/cluster-harness.js";
import { memoryWith } from "../../../support/drawn-limits.js";
import { encodeRequest, pathOf } from "../../../support/method-codec.js";
import { named } from "./follow.js";
import type { Remedies } from "./real-remedies.js";

const { m1, m2, m3 } = support;
const everything = { key: "\0", rangeEnd: "\0" };

/** A cluster and its operator, who asks m1. */
class Site {
  readonly harness: ClusterHarness;
  readonly cluster: ClusterHarness["cluster"];
  /** Lets time pass between two diagnoses. */
  wait = async (): Promise<unknown> => {
    this.harness.begin(m1, "KV/Put", { key: "load" });
    return this.cluster.advance(2000);
  };

  constructor(harness: ClusterHarness) {
    this.harness = harness;
    this.cluster = harness.cluster;
  }

  async find(kind: FindingKind): Promise<string | undefined> {
    const call = this.harness.begin(m1, "Insight/Diagnose", {});
    await this.cluster.until(() => call.isOver);
    return DiagnoseResponse.decode(call.message as Uint8Array).findings.find((one) => one.kind === kind)?.advice;
  }

  /** Waits for the finding, lets `act` do what these words of it say, and expects its end and a write at each member. */
  async remedy(kind: FindingKind, words: string, act: (advice: string) => unknown): Promise<void> {
    const advice = await this.#until(kind, true);
    expect(advice).toContain(words);
    await act(advice ?? "");
    await this.#until(kind, false);
    for (const id of this.cluster.running) await this.harness.must(id, "KV/Put", { key: "probe" });
  }

  async fill(count: number, bytes: number, keyOf = (n: number) => `/app/${n}`): Promise<void> {
    const data = new DataGenerator(1);
    for (let n = 0; n < count; n++) await this.harness.must(m1, "KV/Put", { key: keyOf(n), value: data.token(bytes) });
  }

  async restart(...members: readonly MemberId[]): Promise<void> {
    await support.stop(this.harness, ...members);
    await this.harness.start(...members);
  }

  async compact(): Promise<void> {
    const revision = BigInt(this.harness.member(m1).state.mvcc.revision);
    await this.harness.must(m1, "KV/Compact", { revision, physical: true });
  }

  setSyncMs(member: MemberId, ms: number): void {
    this.cluster.machine(member).syncMs = { min: ms, max: ms };
  }

  async #until(kind: FindingKind, isFound: boolean): Promise<string | undefined> {
    for (let round = 0; round < 100; round++) {
      const advice = await this.find(kind);
      if ((advice !== undefined) === isFound) return advice;
      await this.wait();
    }
    return expect.fail(`${kind} ${isFound ? "is not found" : "stays"}`);
  }
}

async function start(given: ClusterHarnessOptions = {}): Promise<Site> {
  const harness = await ClusterHarness.started(given);
  onTestFinished(() => harness.dispose());
  await harness.cluster.until(() => harness.founders.every((id) => harness.member(id).state.mvcc.isConverted));
  await support.makeLeader(harness, m1);
  return new Site(harness);
}

/** Runs a test in a cluster that has a quorum without m2, and in one that has none. */
const inBoth = (test: (site: Site, kind: FindingKind) => Promise<void>) => async (kind: FindingKind) => {
  for (const members of [3, 2]) await test(await start({ members }), kind);
};

/** The process of m2 gets no CPU time for `pauseMs` at a time. */
const starved = (pauseMs: number) =>
  inBoth(async (site, kind) => {
    const { wait, cluster, harness } = site;
    site.setSyncMs(m2, 5);
    site.wait = async () => {
      for (let slice = 0; slice < 10; slice++) {
        harness.begin(m1, "KV/Put", { key: "load" });
        cluster.pause(m2);
        await cluster.advance(pauseMs);
        cluster.wake(m2);
        await cluster.advance(1);
      }
    };
    await site.remedy(kind, "Give it more CPU", () => Object.assign(site, { wait }));
  });

async function nearQuota(keyOf: (n: number) => string): Promise<Site> {
  const site = await start({ members: 1, options: { quotaBytes: 1_000_000 } });
  for (let n = 0; (await site.find("near-quota")) === undefined; n++) {
    await site.harness.must(m1, "KV/Put", { key: keyOf(n), value: new DataGenerator(n).token(20_000) });
    await site.cluster.advance(1000);
  }
  return site;
}

const revisionIn = (advice: string): bigint => BigInt(named(advice, /"quoratectl compaction (\d+)"/));

async function shrink(site: Site, advice: string): Promise<void> {
  await site.harness.must(m1, "KV/Compact", { revision: revisionIn(advice) });
  await site.harness.must(m1, "Maintenance/Defragment", {});
}

async function backedUp(given: Parameters<typeof backedUpCluster>[0] = {}) {
  const backup = await backedUpCluster(given);
  const site = new Site(backup.harness);
  site.wait = () => backup.put().then(() => backup.pass(2000));
  const expectRestorable = async (): Promise<void> => {
    const revision = await backup.put();
    await backup.pass(6000);
    expect(await backup.target.ranges()).toEqual([[[1, revision]]]);
  };
  return { ...backup, site, expectRestorable };
}

const faultyTarget = (fault: "full" | "hangs") => async (kind: FindingKind) => {
  const { site, target, expectRestorable } = await backedUp();
  target.fault = (request) => (isModelWrite(request) ? fault : undefined);
  await site.remedy(kind, "Check the backup target", () => Object.assign(target, { fault: () => undefined }));
  await expectRestorable();
};

const otherTarget = (words: string, other: () => FakeTarget | undefined) => async (kind: FindingKind) => {
  let wrong: MemberId | undefined;
  const { site, harness, stop, expectRestorable } = await backedUp({
    targetOf: (id, shared) => (id === wrong ? other() : shared),
  });
  const restart = async (isWrong: boolean): Promise<void> => {
    wrong = isWrong ? m2 : undefined;
    await stop(m2);
    await harness.start(m2);
  };
  await restart(true);
  await site.remedy(kind, words, () => restart(false));
  await support.makeLeader(harness, m2);
  await expectRestorable();
};

/** The database of m2 has a corrupt record, and its WAL cannot rebuild it. */
async function corrupted(): Promise<Site> {
  const site = await start({ options: support.shortLog });
  await site.harness.must(m2, "KV/Put", { key: "precious", value: support.value });
  await site.fill(60, 300);
  await site.restart(m2);
  await support.restartCorrupted(site.harness, m2);
  await site.harness.ask(m2, "KV/Range", { key: "precious" });
  return site;
}

export const simulatedRemedies: Remedies = {
  "two-voters": async (kind) => {
    const site = await start({ members: 2 });
    await site.cluster.advance(6000);
    await site.remedy(kind, "Add a third voting member", () => site.harness.join(m1));
  },
  "settings-ignored": async (kind) => {
    // This is what a member of 0.7.0 reports. The suite `upgrade` has a real one.
    let report: object = {};
    const site = await start({ ports: ({ member }) => ({ processCondition: () => (member === m2 ? report : {}) }) });
    site.harness.begin(
      m1,
      "Settings/Change",
      SettingsChangeRequest.encode({ set: [{ name: "log-level", value: "warn" }] }),
    );
    report = { clusterSettings: [] };
    await site.remedy(kind, "Upgrade it", () => {
      report = {};
    });
  },
  "prefix-near-quota": async (kind) => {
    const site = await start({ members: 1 });
    const limit = (keysLimit: bigint) =>
      site.harness.begin(m1, "Quota/Set", QuotaSetRequest.encode({ prefix: Buffer.from("/app/"), keysLimit }));
    await site.fill(4, 100);
    limit(5n);
    await site.remedy(kind, "raise the limit", () => limit(50n));
  },
  "disk-filling": async (kind) => {
    const disk = { directory: "data", freeBytes: 2n, sizeBytes: 100n };
    const site = await start({ members: 1, ports: () => ({ processCondition: () => ({ disks: [disk] }) }) });
    await site.remedy(kind, "Free some disk space", () => Object.assign(disk, { freeBytes: 50n }));
  },
  "peer-refused": async (kind) => {
    const site = await start();
    const network = site.harness.networks.get(m1) as PeerNetwork;
    const status = network.status.bind(network);
    const refused = { isConnected: false, connectError: "x509: certificate signed by unknown authority" };
    network.status = (peer) => (peer === m2 ? { ...(status(peer) as PeerStatus), ...refused } : status(peer));
    await site.remedy(kind, "Reissue that peer certificate", () => Object.assign(network, { status }));
  },
  "witness-alone": async (kind) => {
    const { harness, cluster } = await witnessedCluster();
    cluster.crash(m2, "power");
    await harness.must(m1, "KV/Put", { key: "alone" });
    await new Site(harness).remedy(kind, "Bring member m2 back", () => harness.start(m2));
  },
  "witness-waiting": async (kind) => {
    const { harness, cluster } = await witnessedCluster();
    cluster.crash(m1, "power");
    await harness.must(m2, "KV/Put", { key: "alone" });
    cluster.crash(m2, "power");
    await cluster.finished(cluster.start(m1));
    await new Site(harness).remedy(kind, "Bring member m2 back", () => harness.start(m2));
  },
  "witness-unreachable": async (kind) => {
    const { harness, cutOff } = await witnessedCluster();
    cutOff.add(m2);
    await new Site(harness).remedy(kind, "Restore its access", () => cutOff.clear());
  },
  "witness-unusable": async (kind) => {
    const { harness, appendRecord, add } = await witnessedCluster();
    appendRecord({ members: [] });
    await new Site(harness).remedy(kind, "replace the witness", async () => {
      await harness.must(m1, "Witness/Remove", {});
      await add();
    });
  },
  "slow-disk": inBoth(async (site, kind) => {
    site.setSyncMs(m2, 300);
    await site.remedy(kind, "faster disk", () => site.setSyncMs(m2, 1));
  }),
  "disk-stalled": inBoth(async (site, kind) => {
    const { disk } = site.cluster.machine(m2);
    disk.stall();
    await site.remedy(kind, "recovers by itself", () => disk.resume());
  }),
  "disk-full": inBoth(async (site, kind) => {
    const { disk } = site.cluster.machine(m2);
    disk.failWhen((operation) => (operation.kind === "write" ? "ENOSPC" : undefined));
    await site.remedy(kind, "Free some disk space", () => disk.failWhen(() => undefined));
  }),
  // With two members, writes wait for both disks, so no transfer is advised.
  "leader-should-move": async (kind) => {
    const site = await start({ members: 3 });
    site.setSyncMs(m1, 100);
    await site.remedy(kind, "A transfer to", (advice) =>
      site.harness.must(m1, "Maintenance/MoveLeader", { targetID: BigInt(`0x${named(advice, /move-leader (\w+)/)}`) }),
    );
  },
  "member-behind": async (kind) => {
    const site = await start();
    const { disk } = site.cluster.machine(m2);
    disk.failWhen((operation) => (operation.kind === "write" ? "ENOSPC" : undefined));
    for (let n = 0; n < 5100; n++) {
      site.harness.begin(m1, "KV/Put", { key: `${n}` });
      if (n % 100 === 0) await site.cluster.advance(50);
    }
    await site.remedy(kind, "check the member's disk", () => disk.failWhen(() => undefined));
  },

  "cut-link": async (kind) => {
    const site = await start();
    site.cluster.network.cut(m2, m3);
    await site.remedy(kind, "the firewalls", () => site.cluster.network.heal());
  },
  "slow-link": async (kind) => {
    const options = { tickMs: 100 };
    const site = await start({
      options,
      network: { ...reliableNetwork, delayMsMin: 75, delayMsMax: 75 },
      ports: ({ network }) => {
        // The simulated network has no probes.
        const status = network.status.bind(network);
        network.status = (id) => Object.assign({}, status(id), { roundTripMs: 150 });
        return {};
      },
    });
    await site.remedy(kind, "raise --heartbeat-interval and --election-timeout", async () => {
      options.tickMs = 300;
      for (const id of [m1, m2, m3]) await site.restart(id);
    });
  },

  "busy-member": starved(1200),
  "cpu-saturated": starved(300),
  "cpu-throttled": async (kind) => {
    const group = { max: "10000 100000", throttled: 0 };
    const read = (path: string): string | undefined => {
      if (path === "/proc/self/cgroup") return "0::/\n";
      if (path === "/proc/self/mountinfo") return "1 1 0:1 / /cgroup rw - cgroup2 none rw";
      if (path.endsWith("cpu.max")) return group.max;
      if (!path.endsWith("cpu.stat")) return undefined;
      if (!group.max.startsWith("max")) group.throttled += 4;
      return `nr_throttled ${group.throttled}`;
    };
    const site = await start({
      ports: ({ member, clock }) => (member === m2 ? { cpuLimit: watchCpuLimit(clock, read) } : {}),
    });
    await site.remedy(kind, "remove its CPU limit", () => Object.assign(group, { max: "max 100000" }));
  },
  "memory-pressure": async (kind) => {
    let isShort = false;
    const pressure = () => (isShort ? ("critical" as const) : ("none" as const));
    const memoryGauge = { pressure, unsentBytes: () => 0, allocated() {} };
    const site = await start({ ports: ({ member }) => (member === m2 ? { memoryGauge } : {}) });
    isShort = true;
    await site.remedy(kind, "Raise its memory limit", () => {
      isShort = false;
    });
  },

  "backup-failing": faultyTarget("full"),
  "backup-lag": faultyTarget("hangs"),
  "backup-not-configured": otherTarget("the same --backup-url", () => undefined),
  "backup-standby": otherTarget("Check the backup target", () => new FakeTarget()),
  "backup-gap": async (kind) => {
    // A gap stays in the archive, so the remedy is for the next outage.
    const afterOutage = async (segmentsKept: number) => {
      const options = { catchUpBytes: 1, catchUpEntries: 4, snapshotCount: 10, segmentsKept };
      const backup = await backedUp({ members: 1, options, settings: { retainedBytesMax: 1 } });
      backup.target.fault = () => "full";
      for (let round = 0; round < 3; round++) {
        await backup.put(30, new DataGenerator(round).token(4000));
        await backup.pass(5100);
      }
      backup.target.fault = () => undefined;
      await backup.pass(6000);
      return backup;
    };
    expect(await (await afterOutage(1)).site.find(kind)).toContain("Raise --max-wals");
    const { site, expectRestorable } = await afterOutage(50);
    expect(await site.find(kind)).toBeUndefined();
    await expectRestorable();
  },

  "near-quota": async (kind) => {
    const site = await nearQuota(() => "hot");
    await site.remedy(kind, "To discard the history", (advice) => shrink(site, advice));
  },
  "prefix-fills-quota": async (kind) => {
    const site = await nearQuota((n) => `/events/${n}`);
    await site.remedy(kind, "delete the keys with this prefix", async () => {
      await site.harness.must(m1, "KV/DeleteRange", { key: "/events/", rangeEnd: "/events0" });
      await shrink(site, (await site.find("near-quota")) ?? "");
    });
  },
  "measuring-prefixes": async (kind) => {
    const site = await nearQuota((n) => `/events/${n}`);
    await site.restart(m1);
    const { mvcc } = site.harness.member(m1).state;
    const scan = mvcc.usage.bind(mvcc);
    vi.spyOn(mvcc, "usage").mockImplementation(async (...given) => {
      await new Promise<void>((resolve) => site.cluster.clock.after(5000, resolve));
      return scan(...given);
    });
    await site.remedy(kind, "Repeat the diagnosis shortly", () => {});
    expect(await site.find("prefix-fills-quota")).toBeDefined();
  },

  repairing: async (kind) => {
    const site = await corrupted();
    site.setSyncMs(m2, 500);
    site.wait = () => site.cluster.advance(100);
    await site.remedy(kind, "It returns by itself", () => support.expectRepaired(site.harness, m2));
  },
  repaired: async (kind) => {
    const site = await corrupted();
    await support.expectRepaired(site.harness, m2);
    await site.remedy(kind, "Check its disk", () => site.cluster.clock.jumpWall(8 * 86_400_000));
  },
  "corrupt-wal": async (kind) => {
    const site = await start({ options: { integrity: { scrubIntervalMs: 0, isAutoRepairOn: false } } });
    await site.fill(40, 4000);
    const { disk } = site.cluster.machine(m2);
    const path = `/wal/${disk.list("/wal").toSorted()[0]}`;
    disk.setContents(path, disk.contents(path).slice().fill(0x55, 100, 110));
    await support.scrub(site.harness, m2);
    await site.remedy(kind, "replace the member", async () => {
      await site.cluster.advance(5000);
      await support.stop(site.harness, m2);
      await site.harness.must(m1, "Cluster/MemberRemove", { ID: m2 });
      await site.harness.join(m1);
    });
  },
  "probable-bug": async (kind) => {
    const site = await start({ options: support.shortLog });
    const { harness } = site;
    await harness.must(m2, "KV/Put", { key: "bad", value: new DataGenerator(1).token(500).repeat(8) });
    await support.stop(harness, m2);
    expect(makeUndecodable(support.databaseOf(harness, m2), "bad")).toBe(true);
    await harness.start(m2);
    await harness.ask(m2, "KV/Range", { key: "bad" });
    await site.remedy(kind, "Overwrite or delete the key, and repeat the diagnosis", async () => {
      await harness.must(m1, "KV/Put", { key: "bad" });
      await harness.must(m1, "KV/Compact", { revision: revisionIn((await site.find(kind)) ?? ""), physical: true });
      await site.wait();
      await support.scrub(harness, m2);
    });
  },

  "slow-watcher": async (kind) => {
    const site = await start({ members: 1 });
    const stream = site.harness.stream(m1, pathOf("Watch/Watch"));
    const create = { requestUnion: { kind: "createRequest", value: everything } };
    for (let watchers = 0; watchers < 1500; watchers++) stream.receive(encodeRequest("Watch/Watch", create));
    await site.cluster.advance(100);
    stream.room = 0;
    await site.fill(10, 4000);
    await site.remedy(kind, "process events asynchronously", () => {
      stream.room = Number.POSITIVE_INFINITY;
      stream.drain();
    });
  },
  "slow-client": async (kind) => {
    const site = await start({
      members: 1,
      options: { memory: memoryWith({ rangeBytes: 100_000, chunkBytes: 20_000 }) },
    });
    const readSlowly = async (limit: bigint): Promise<void> => {
      await site.fill(200, 10_000);
      const call = site.harness.begin(m1, "KV/Range", { ...everything, limit }, { room: 0 });
      await site.wait();
      await site.wait();
      await site.compact();
      call.cancel();
    };
    await readSlowly(0n);
    await site.remedy(kind, "read in pages", () => site.cluster.advance(601_000).then(() => readSlowly(5n)));
  },
  "dominant-client": async (kind) => {
    const site = await start({ members: 2 });
    const { wait } = site;
    const flow = createFlow({ id: 1, address: "127.0.0.1", certificateName: "", userAgent: "app" });
    // Work takes no simulated time, so the load is reported as an API thread does.
    site.wait = () => {
      const counter = new LoadCounter();
      counter.add(flow, "/app/", 20, 0, 5_000_000, 700);
      site.harness.member(m2).core.addLoad(counter.take());
      return wait();
    };
    await site.remedy(kind, "stop the client", () => Object.assign(site, { wait }));
  },
  "slow-request": async (kind) => {
    const site = await start({ members: 1 });
    await site.cluster.advance(601_000); // The first requests have waited for the election.
    site.setSyncMs(m1, 400);
    await site.remedy(kind, "Show its spans", async (advice) => {
      const { spans } = await site.harness.must(m1, "Insight/Trace", {
        id: named(advice, /trace (\w+)/),
        exportedNames: true,
      });
      expect((spans as { name: string }[]).map(({ name }) => name)).toContain("wal.append");
      site.setSyncMs(m1, 1);
      await site.cluster.advance(600_000);
    });
  },
};
