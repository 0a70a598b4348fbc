// Injects faults into real clusters under a constant load, and checks which alerts a real Prometheus raises.
// It mounts a small file system, so run it in its own mount namespace: `unshare -rm node main.ts`.
import assert from "node:assert/strict";
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, statfsSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, createClient, rpcs } from "@quorate/client";
import { ChaosCluster, type ChaosMember, type ClusterOptions } from "@quorate/tests-chaos";
import { eventually, memberBinary, until } from "@quorate/tests-harness";
import { temporaryDirectory } from "../binary/processes.ts";
import { minutesMs, Prometheus } from "./prometheus.ts";

/** The longest `for` of a symptom's rule, and a margin. */
const symptomsMs = minutesMs(18);
/** Several clusters share the machine. */
const patience = ["--heartbeat-interval=200", "--election-timeout=2000"];
const megabyte = 1_048_576;

class Site {
  readonly cluster: ChaosCluster;
  readonly members: readonly [ChaosMember, ChaosMember, ChaosMember];
  readonly prometheus: Prometheus;
  readonly client: Client;
  /** One request of the load. */
  request = (): Promise<unknown> => this.client.text.put("load", "", { timeoutMs: 2000 });

  constructor(cluster: ChaosCluster, prometheus: Prometheus, client: Client) {
    this.cluster = cluster;
    this.members = cluster.members as Site["members"];
    this.prometheus = prometheus;
    this.client = client;
  }

  /** Waits until this is the only alert that fires, and checks its summary. */
  async expectOnly(name: string, summary: RegExp): Promise<void> {
    const check = async (): Promise<void> => {
      const firing = await this.prometheus.firing();
      assert.deepEqual(
        firing.map(({ labels }) => labels.alertname),
        [name],
      );
      assert.match(firing[0]?.annotations.summary ?? "", summary);
    };
    await eventually(check, { withinMs: 2 * symptomsMs, everyMs: 500 });
  }

  /** Lets the fault last until its symptoms could have alerted too, and checks all that has fired since the start. */
  async expectNothingBut(...names: string[]): Promise<void> {
    await sleep(symptomsMs);
    assert.deepEqual(await this.prometheus.everFired(), names.sort());
  }

  async expectEnd(): Promise<void> {
    await eventually(async () => assert.deepEqual(await this.prometheus.firing(), []), { everyMs: 500 });
  }
}

const targetsOf = ({ members }: ChaosCluster) => members.map(({ process }) => `127.0.0.1:${process.clientPort}`);

async function withSite(options: Partial<ClusterOptions>, run: (site: Site) => Promise<void>): Promise<void> {
  await using cluster = await ChaosCluster.start({
    size: 3,
    ...options,
    flags: [...patience, ...(options.flags ?? [])],
  });
  // The rules must recognize a cluster whatever its job is called.
  await using prometheus = await Prometheus.start("store", targetsOf(cluster));
  await using client = createClient({ endpoints: targetsOf(cluster) });
  const site = new Site(cluster, prometheus, client);
  const load = setInterval(() => site.request().catch(() => {}), 400);
  try {
    await run(site);
  } finally {
    clearInterval(load);
  }
}

/** It does not block, because this process runs the peer proxies of all clusters. */
function ctl({ process }: ChaosMember, ...words: string[]): Promise<{ status: unknown; stdout: string }> {
  const program = join(dirname(memberBinary()), "quoratectl");
  return new Promise((resolve) => {
    execFile(program, [`--endpoints=${process.clientUrl}`, ...words], (error, stdout) =>
      resolve({ status: error?.code ?? 0, stdout }),
    );
  });
}

