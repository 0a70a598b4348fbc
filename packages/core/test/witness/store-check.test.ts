import type { ModelFault } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import { encodeRecord } from "../../src/witness/record-format.js";
import { MemoryWitness } from "../support/memory-witness.js";
import { address, idA, idB, nameOf, putRecord, Site } from "./support/site.js";

const fields = { "witness-url": address.url };
const checksIn = ({ objects }: MemoryWitness): string[] =>
  [...objects.keys()].filter((name) => name.includes("/check-"));
const copyOf = (store: MemoryWitness): MemoryWitness => new MemoryWitness().copyFrom(store);
const areWell = ({ a, b }: Site): boolean[] => [a.isWell, b.isWell];
const differ = ({ a, b }: Site): boolean[] => [a, b].map(({ report }) => report.obstacle === "different-stores");

/** Cuts the link, and lets the policy of these members wish for a claim. @returns who acts alone. */
async function claimsOf(site: Site, ...members: Site["a"][]): Promise<boolean[]> {
  site.isLinked = false;
  for (const member of members) member.wish = "claim";
  await site.run(600);
  for (const { raft } of members) raft.isOwnVoteStored = true;
  await site.run(600);
  return members.map(({ raft }) => raft.isActingAlone);
}

/** Member b has restarted with a copy of the store. */
async function divided(): Promise<Site> {
  const site = await Site.started();
  await site.restartB(copyOf(site.store));
  await site.run(1000);
  return site;
}

