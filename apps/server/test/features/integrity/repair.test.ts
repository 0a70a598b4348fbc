import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { writeOrigin } from "@quorate/datadir/internal";
import { describe, expect, it } from "vitest";
import { readUse } from "../quotas/hostile-tenants.js";
import {
  conditionOf,
  corrupt,
  databaseOf,
  expectRepaired,
  filledClusters,
  integrity,
  m1,
  m2,
  m3,
  makeLeader,
  restartCorrupted,
  stop,
  value,
} from "./support.js";

const startFilled = filledClusters();

describe("a member with a corrupt database", () => {
  it("fails the read, hands over leadership, and returns with the data of another member", async () => {
    const { harness, lines } = await startFilled();
    await restartCorrupted(harness, m2);
    await makeLeader(harness, m2);
    const response = await harness.ask(m2, "KV/Range", { key: "precious" });
    expect(response).toMatchObject({
      error: { code: 14, message: expect.stringMatching(/snapshot restore.*precious/) },
    });
    await harness.cluster.until(() => harness.cluster.find(m2) === undefined);
    expect([m1, m3]).toContain(harness.leader);
    await harness.must(m1, "KV/Put", { key: "meanwhile", value: "1" });
    await expectRepaired(harness, m2);
    expect(await harness.must(m2, "KV/Range", { key: "meanwhile" })).toMatchObject({ count: 1n });
    expect(readFileSync(`${databaseOf(harness, m2)}.damaged`, "latin1")).toContain(value.toUpperCase());
    expect(lines.filter(({ message }) => message === "repaired the database")).toMatchObject([{ member: m2 }]);
    const { findings } = await harness.must(m1, "Insight/Diagnose", {});
    expect(findings).toMatchObject([{ kind: "repaired", memberIds: [m2] }]);
  });

  it("knows the use of a quota after its repair, and enforces it", async () => {
    const { harness } = await startFilled();
    await harness.must(m1, "Quota/Set", { prefix: "k", keysLimit: 60n });
    await harness.level();
    await stop(harness, m2);
    await harness.must(await harness.led(), "KV/Put", { key: "k0", value: "missed" });
    rmSync(databaseOf(harness, m2));
    harness.launch(m2);
    await expectRepaired(harness, m2);
    const { bytes } = readUse(harness.member(m1).state.mvcc, "k");
    const { quotas } = await harness.must(m2, "Quota/List", {});
    expect(quotas).toMatchObject([{ usedBytes: BigInt(bytes), keys: 60n, measuring: false }]);
    expect(await harness.ask(m2, "KV/Put", { key: "k60" })).toMatchObject({ error: { code: 8 } });
  });

  it("does not let a corrupt record decide a transaction", async () => {
    const { harness } = await startFilled();
    await restartCorrupted(harness, m2);
    const compare = [{ key: "precious", target: 3, result: 0, targetUnion: { kind: "value", value } }];
    await harness.must(m1, "KV/Txn", {
      compare,
      success: [{ request: { kind: "requestPut", value: { key: "branch", value: "success" } } }],
    });
    await expectRepaired(harness, m2);
    expect(await harness.must(m2, "KV/Range", { key: "branch" })).toMatchObject({ kvs: [{ value: "success" }] });
  });

  it("skips a corrupt source, so that two members are repaired from the third", async () => {
    const { harness, lines } = await startFilled();
    await restartCorrupted(harness, m1, m2);
    await harness.must(m2, "Insight/Scrub", {});
    for (const id of [m1, m2]) await harness.cluster.until(() => conditionOf(harness, id)?.repairs === 1n);
    for (const id of [m1, m2]) await expectRepaired(harness, id);
    expect(lines.find(({ message }) => /^failed to send a copy/.test(message))).toMatchObject({ member: m1 });
    // The second one may get the same data through the first.
    expect(lines.find(({ message }) => message === "repaired the database")?.fields["remote-peer-id"]).toBe("3");
  });

  it("keeps the writes that its only source lacks", async () => {
    const { harness } = await startFilled();
    await stop(harness, m3);
    await makeLeader(harness, m1);
    for (const key of ["x", "y", "z"]) await harness.must(m1, "KV/Put", { key, value: "acknowledged" });
    await stop(harness, m1, m2);
    for (const id of [m1, m2]) rmSync(databaseOf(harness, id));
    for (const id of [m1, m2, m3]) harness.launch(id);
    for (const id of [m1, m2]) await harness.cluster.until(() => conditionOf(harness, id)?.repairs === 1n);
    for (const id of [m1, m2]) await expectRepaired(harness, id);
    expect(await harness.must(m3, "KV/Range", { key: "x", rangeEnd: "zz" })).toMatchObject({ count: 3n });
  });

  it("takes a copy from beyond the end of its log, with the term of the source", async () => {
    const { harness } = await startFilled();
    await stop(harness, m3);
    await makeLeader(harness, m1);
    await harness.must(m1, "KV/Put", { key: "later", value: "1" });
    await makeLeader(harness, m2);
    rmSync(databaseOf(harness, m3));
    await harness.cluster.finished(harness.cluster.start(m3));
    expect(harness.member(m3).core.raftStatus().term).toBe(harness.member(m2).core.raftStatus().term);
    await expectRepaired(harness, m3);
    expect(existsSync(`${databaseOf(harness, m3)}.damaged`)).toBe(false);
  });

  it("completes the repair after a crash in the middle of it", async () => {
    const { harness } = await startFilled({ integrity: { ...integrity, repairsMax: 100 } });
    for (let operations = 1; operations <= 22; operations += 3) {
      await stop(harness, m3);
      await harness.must(await harness.led(), "KV/Put", { key: "round", value: `${operations}` });
      writeFileSync(databaseOf(harness, m3), "no database".repeat(1000));
      harness.cluster.crashAtOperation(m3, operations);
      harness.launch(m3);
      const machine = harness.cluster.machine(m3);
      await harness.cluster.until(() => machine.life === undefined && !machine.disk.isDark);
      await harness.start(m3);
      expect(await harness.must(m3, "KV/Range", { key: "round" })).toMatchObject({ kvs: [{ value: `${operations}` }] });
    }
  });

  it("takes no copy from members that were restored from a snapshot meanwhile", async () => {
    const { harness } = await startFilled();
    await stop(harness, m3);
    rmSync(databaseOf(harness, m3));
    writeOrigin(databaseOf(harness, m3), { snapshot: { digest: "ab", revision: 1 }, unverified: [] });
    const receivers: Parameters<NonNullable<ReturnType<typeof harness.networks.get>>["receive"]>[0][] = [];
    harness.launch(m3);
    const network = harness.networks.get(m3) as NonNullable<ReturnType<typeof harness.networks.get>>;
    network.receive = (receiver) => void receivers.push(receiver);
    await harness.cluster.until(() => receivers.length > 0);
    const origins = receivers[0]?.origins;
    expect(origins?.refusal(m1, '{"kind":"restored","snapshot":{"digest":"cd","revision":1}}')).toMatch(
      /another restore/,
    );
    expect(origins?.refusal(m1, origins.claim())).toBeUndefined();
  });

  it("stops and blames its disk when it needs a fourth repair", async () => {
    const { harness } = await startFilled();
    for (const repairs of [1n, 2n, 3n, 4n]) {
      await restartCorrupted(harness, m3);
      await harness.must(m3, "Insight/Scrub", {});
      if (repairs === 4n) break;
      await expectRepaired(harness, m3, repairs);
      // Once a scrub has passed, the same record can be hit again by chance.
      await harness.must(m3, "Insight/Scrub", {});
      await harness.cluster.advance(1000);
    }
    await harness.cluster.until(() => harness.startFailures.has(m3));
    expect(harness.startFailures.get(m3)).toMatchObject({ fault: { code: "recover/repeated-repairs", repairs: 3 } });
  });

  it("does not believe version 0.2.0, which has stopped all members over intact data", async () => {
    const { harness } = await startFilled();
    await stop(harness, m1, m2, m3);
    const reason = 'a record does not match its checksum (key "precious")';
    for (const id of [m1, m2, m3]) {
      const peers = [m1, m2, m3].filter((other) => other !== id).map((other) => ({ member: `${other}`, urls: [] }));
      const repairs = [1, 2, 3].map(() => ({ reason, atMs: Number.MAX_SAFE_INTEGER }));
      writeFileSync(`${databaseOf(harness, id)}.suspect`, JSON.stringify({ reason, peers, isRequested: false }));
      writeFileSync(`${databaseOf(harness, id)}.integrity`, JSON.stringify({ repairCount: 3, repairs }));
    }
    corrupt(harness, m3); // Its report was true.
    for (const id of [m1, m2, m3]) harness.launch(id);
    await expectRepaired(harness, m3, 4n);
    for (const id of [m1, m2]) await expectRepaired(harness, id, 3n);
  });

  it("serves its intact keys when automatic repair is off, until an operator asks for the repair", async () => {
    const { harness } = await startFilled({ integrity: { ...integrity, isAutoRepairOn: false } });
    await restartCorrupted(harness, m3);
    expect(await harness.ask(m3, "KV/Range", { key: "precious" })).toMatchObject({ error: { code: 14 } });
    await harness.cluster.advance(3000);
    expect(await harness.must(m3, "KV/Range", { key: "k1" })).toMatchObject({ count: 1n });
    expect((await harness.must(m1, "Insight/Diagnose", {})).findings).toMatchObject([{ kind: "corrupt-database" }]);
    await harness.must(m1, "Insight/Repair", { memberId: m3 });
    await expectRepaired(harness, m3);
  });
});