describe("the alerts", { concurrency: 3 }, () => {
  it("stay silent in a healthy cluster and through two rolling restarts", async () => {
    using archive = temporaryDirectory();
    await withSite({ flags: [`--backup-url=file://${archive.path}`] }, async (site) => {
      await site.expectNothingBut();
      for (let restart = 0; restart < 6; restart++) {
        // Restarting the leader each time causes the most elections.
        const { leader } = await site.cluster.waitForLeader();
        await leader.process.stop("SIGTERM");
        await sleep(minutesMs(1));
        await site.cluster.heal();
        await sleep(minutesMs(0.5));
      }
      await site.expectNothingBut();
    });
  });

  it("name a member that is down, and report the outage until a quorum is back", () =>
    withSite({}, async (site) => {
      const [m1, m2, m3] = site.members;
      await site.cluster.kill(m3);
      await site.expectOnly("QuorateMemberDown", /^Member m3 of store is down/);
      await site.expectNothingBut("QuorateMemberDown");
      await site.cluster.kill(m2);
      await site.expectOnly("QuorateWithoutLeader", /no leader, and 1 of its members respond/);
      await site.expectNothingBut("QuorateMemberDown", "QuorateWithoutLeader");
      await site.cluster.kill(m1);
      // In Kubernetes, the targets disappear with the pods.
      for (const targets of [targetsOf(site.cluster), []]) {
        site.prometheus.setTargets(targets);
        for (const endMs = performance.now() + minutesMs(6); performance.now() < endMs; await sleep(250))
          assert.equal((await site.prometheus.firing()).length, 1);
        await site.expectOnly("QuorateWithoutLeader", /no member responds/);
      }
      site.prometheus.setTargets(targetsOf(site.cluster));
      await site.cluster.heal();
      await site.expectEnd();
    }));

  it("report an outage that a learner does not notice", async () => {
    await using cluster = await ChaosCluster.start({ size: 1 });
    const [voter] = cluster.members as [ChaosMember];
    const { member } = await cluster.prepareNewcomer();
    assert.equal(
      (await ctl(voter, "member", "add", member.name, "--learner", `--peer-urls=${member.peerUrl}`)).status,
      0,
    );
    member.process.start();
    await until("the learner's start", async () => (await ctl(member, "get", "key", "--consistency=s")).status === 0);
    await using prometheus = await Prometheus.start("store", targetsOf(cluster));
    await cluster.kill(voter);
    await eventually(async () => assert.deepEqual(await prometheus.everFired(), ["QuorateWithoutLeader"]));
  });

  it("report a cluster that was already down when Prometheus started", async () => {
    await using cluster = await ChaosCluster.start({ size: 1 });
    for (const member of cluster.members) await cluster.kill(member);
    await using prometheus = await Prometheus.start("quorate", targetsOf(cluster));
    await eventually(async () => assert.deepEqual(await prometheus.everFired(), ["QuorateWithoutLeader"]));
  });

  it("name a cut link", () =>
    withSite({}, async (site) => {
      const [m1, m2] = site.members;
      await site.cluster.moveLeader(m1);
      m1.proxy.cut("m2", "silent");
      m2.proxy.cut("m1", "silent");
      await site.expectOnly("QuorateLinkCut", /cannot connect:( \S+ to m[12];){2} the/);
      await site.expectNothingBut("QuorateLinkCut");
      await site.cluster.heal();
      await site.expectEnd();
    }));

  it("name a member that is cut off", () =>
    withSite({}, async (site) => {
      const [, , m3] = site.members;
      site.cluster.isolate(m3, "reset");
      await site.expectOnly("QuorateMemberWithoutLeader", new RegExp(`:${m3.process.clientPort} is cut off`));
      await site.expectNothingBut("QuorateMemberWithoutLeader");
    }));

  it("name slow links, and not the slow requests that they cause", () =>
    withSite({}, async (site) => {
      for (const { proxy } of site.members) for (const { name } of site.members) proxy.slow(name, { delayMs: 100 });
      await site.expectOnly("QuorateSlowLink", /links are slow:( \S+ to m\d;)+ a round trip/);
      await site.expectNothingBut("QuorateSlowLink");
    }));

  it("warn of the quota, and report it once when it is reached", () =>
    withSite({ flags: [`--quota-backend-bytes=${8 * megabyte}`] }, async (site) => {
      const put = () => site.client.text.put("large", randomBytes(75_000).toString("base64"));
      const size = async () => Number((await site.client.maintenance.status()).dbSizeBytes);
      while ((await size()) < 6.8 * megabyte) await put().then(() => sleep(150));
      await site.expectOnly("QuorateNearQuota", /uses \S+% of its quota/);
      await assert.rejects(async () => {
        for (let count = 0; count < 100; count++) await put().then(() => sleep(20));
      }, /database space exceeded/);
      await site.expectOnly("QuorateRefusesWrites", /has reached its quota/);
      await site.expectNothingBut("QuorateNearQuota", "QuorateRefusesWrites");
    }));

  it("warn of a prefix that is near its quota", () =>
    withSite({}, async (site) => {
      await site.client.call(rpcs.quotaSet, { prefix: Buffer.from("/app/"), keysLimit: 10n });
      for (let count = 0; count < 9; count++) await site.client.text.put(`/app/${count}`, "value");
      await site.expectOnly("QuoratePrefixQuotaNearlyFull", /'\/app\/' of \S+ uses 90% of its quota/);
    }));

  it("warn of a disk that is filling, as diagnose does, and report it once when it is full", async () => {
    using directory = temporaryDirectory();
    using stack = new DisposableStack();
    const disk = join(directory.path, "disk");
    mkdirSync(disk);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=400m", "tmpfs", disk]);
    stack.defer(() => void execFileSync("umount", [disk]));
    const leaveFree = (name: string, bytes: number): void => {
      const { bavail, bsize } = statfsSync(disk);
      execFileSync("fallocate", ["-l", String(bavail * bsize - bytes), join(disk, name)]);
    };
    await withSite({ flagsOf: (name) => (name === "m3" ? [`--data-dir=${disk}/data`] : []) }, async (site) => {
      const [m1, , m3] = site.members;
      m3.process.explain(/disk is full/);
      leaveFree("first", 24 * megabyte);
      await site.expectOnly("QuorateDiskFilling", new RegExp(`:${m3.process.clientPort} is filling: [56]\\S*%`));
      const { status, stdout } = await ctl(m1, "diagnose", "--check");
      assert.match(stdout, /The disk of member m3 is nearly full: [\d.]+ MB of 419 MB are free/);
      assert.equal(status, 1);
      leaveFree("second", 4 * megabyte);
      await site.expectOnly("QuorateDiskFull", /is full/);
      await site.expectNothingBut("QuorateDiskFilling", "QuorateDiskFull");
      for (const name of ["first", "second"]) rmSync(join(disk, name));
      await site.expectEnd();
    });
  });

  it("report failing requests that have no known cause", () =>
    withSite({}, async (site) => {
      // The round trip is too short for the alert on slow links, and too long for these writes.
      for (const { proxy } of site.members) for (const { name } of site.members) proxy.slow(name, { delayMs: 20 });
      site.request = () => site.client.text.put("load", "", { timeoutMs: 30 });
      await site.expectOnly("QuorateRequestsFailing", /% of the requests of one method fail/);
      await site.expectNothingBut("QuorateRequestsFailing");
    }));

  it("report a broken backup target once", async () => {
    using directory = temporaryDirectory();
    const archive = join(directory.path, "archive");
    mkdirSync(archive);
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=8m", "tmpfs", archive]);
    using stack = new DisposableStack();
    stack.defer(() => void execFileSync("umount", [archive]));
    await withSite({ flags: [`--backup-url=file://${archive}`] }, async (site) => {
      for (const { process } of site.members) process.explain(/backup/);
      await until("a read-only archive", () => spawnSync("mount", ["-o", "remount,ro", archive]).status === 0);
      await site.expectOnly("QuorateBackupBehind", /The backup of store is \S+ behind/);
      await site.expectNothingBut("QuorateBackupBehind");
    });
  });
});