describe("the check", () => {
  it("passes at once, and is not valid before", async () => {
    const site = new Site();
    expect(site.a.report.unverified).toBe("the first check with its peer has not finished");
    await site.run(100);
    expect([areWell(site), site.a.logs]).toEqual([[true, true], []]);
    expect(
      checksIn(site.store)
        .map((name) => name.slice(32))
        .sort(),
    ).toEqual([expect.stringMatching(/^\/check-a-[0-9a-f]{16}$/), expect.stringMatching(/^\/check-b-[0-9a-f]{16}$/)]);
  });

  it("adds one object an hour for each member, deletes and lists nothing, and stays valid", async () => {
    const site = await Site.started();
    const { store } = site;
    await site.run(15_000);
    const [before, versions, identifications] = [{ ...store.requests }, { ...store.versions }, store.identifications];
    for (let step = 0; step < 240; step++) {
      await site.run(15_000, 15_000);
      expect(areWell(site)).toEqual([true, true]);
    }
    // The manual's figures for a month are 720 times these.
    expect(checksIn(store)).toHaveLength(4);
    expect(store.versions).toEqual({ count: versions.count + 80, bytes: versions.bytes + 80 * 300 });
    expect(store.requests.put + store.requests.create - before.put - before.create).toBe(160);
    expect(store.requests.get - before.get + store.identifications - identifications).toBe(806);
    expect([store.requests.delete, store.requests.list]).toEqual([0, 0]);
  });

  it.each<[ModelFault, string]>([
    ["unreachable", "no route"],
    ["denied", "denied"],
    ["unknown-key", "access key"],
    ["conflict", "in progress"],
    ["throttled", "too many"],
    ["unavailable", "request rate"],
    ["full", "disk full"],
    ["hangs", "did not respond"],
    ["loses-response", "no route"],
    ["late", "no route"],
    ["overwrites", "does not refuse"],
    ["discards", "different store"],
    ["truncates", "does not get what it has just stored"],
    ["alters", "is corrupt"],
    ["web-page", "is corrupt"],
  ])("fails within two minutes of the fault %s, and passes again after it", async (fault, words) => {
    const site = await Site.started();
    site.store.fault = () => fault;
    await site.run(119_000);
    for (const { report } of [site.a, site.b]) expect(report.problem ?? report.unverified).toContain(words);
    site.store.fault = () => undefined;
    await site.run(40_000);
    expect(areWell(site)).toEqual([true, true]);
  });

  it("finds each deleted record that a restarted member would miss", async () => {
    for (let deleted = 0; deleted <= 6; deleted++) {
      const site = new Site();
      for (let number = 1; number <= 6; number++) putRecord(site.store, number);
      await site.run(500);
      site.store.objects.delete(nameOf(deleted));
      await site.run(100_000, 10_000);
      const { problem } = site.a.report;
      await site.restartB();
      await site.run(500);
      const isMissed = site.b.report.record?.number !== 6;
      expect(problem).toBe(isMissed ? `its record ${nameOf(deleted)} is missing` : undefined);
      expect(isMissed).toBe(![3, 4, 5].includes(deleted));
    }
  });

  it("lets a member find the records beyond a gap", async () => {
    const site = new Site();
    for (const number of [1, 2]) putRecord(site.store, number);
    await site.run(500);
    putRecord(site.store, 4);
    await site.run(100_000, 10_000);
    expect(site.a.report.record?.number).toBe(4);
  });

  it("reports a full store once, and retries less and less often", async () => {
    const site = await Site.started();
    const { a, store, clock } = site;
    const seconds: number[] = [];
    store.fault = ({ operation, client }) => {
      if (operation === "put" && client === idA) seconds.push(Math.floor(clock.monotonicMs() / 1000));
      return "full";
    };
    await site.run(200_000);
    expect([seconds, a.keeper.totals.failures]).toEqual([[90, 91, 93, 97, 105, 121, 151, 181], 8]);
    store.fault = () => undefined;
    await site.run(20_000);
    expect(a.logs).toEqual([
      ["warn", "the witness fails its check", { ...fields, error: "disk full" }],
      ["info", "the witness passes its check again", fields],
    ]);
  });

  it("fails at a store that reports every name as existing", async () => {
    const site = new Site();
    site.store.fault = ({ operation, name }) =>
      void (operation === "create" && site.store.objects.set(name, Buffer.from("")));
    await site.run(500);
    expect(site.a.report.problem).toBe("it refuses a new name as if that existed");
  });

  it.each<[string, MemoryWitness["fault"]]>([
    ["refuses overwrites", ({ operation }) => (operation === "put" ? "denied" : undefined)],
    ["caches reads", () => "stale"],
  ])("uses new names at a store that %s", async (_, fault) => {
    const site = await Site.started();
    site.store.fault = fault;
    await site.run(100_000);
    expect([areWell(site), checksIn(site.store).length]).toEqual([[true, true], 4]);
  });

  it("fails if a cache hides a new record from the peer", async () => {
    const site = await Site.started();
    site.store.fault = ({ client }) => (client === idB ? "stale" : undefined);
    putRecord(site.store, 1);
    await site.run(100_000);
    expect(site.a.report.unverified).toContain("it does not find record 1");
  });

  it("has the peer read a record that it has not seen yet", async () => {
    const { a, b, store, clock } = await Site.started();
    await clock.advance(10_000);
    putRecord(store, 1);
    await a.keeper.check();
    expect([a.isWell, b.report.record?.number]).toEqual([true, 1]);
  });

  it("stores more bytes than a claim has", async () => {
    const { store } = await Site.started();
    const [id, large] = [2n ** 64n - 1n, 10 ** 9];
    const position = { term: large, index: Number.MAX_SAFE_INTEGER };
    const claim = { witness: address.id, number: large, term: large, position, members: [id], timeMs: 0 };
    const { length } = encodeRecord(claim as never, { cluster: id, member: id } as never);
    expect(store.objects.get(checksIn(store)[0] ?? "")?.length).toBeGreaterThan(length);
  });

  it("expires if no further one can begin", async () => {
    const site = await Site.started();
    site.a.wish = "watch";
    await site.run(114_000);
    expect(site.a.isWell).toBe(true);
    await site.run(1000);
    expect(site.a.report.unverified).toBe("no check has finished recently");
  });

  it("is repeated when the peer returns, and not sooner than usual while it is away", async () => {
    const site = await Site.started();
    site.isLinked = false;
    await site.run(120_000);
    expect([areWell(site), site.store.requests.put]).toEqual([[false, false], 2]);
    site.isLinked = true;
    await site.run(100);
    expect(areWell(site)).toEqual([true, true]);
  });

  it("stays valid while the peer is briefly silent, but is repeated for the next request", async () => {
    const site = await Site.started();
    site.isLinked = false;
    await site.run(300);
    expect(site.a.isWell).toBe(true);
    site.isLinked = true;
    site.b.store = copyOf(site.store);
    await site.a.keeper.check();
    expect(differ(site)).toEqual([true, true]);
  });

  it("is refused by a member with another witness, and to a stranger", async () => {
    const { a } = await Site.started();
    const ask = (name: string, from = idB) => a.askReadBack({ name, text: "" }, from);
    for (const name of [
      nameOf(1),
      `${"6e".repeat(16)}/check-b-1`,
      `${address.id}/check-b/../1`,
      `x/${address.id}/check-b`,
    ])
      expect(await ask(name)).toEqual({ error: "it has another witness" });
    expect(await ask(`${address.id}/check-b-1`, idA)).toEqual({ error: "it has not applied the latest change" });
  });
});