describe("a repair on request", () => {
  it("is refused, as a removal is, while the quorum would need a member that is stopping", async () => {
    const { harness } = await startFilled();
    await harness.cluster.advance(6000);
    await harness.cluster.finished(harness.member(m3).transferLeadership());
    expect(await harness.ask(m1, "Insight/Repair", { memberId: m2 })).toMatchObject({
      error: { message: expect.stringContaining("the quorum depends on it") },
    });
    expect(await harness.ask(m1, "Cluster/MemberRemove", { ID: m2 })).toMatchObject({
      error: { message: "etcdserver: unhealthy cluster" },
    });
    await harness.must(m1, "Cluster/MemberRemove", { ID: m3 });
  });

  it("is refused if the quorum depends on the member, unless that is corrupt", async () => {
    const { harness } = await startFilled({ integrity: { ...integrity, isAutoRepairOn: false } });
    await restartCorrupted(harness, m2);
    await stop(harness, m3);
    expect(await harness.ask(m1, "Insight/Repair", { memberId: m2 })).toMatchObject({
      error: { message: expect.stringContaining("the quorum depends on it (m3: it is unreachable)") },
    });
    await harness.must(await harness.led(), "KV/Put", { key: "still", value: "served" });
    await harness.ask(m2, "KV/Range", { key: "precious" });
    await harness.must(m1, "Insight/Repair", { memberId: m2 });
    await expectRepaired(harness, m2);
  });
});

