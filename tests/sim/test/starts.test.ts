import { readFileSync } from "node:fs";
import { MemberAddRequest, RangeRequest } from "@quorate/proto";
import { makeUndecodable } from "@quorate/tests-data";
import { describe, expect, it } from "vitest";
import { databaseOf, diskFaults, hasFile, losePageWrite } from "../src/starts/disk-faults.js";
import { Episodes, type Fault, faults } from "../src/starts/episodes.js";
import type { Host, Hosts } from "../src/starts/hosts.js";

const seed = Number(process.env.SEED ?? 1);
const three = ({ all }: Hosts) => all as [Host, Host, Host];
const machineOf = (hosts: Hosts, host: Host) => hosts.world.cluster.machine(host.machine);
const lastStepsOf = ({ lines }: Hosts, count: number) => lines.flatMap(({ fields }) => fields.step ?? []).slice(-count);

describe(`a member (SEED=${seed})`, () => {
  it("recovers from each fault of its disk, while a client makes progress", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    const endings: Partial<Record<Fault, string>> = {};
    for (const [at, fault] of faults.entries()) {
      await episodes.run({ host: hosts.all[at % 3] as Host, fault });
      endings[fault] = lastStepsOf(hosts, 3).join();
    }
    const [replaced, repaired] = [expect.stringMatching(/replace,open$/), "repair,install,open"];
    expect(endings).toEqual({
      "empty-disk": "lock,join,open",
      "missing-log": replaced,
      "corrupt-log": replaced,
      "missing-database": repaired,
      "corrupt-header": repaired,
      "corrupt-record": repaired,
      "unreadable-sector": repaired,
      "lost-database-writes": repaired,
      "lost-writes": expect.stringMatching(/open$/),
      "unmounted-volume": replaced,
      "requested-repair": repaired,
    });
  });

  it.each([
    { isRestored: false, startsFirst: true },
    { isRestored: true, startsFirst: true },
    { isRestored: true, startsFirst: false },
  ])("does not vote with a new log, and rejoins (%o)", async ({ isRestored, startsFirst }) => {
    await using episodes = await Episodes.begin({ seed, beginning: isRestored ? "restored" : "together" });
    await episodes.loseDecidingLog(three(episodes.hosts)[1], { startsFirst });
    expect(three(episodes.hosts)[1].id).not.toBe(2n);
  });

  it("is repaired after the write of one page was lost", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    const [, , host] = three(hosts);
    let older = Buffer.alloc(0);
    // Until a scrub has found such a page, reads of it can be wrong.
    episodes.client.stop();
    await episodes.restart(host, (machine) => {
      older = readFileSync(databaseOf(machine));
    });
    await episodes.put(Buffer.from("key-7"), Buffer.from("the newer value"));
    await hosts.advance(1000);
    await episodes.restart(host, (machine) => losePageWrite(machine, "the newer value", older));
    await episodes.untilHealthy(host);
    expect(lastStepsOf(hosts, 3)).toEqual(["repair", "install", "open"]);
    await episodes.checkData();
  });

  it("takes a peer's data on request, although its log has every entry", async () => {
    await using episodes = await Episodes.begin({ seed, isLogWhole: true });
    await episodes.run({ host: three(episodes.hosts)[2], fault: "requested-repair" });
    expect(lastStepsOf(episodes.hosts, 3)).toEqual(["repair", "install", "open"]);
    expect(episodes.hosts.lines.filter(({ message }) => message.includes("built again"))).toEqual([]);
  });

  it.each(["missing-database", "corrupt-header", "empty-disk"] as const)(
    "replays the log in the compressed format, without a peer's answer, after %s",
    async (fault) => {
      await using episodes = await Episodes.begin({ seed, isLogWhole: true });
      const { hosts } = episodes;
      const [, , host] = three(hosts);
      await episodes.stop(host);
      diskFaults[fault](machineOf(hosts, host));
      hosts.world.cluster.network.partition([[host.id]]);
      hosts.start(host);
      await hosts.until("it opens", () => hosts.world.cluster.find(host.machine) !== undefined);
      expect(hosts.world.cluster.get(host.machine).member.state.mvcc.format).toBe(2);
    },
  );

  it("is repaired on a nearly full disk, and not from a member that has one", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    const [first, second, host] = three(hosts);
    await episodes.run({ host, fault: "corrupt-record", nearlyFull: first });
    const sources = hosts.lines.filter(({ message }) => message === "repaired the database");
    expect(sources.map(({ fields }) => fields["remote-peer-id"])).toEqual([second.id.toString(16)]);
    expect(hasFile(machineOf(hosts, host), "db.damaged")).toBe(false);
  });

  it("is repaired although its disk has no space for a note", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    const [, , host] = three(hosts);
    let rejections = 0;
    machineOf(hosts, host).disk.failWhen(({ kind, path }) => {
      if (kind !== "write" || !path.includes("suspect")) return undefined;
      rejections += 1;
      return "ENOSPC";
    });
    await episodes.run({ host, fault: "corrupt-record" });
    expect(rejections).toBeGreaterThan(0);
    expect(lastStepsOf(hosts, 5)).toEqual(["check", "read-log", "repair", "install", "open"]);
  });
});