describe("a request for the status", () => {
  it("runs a check unless one has passed in the last ten seconds", async () => {
    const { a, store, clock } = await Site.started();
    store.fault = () => "full";
    await clock.advance(9000);
    await a.keeper.check();
    expect(a.isWell).toBe(true);
    await clock.advance(1000);
    await a.keeper.check();
    expect(a.report.problem).toBe("disk full");
    store.fault = () => undefined;
    await a.keeper.check();
    expect(a.isWell).toBe(true);
  });

  it("passes before the first tick", async () => {
    const { a } = new Site();
    await a.keeper.check();
    expect(a.isWell).toBe(true);
  });

  it("repeats a check that began before the peer had connected", async () => {
    const site = new Site();
    site.isLinked = false;
    site.a.keeper.ticked();
    site.isLinked = true;
    await site.a.keeper.check();
    expect(site.a.isWell).toBe(true);
  });

  it("does not wait long for a peer that does not answer", async () => {
    const site = new Site();
    site.losesQuestions = true;
    await site.run(100);
    let isOver = false;
    void site.a.keeper.check().then(() => {
      isOver = true;
    });
    await site.run(2300);
    expect(isOver).toBe(false);
    await site.run(300);
    expect(isOver).toBe(true);
    await site.run(8000);
    expect([site.a.report.unverified, checksIn(site.store).length]).toEqual(["its peer has not answered", 2]);
  });

  it("tests a write also if it meets a plain read", async () => {
    const site = await Site.started();
    await site.clock.advance(20_000);
    site.store.overwrites = true;
    site.a.keeper.ticked();
    await site.a.keeper.check();
    expect(site.a.report.problem).toContain("does not refuse");
  });
});