describe("a single member with a corrupt database", () => {
  it("names the key and the restore command, and serves the other keys", async () => {
    const { harness } = await startFilled({}, 1);
    await restartCorrupted(harness, m1);
    const response = await harness.ask(m1, "KV/Range", { key: "precious" });
    expect(response).toMatchObject({ error: { message: expect.stringMatching(/snapshot restore.*precious/) } });
    await harness.cluster.advance(3000);
    expect(await harness.must(m1, "KV/Range", { key: "k1" })).toMatchObject({ count: 1n });
    expect(await harness.ask(m1, "Insight/Repair", { memberId: m1 })).toMatchObject({
      error: { message: "quorate: cannot repair member: m1: no other member can provide a copy (there is none)" },
    });
  });

  it("rebuilds it from a WAL that has every entry", async () => {
    const { harness } = await startFilled({ segmentsKept: 100 }, 1);
    await restartCorrupted(harness, m1);
    await harness.must(m1, "Insight/Scrub", {});
    await expectRepaired(harness, m1);
  });
});

describe("the scrub", () => {
  it("runs at its interval although the member restarts more often", async () => {
    const { harness, lines } = await startFilled({ integrity: { ...integrity, scrubIntervalMs: 300_000 } }, 1);
    for (let restart = 0; restart < 10; restart++) {
      await harness.cluster.advance(65_000);
      await stop(harness, m1);
      await harness.start(m1);
    }
    expect(lines.filter(({ message }) => message === "finished scrub")).toHaveLength(2);
  });

  it.each(["first", "last"])(
    "removes a corrupt %s segment of the WAL, so that the member can start again",
    async (which) => {
      const { harness } = await startFilled({ segmentsKept: 100 });
      const { disk } = harness.cluster.machine(m2);
      const names = disk.list("/wal").filter((name) => name.endsWith(".wal"));
      const path = `/wal/${which === "first" ? names[0] : names.at(-1)}`;
      disk.setContents(
        path,
        disk.contents(path).map((byte, at) => (at === 130 ? byte ^ 1 : byte)),
      );
      await harness.must(m1, "KV/Put", { key: "later", value: "1" });
      await harness.must(m2, "Insight/Scrub", {});
      await expectRepaired(harness, m2);
      expect(disk.exists(path)).toBe(false);
      harness.cluster.crash(m2, "power");
      await harness.start(m2);
      expect(await harness.must(m2, "KV/Range", { key: "later" })).toMatchObject({ count: 1n });
    },
  );
});