describe(`a fault in the same record on every member (SEED=${seed})`, () => {
  const call = (hosts: Hosts, host: Host, path: string, request: Uint8Array) =>
    hosts.world.cluster.finished(hosts.call(host, path, request));
  const scrub = (hosts: Hosts, host: Host) => call(hosts, host, "/quoratepb.Insight/Scrub", new Uint8Array(0));
  const read = (hosts: Hosts, host: Host, key: string) =>
    call(hosts, host, "/etcdserverpb.KV/Range", RangeRequest.encode({ key: Buffer.from(key) }));
  const repairsOf = ({ lines }: Hosts) => lines.filter(({ fields }) => /repair|rebuild/.test(`${fields.step}`)).length;

  async function expectServing(episodes: Episodes, key: string): Promise<void> {
    await episodes.clientRounds(40);
    for (const host of episodes.hosts.all) {
      expect(await read(episodes.hosts, host, key)).toMatchObject({ status: { code: 14 } });
      expect(await read(episodes.hosts, host, "key-1")).toHaveProperty("message");
    }
  }

  it("starts no repair if the record matches its checksum, and does not prevent one", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    const text = Array.from({ length: 400 }, (_, at) => `line ${at} of a text`).join("\n");
    await episodes.put(Buffer.from("text"), Buffer.from(text));
    await episodes.clientRounds(1);
    for (const host of hosts.all) {
      await episodes.restart(host, (machine) => expect(makeUndecodable(databaseOf(machine), "text")).toBe(true));
    }
    for (const host of hosts.all) await scrub(hosts, host);
    await expectServing(episodes, "text");
    expect(repairsOf(hosts)).toBe(0);
    await episodes.restart(three(hosts)[2], diskFaults["missing-database"]);
    expect(lastStepsOf(hosts, 3)).toEqual(["repair", "install", "open"]);
  });

  it("leaves the other keys available if the record is corrupt", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    for (const host of hosts.all) await episodes.restart(host, diskFaults["corrupt-record"]);
    await scrub(hosts, three(hosts)[0]);
    await expectServing(episodes, "precious");
    const repairs = repairsOf(hosts);
    await expectServing(episodes, "precious");
    expect(repairsOf(hosts)).toBe(repairs);
  });

  it("leaves them available on a sole voter whose learner has never started", async () => {
    await using episodes = await Episodes.begin({ seed, members: 1 });
    const { hosts } = episodes;
    const [host] = three(hosts);
    const learner = MemberAddRequest.encode({ peerURLs: ["http://10.0.0.99:2380"], isLearner: true });
    await episodes.must(host, "/etcdserverpb.Cluster/MemberAdd", learner);
    await episodes.restart(host, diskFaults["corrupt-record"]);
    await scrub(hosts, host);
    await expectServing(episodes, "precious");
  });
});