describe("a store that a member has not verified with its peer", () => {
  async function aloneAt(site: Site, store: MemoryWitness): Promise<boolean | undefined> {
    site.isLinked = false;
    await site.restartB(store);
    return (await claimsOf(site, site.b))[0];
  }

  it("gets no claim after a restart, which the verified one does", async () => {
    const site = await Site.started();
    const copy = copyOf(site.store);
    expect([await aloneAt(site, copy), copy.records]).toEqual([false, ["a,b"]]);
    expect(site.b.report.obstacle).toBe("unverified-store");
    expect(site.b.logs).toMatchObject([["warn", expect.any(String), { reason: "unverified-store" }]]);
    expect(await aloneAt(site, site.store)).toBe(true);
  });

  it("gets no claim if it replaces the store under a running member", async () => {
    const site = await Site.started();
    site.b.store = copyOf(site.store);
    expect(await claimsOf(site, site.a, site.b)).toEqual([true, false]);
  });

  it("gets no claim although its latest record names only this member", async () => {
    const site = await Site.started();
    putRecord(site.store, 1, { members: [idB] });
    expect(await aloneAt(site, copyOf(site.store))).toBe(false);
  });

  it.each([
    ["is missing", undefined],
    ["is corrupt", "{"],
    ["is about an earlier witness", "other"],
  ])("is any store if the note %s", async (_, note) => {
    const site = await Site.started();
    const other = site.notes.get(idB)?.replace(address.id, "0".repeat(32));
    site.notes.set(idB, (note === "other" ? other : note) as string);
    expect(await aloneAt(site, site.store)).toBe(false);
  });

  it("gets a claim from a member that has served alone under an earlier release", async () => {
    const site = new Site();
    putRecord(site.store, 1, { members: [idB] });
    expect(await aloneAt(site, site.store)).toBe(true);
  });

  it("is not one that has kept one of its marks", async () => {
    const site = await Site.started();
    site.store.marks = [...site.store.marks, "time 1"];
    await site.run(91_000);
    site.store.marks = ["another inode", "time 1"];
    expect(await aloneAt(site, site.store)).toBe(true);
  });

  it("is verified as soon as both members are found there, and the old one no longer is", async () => {
    const site = await Site.started();
    const copy = copyOf(site.store);
    for (const member of [site.a, site.b]) member.store = copy;
    await site.run(2000);
    expect(areWell(site)).toEqual([true, true]);
    expect([await aloneAt(site, site.store), await aloneAt(site, copy)]).toEqual([false, true]);
  });

  it("is confirmed to the peer only after the member has given up its old one", async () => {
    const site = await Site.started();
    const { b } = site;
    const request = { name: `${address.id}/check-a-1`, text: "new", record: 0 };
    b.store = copyOf(site.store);
    b.store.objects.set(request.name, Buffer.from("new"));
    b.isDiskFull = true;
    expect(await b.askReadBack(request, idA)).toEqual({ error: expect.stringContaining("ENOSPC") });
    b.isDiskFull = false;
    expect(await b.askReadBack(request, idA)).toEqual({ outcome: "read" });
    expect(await aloneAt(site, site.store)).toBe(false);
  });

  it("leaves the status unverified until the note is on disk", async () => {
    const site = new Site();
    site.b.isDiskFull = true;
    await site.run(2000);
    expect(site.b.report.unverified).toContain("ENOSPC");
    site.b.isDiskFull = false;
    await site.run(5000);
    expect([areWell(site), await aloneAt(site, site.store)]).toEqual([[true, true], true]);
  });
});

describe("members that see different stores", () => {
  it("both know it a second after a restart, and neither claims", async () => {
    const site = await divided();
    const { a, b } = site;
    expect(a.report.problem).toBe("its peer sees a different store at this URL");
    await site.run(200_000);
    expect([differ(site), a.logs]).toEqual([
      [true, true],
      [["warn", expect.stringContaining("will not claim"), fields]],
    ]);
    expect(checksIn(site.store).length).toBeLessThanOrEqual(4);
    expect(await claimsOf(site, a, b)).toEqual([false, false]);
    expect([a.store.records, b.store.records, b.raft.inputs]).toEqual([["a,b"], ["a,b"], []]);
  });

  it("know it within two minutes if the store changes under a running member", async () => {
    const site = await Site.started();
    site.b.store = copyOf(site.store);
    await site.run(91_000);
    expect(differ(site)).toEqual([true, true]);
  });

  it("abandon a campaign that has begun", async () => {
    const site = await Site.started();
    const { b } = site;
    b.wish = "claim";
    await site.run(500);
    expect(await b.askReadBack({ name: `${address.id}/check-a-1`, text: "" }, idA)).toEqual({ outcome: "created" });
    expect([await claimsOf(site, b), site.store.records]).toEqual([[false], ["a,b"]]);
  });

  it("still know it after a restart without the peer", async () => {
    const site = await divided();
    site.isLinked = false;
    await site.restartB();
    expect(await claimsOf(site, site.b)).toEqual([false]);
    expect(differ(site)).toEqual([true, true]);
  });

  it("store that knowledge later if the first attempt fails", async () => {
    const site = await Site.started();
    const copy = copyOf(site.store);
    copy.fault = ({ operation }) => (operation === "put" ? "unavailable" : undefined);
    await site.restartB(copy);
    await site.run(1000);
    copy.fault = () => undefined;
    site.isLinked = false;
    await site.run(100_000);
    expect(Buffer.from(copy.objects.get(`${address.id}/mismatch-b`) ?? []).toString()).toBe("a\n");
  });

  it("claim again once they see the same store, also after a restart", async () => {
    const site = await divided();
    site.a.store = site.b.store;
    await site.run(40_000);
    expect(areWell(site)).toEqual([true, true]);
    expect(site.b.logs.slice(1)).toEqual([["info", "both voters see the same witness again", fields]]);
    site.isLinked = false;
    await site.restartB();
    expect(await claimsOf(site, site.b)).toEqual([true]);
  });

  it("are not reconciled by a replica that follows in one direction", async () => {
    const site = await Site.started();
    const replica = copyOf(site.store);
    replica.fault = ({ name }) => {
      if (name.includes("/check-a")) replica.objects.set(name, site.store.objects.get(name) as Uint8Array);
      return undefined;
    };
    await site.restartB(replica);
    await site.run(2000);
    for (let round = 0; round < 20; round++) {
      expect(differ(site)).toEqual([true, true]);
      await site.run(10_000, 1000);
    }
  });

  it("forget it when the peer is replaced", async () => {
    const site = await divided();
    site.a.raft.confState.voters = [idA, 0xdn as never];
    expect(await claimsOf(site, site.a)).toEqual([true]);
  });
});

describe("a failed check does not prevent a failover if", () => {
  it.each<[string, (site: Site) => unknown, string]>([
    ["the peer has an empty store", (site) => site.restartB(new MemoryWitness()), "is missing"],
    [
      "the peer cannot reach the store",
      (site) => site.store.cutOff.add(idB),
      "cannot read what it has stored: no route",
    ],
    ["the peer does not answer", (site) => Object.assign(site, { losesQuestions: true }), "has not answered"],
    ["an old record is missing", (site) => site.store.objects.delete(nameOf(0)), "is missing"],
    [
      "the peer's reads lag",
      ({ store }) => {
        // Its cache holds that each new name is missing.
        const open = store.open.bind(store);
        store.open = (id) => ({ ...open(id), ...(id === idB && { read: lagging(open(id).read) }) });
      },
      "does not get what it has just stored",
    ],
    [
      "the peer cannot write to its copy",
      (site) => {
        site.b.store = copyOf(site.store);
        site.b.store.readOnly.add(idB);
      },
      "access was denied",
    ],
  ])("%s", async (_, spoil, words) => {
    const site = new Site();
    putRecord(site.store, 1);
    await site.run(500);
    await spoil(site);
    await site.run(105_000);
    expect(site.a.report.unverified).toContain(words);
    expect(await claimsOf(site, site.a)).toEqual([true]);
  });

  const lagging =
    (read: (name: string, signal: AbortSignal) => Promise<Uint8Array | undefined>): typeof read =>
    async (name, signal) =>
      name.includes("/check-") ? undefined : read(name, signal);

  it("an object was deleted before the peer read it, two seconds earlier", async () => {
    const site = await Site.started();
    const { a, b, store } = site;
    await site.run(20_000);
    store.fault = ({ operation, name }) => {
      if (operation !== "get" || !name.includes("/check-a")) return;
      store.objects.delete(name);
      store.fault = () => undefined;
    };
    await a.keeper.check();
    expect(differ(site)).toEqual([true, true]);
    await site.run(2000);
    expect([areWell(site), await claimsOf(site, b)]).toEqual([[true, true], [true]]);
  });

  it("its own calls hang", async () => {
    const site = await Site.started();
    site.store.fault = ({ name }) => (name.includes("/check-") ? "hangs" : undefined);
    await site.run(89_000);
    await site.run(1000);
    expect([await claimsOf(site, site.a), site.store.hanging]).toEqual([[true], 2]);
  });
});
