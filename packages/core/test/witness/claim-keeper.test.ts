import { describe, expect, it } from "vitest";
import { address, idA, idB, nameOf, putRecord, Site } from "./support/site.js";

const isRecord = ({ operation, name }: { operation: string; name: string }) =>
  operation === "create" && name.endsWith(".json");

/** Member a has claimed record 1, and member b is back. */
async function servingAlone(): Promise<Site> {
  const site = await Site.started();
  site.a.wish = "claim";
  await site.run(500);
  site.a.wish = "rest";
  for (const list of [site.a.told, site.a.logs, site.a.spans]) list.length = 0;
  return site;
}

/** Member b has begun a term for its claim, and its vote is not stored yet. */
async function campaigning(): Promise<Site> {
  const site = await Site.started();
  site.b.wish = "claim";
  await site.run(500);
  expect(site.b.raft.inputs).toEqual([{ kind: "campaign", skipsPreVote: true }]);
  return site;
}

describe("a claim", () => {
  it("makes the leader a quorum by itself", async () => {
    const site = await Site.started();
    const { a, b, store } = site;
    expect([a.keeper.voters, a.keeper.policyFacts]).toEqual([{ ids: [idA, idB] }, { namesOnlySelf: false }]);
    a.wish = "claim";
    await site.run(2000);
    expect([store.records, a.raft.inputs]).toEqual([["a,b", "a"], [{ kind: "act-alone", term: 2 }]]);
    expect(a.told).toEqual(["step", "claimed 2", "step"]);
    expect(a.keeper.totals).toEqual({ claims: 1, releases: 0, failures: 0 });
    expect(a.logs).toEqual([["warn", expect.stringContaining("claimed"), { "witness-record": 1, "raft.term": 2 }]]);
    expect(a.spans).toEqual([
      { name: "core.witness-claim", root: true, "witness.record": 1, "raft.term": 2, outcome: "created" },
    ]);
    expect(a.report).toMatchObject({ ...address, isAlone: true, record: { number: 1 }, lastIndex: 10 });
    expect([a.keeper.policyFacts, b.keeper.policyFacts]).toEqual([{ namesOnlySelf: true }, { namesOnlySelf: false }]);
    expect([a.keeper.voters.soloVoter, b.keeper.voters.soloVoter, b.report.obstacle]).toEqual([
      idA,
      idA,
      "not-current",
    ]);
  });

  it("that is lost to the peer does not count", async () => {
    const site = await Site.started();
    const { a, store } = site;
    store.fault = (request) => void (isRecord(request) && putRecord(store, 1, { members: [idB] }));
    a.wish = "claim";
    await site.run(3000);
    expect([store.records, a.raft.inputs, a.keeper.totals.claims]).toEqual([["a,b", "b"], [], 0]);
    expect(a.spans).toMatchObject([{ outcome: "failed" }]);
    const fields = { reason: "not-current", "witness-record": 1, "witness-index": 10, "last-index": 10 };
    expect(a.logs).toEqual([["warn", expect.stringContaining("cannot claim at the witness"), fields]]);
  });

  it.each(["loses-response", "late", "hangs", "conflict", "full", "throttled"] as const)(
    "does not count when the store's fault is %s, and is repeated",
    async (fault) => {
      const site = await Site.started();
      const { a, store } = site;
      store.fault = (request) => (isRecord(request) ? fault : undefined);
      a.wish = "claim";
      await site.run(3000);
      expect(a.raft.inputs).toEqual([]);
      expect(a.keeper.totals.failures).toBeGreaterThan(0);
      store.fault = () => undefined;
      store.deliverLate();
      await site.run(3000);
      expect(a.raft.isActingAlone).toBe(true);
    },
  );

  it("of a follower waits for its stored vote", async () => {
    const site = await campaigning();
    const { b, store, clock } = site;
    await site.run(1000);
    expect(store.records).toEqual(["a,b"]);
    b.raft.isOwnVoteStored = true;
    b.keeper.handleRaftEvent({ kind: "became-candidate" } as never);
    await clock.advance(1);
    expect(store.records).toEqual(["a,b"]);
    b.keeper.handleRaftEvent({ kind: "vote-counted" } as never);
    await clock.advance(1);
    expect([store.records, b.raft.inputs.at(-1)]).toEqual([["a,b", "b"], { kind: "act-alone", term: 3 }]);
    expect(b.spans).toHaveLength(1);
  });

  it("of a follower waits for the end of the old leader's lease", async () => {
    const site = await campaigning();
    const { b, store } = site;
    b.raft.isOwnVoteStored = true;
    b.voteDelay.remainingMs = 1;
    await site.run(1000);
    expect(store.records).toEqual(["a,b"]);
    b.voteDelay.remainingMs = 0;
    await site.run(100);
    expect(store.records).toEqual(["a,b", "b"]);
  });

  it("shields a candidate from refusals and further campaigns", async () => {
    const { a, b } = await campaigning();
    const message = (kind: string, isGranted: boolean) => ({ kind: "message", message: { kind, isGranted } });
    const inputs = [
      ...[{ kind: "tick" }, { kind: "campaign" }, message("vote-response", false)],
      ...[{ kind: "propose" }, message("vote-response", true), message("append", false)],
    ];
    const dropped = ({ keeper }: typeof a) => inputs.filter((input) => keeper.shouldDrop(input as never));
    expect(dropped(b)).toEqual(inputs.slice(0, 3));
    [a.raft.role, b.raft.role] = ["candidate", "follower"];
    expect([dropped(a), dropped(b)]).toEqual([[], []]);
  });

  it("is void if the term has ended before the store responds", async () => {
    const site = await Site.started();
    const { a, store } = site;
    store.fault = (request) => void (isRecord(request) && Object.assign(a.raft, { role: "follower", term: 3 }));
    a.wish = "claim";
    await site.run(300);
    expect([store.records, a.raft.isActingAlone, a.told.includes("claimed 2")]).toEqual([["a,b", "a"], false, false]);
  });

  it("is repeated once Raft has stopped acting alone", async () => {
    const site = await servingAlone();
    Object.assign(site.a, { wish: "claim" }).raft.isActingAlone = false;
    await site.run(500);
    expect([site.store.records, site.a.raft.isActingAlone]).toEqual([["a,b", "a", "a"], true]);
  });

  it("is sent once to a slow store", async () => {
    const site = await Site.started();
    site.slowDown(400);
    site.a.wish = "claim";
    await site.run(4000);
    expect([site.store.records, site.a.raft.inputs.length, site.a.spans.length]).toEqual([["a,b", "a"], 1, 1]);
  });
});

describe("a release", () => {
  it("ends acting alone first, and then waits for the peer's log", async () => {
    const site = await servingAlone();
    const { a, store } = site;
    Object.assign(a, { wish: "release" }).raft.peerMatch = 9;
    await site.run(1000);
    expect([store.records, a.raft.inputs.at(-1)]).toEqual([["a,b", "a"], { kind: "stop-acting-alone" }]);
    a.raft.peerMatch = 10;
    await site.run(2000);
    expect([store.records, a.told.filter((text) => text !== "step")]).toEqual([["a,b", "a", "a,b"], ["releasing"]]);
    expect(a.keeper.totals).toEqual({ claims: 1, releases: 1, failures: 0 });
    expect(a.logs).toEqual([["info", expect.stringContaining("both voters"), { "witness-record": 2, "raft.term": 2 }]]);
    expect(a.spans).toMatchObject([
      { name: "core.witness-release", root: true, "witness.record": 2, outcome: "created" },
    ]);
  });

  it("does not begin while the witness is unreachable", async () => {
    const site = await servingAlone();
    site.store.cutOff.add(idA);
    await site.run(1000);
    site.a.wish = "release";
    await site.run(2000);
    expect(site.a.raft.isActingAlone).toBe(true);
  });

  it("renews a record after an hour, if there were writes", async () => {
    const site = await Site.started();
    const { a, store, clock } = site;
    a.wish = "release";
    const recordsAfter = async (ms: number, index: number): Promise<number> => {
      a.progress.applied.index = index;
      await clock.advance(ms);
      await site.run(1000);
      return store.records.length;
    };
    expect(await recordsAfter(0, 11)).toBe(1);
    expect(await recordsAfter(3_590_000, 11)).toBe(1);
    expect(await recordsAfter(10_000, 10)).toBe(1);
    expect(await recordsAfter(0, 11)).toBe(2);
    expect(await recordsAfter(10_000, 11)).toBe(2);
  });
});

describe("a stop", () => {
  const stopMs = async (site: Site, member = site.a): Promise<number> => {
    const startMs = site.clock.monotonicMs();
    let endMs = Number.NaN;
    void member.keeper.prepareStop().then(() => {
      endMs = site.clock.monotonicMs();
    });
    await site.run(4000);
    return endMs - startMs;
  };

  it("releases a peer that is not healthy yet", async () => {
    const site = await servingAlone();
    site.a.wish = "may-release";
    await site.run(1000);
    expect(site.store.records).toEqual(["a,b", "a"]);
    expect(await stopMs(site)).toBeLessThan(500);
    expect(site.store.records).toEqual(["a,b", "a", "a,b"]);
  });

  it("waits three periods at most for a record that names the peer", async () => {
    const site = await servingAlone();
    expect(await stopMs(site)).toBe(3000);
    expect(site.store.records).toEqual(["a,b", "a"]);
    expect(site.a.keeper.prepareStop()).toBe(site.a.keeper.prepareStop());
  });

  it.each<[string, (site: Site) => unknown]>([
    ["the peer is away", (site) => Object.assign(site, { isLinked: false })],
    ["the witness is unreachable", (site) => site.store.cutOff.add(idA)],
    ["there is no second voter", (site) => Object.assign(site.a.raft.confState, { voters: [idA] })],
  ])("does not wait if %s", async (_, change) => {
    const site = await servingAlone();
    change(site);
    expect(await stopMs(site)).toBe(0);
  });

  it("abandons a campaign, and begins no claim", async () => {
    const site = await campaigning();
    site.b.raft.isOwnVoteStored = true;
    site.isLinked = false;
    await stopMs(site, site.b);
    expect([site.store.records, site.b.raft.inputs.length]).toEqual([["a,b"], 1]);
    expect(site.b.spans).toMatchObject([{ outcome: "failed" }]);
  });

  it("closes the store, and ignores a claim that lands later", async () => {
    const site = await Site.started();
    const { a, store } = site;
    store.fault = (request) => void (isRecord(request) && a.keeper.stop());
    a.wish = "claim";
    await site.run(1000);
    expect([a.raft.inputs, a.openStores, a.keeper.report(), a.keeper.policyFacts]).toEqual([
      [],
      0,
      undefined,
      undefined,
    ]);
    expect(a.spans).toMatchObject([{ outcome: "failed" }]);
    a.keeper.stop();
    await a.keeper.check();
  });
});

describe("the member that may be acting alone", () => {
  it.each([
    [{ isLinked: false, isCutOff: true, role: "follower" }, idA],
    [{ isLinked: true, isCutOff: true, role: "follower" }, undefined],
    [{ isLinked: false, isCutOff: false, role: "follower" }, undefined],
    [{ isLinked: false, isCutOff: true, role: "leader" }, undefined],
  ])("for a member with %o is %s", async ({ isLinked, isCutOff, role }, soloVoter) => {
    const site = await Site.started();
    if (isCutOff) site.store.cutOff.add(idB);
    Object.assign(site, { isLinked }).b.raft.role = role;
    await site.run(2000);
    expect(site.b.keeper.voters).toEqual({ ids: [idA, idB], soloVoter });
  });

  it.each([[[idA]], [[idA, 0xcn]], [[idA, idB, 0xcn]]])(
    "is unknown to member b among the voters %o",
    async (voters) => {
      const site = await servingAlone();
      Object.assign(site.b.raft.confState, { voters });
      await site.run(2000);
      expect([site.b.keeper.voters.soloVoter, site.b.report.unverified]).toEqual([undefined, undefined]);
    },
  );
});

describe("reads", () => {
  /** Of member a, in a minute that begins after `afterMs`. */
  async function readsPerMinute(site: Site, afterMs: number): Promise<number> {
    await site.run(afterMs, 250);
    const next = nameOf((site.a.report.record?.number ?? 0) + 1);
    let reads = 0;
    const { fault } = site.store;
    site.store.fault = (request) => {
      if (request.client === idA && request.name === next) reads++;
      return fault(request);
    };
    await site.run(60_000, 250);
    return reads;
  }

  it("become rare while nothing changes, and frequent again in a new term", async () => {
    const site = await Site.started();
    expect(await readsPerMinute(site, 200_000)).toBe(1);
    site.a.raft.term++;
    expect(await readsPerMinute(site, 0)).toBeGreaterThan(6);
  });

  it.each<[string, (site: Site) => unknown]>([
    ["the peer is failing", (site) => Object.assign(site.a, { wish: "watch" })],
    ["the record names only the peer", (site) => putRecord(site.store, 1, { members: [idB] })],
    ["the witness is unreachable", (site) => site.store.cutOff.add(idA)],
  ])("come every five periods while %s", async (_, change) => {
    const site = await Site.started();
    change(site);
    expect(await readsPerMinute(site, 100_000)).toBe(12);
  });

  it("that fail are logged once, counted and reported", async () => {
    const site = new Site();
    const { a, store } = site;
    expect(a.report).toMatchObject({ record: undefined, checkedAgoMs: undefined, obstacle: undefined });
    await site.run(100);
    store.cutOff.add(idA);
    await site.run(1000);
    expect(a.report).toMatchObject({ problem: "no route to the store", checkedAgoMs: 1100 });
    expect(a.keeper.totals.failures).toBe(3);
    store.cutOff.clear();
    await site.run(1000);
    expect(a.logs).toEqual([
      ["warn", "cannot use the witness", { "witness-url": address.url, error: "no route to the store" }],
      ["info", "the witness responds again", { "witness-url": address.url }],
    ]);
  });

  it("that succeed do not end the problem of a store that refuses writes", async () => {
    const site = new Site();
    site.store.readOnly.add(idA);
    await site.run(3000);
    expect([site.a.report.problem, site.a.logs.length]).toEqual(["access was denied", 1]);
  });

  it("precede a claim, unless the last one is recent", async () => {
    const site = await Site.started();
    await site.run(20_000);
    putRecord(site.store, 1, { members: [idB] });
    site.a.wish = "claim";
    await site.run(500);
    expect(site.a.spans).toEqual([]);
  });

  it("for the status are shared by concurrent requests", async () => {
    const { a, store } = await Site.started();
    const before = store.requests.create;
    await Promise.all([a.keeper.check(), a.keeper.check(), a.keeper.check()]);
    expect(store.requests.create - before).toBe(1);
  });
});

describe("the removal of the witness", () => {
  const remove = ({ membership, keeper }: Site["a"]): Promise<string | undefined> => {
    membership.witness = undefined;
    keeper.membersChanged();
    return keeper.retired;
  };

  it("ends acting alone, and both members agree on one final record", async () => {
    const { a, b, store } = await servingAlone();
    a.keeper.membersChanged();
    expect([a.told, await a.keeper.retired]).toEqual([[], undefined]);
    expect(await Promise.all([remove(a), remove(b)])).toEqual([undefined, undefined]);
    expect([store.records, a.told, a.logs]).toEqual([["a,b", "a", ""], ["stop-acting-alone"], []]);
    expect([a.openStores, a.keeper.report(), b.keeper.voters]).toEqual([0, undefined, { ids: [idA, idB] }]);
  });

  it("makes a claim at the former witness void", async () => {
    const site = await Site.started();
    const { a, store } = site;
    store.fault = (request) => {
      if (!isRecord(request)) return;
      a.membership.witness = { ...address, id: "6e".repeat(16) };
      a.keeper.membersChanged();
    };
    a.wish = "claim";
    await site.run(500);
    expect([a.raft.inputs, a.spans]).toMatchObject([[], [{ outcome: "failed" }]]);
  });

  it("retries every ten seconds for an hour, and warns once", async () => {
    const { a, store, clock } = await Site.started();
    store.cutOff.add(idA);
    store.reads = 0;
    expect(await remove(a)).toBe("no route to the store");
    await clock.advance(3_589_000);
    expect([store.reads, a.openStores]).toEqual([2 * 359, 1]);
    await clock.advance(100_000);
    expect([store.reads, a.openStores]).toEqual([2 * 360, 0]);
    const fields = { "witness-url": address.url, error: "no route to the store" };
    expect(a.logs).toEqual([["warn", expect.stringContaining("final record"), fields]]);
  });

  it("gives up an attempt after three lost races", async () => {
    const { a, store } = await Site.started();
    store.fault = (request) => void (isRecord(request) && putRecord(store, store.records.length));
    expect([await remove(a), store.records.length]).toEqual(["another member keeps writing records", 4]);
  });

  it.each(["during", "after"])("writes nothing if the member stops %s the first attempt", async (when) => {
    const { a, store, clock } = await Site.started();
    if (when === "after") store.cutOff.add(idA);
    const retired = remove(a);
    if (when === "after") await retired;
    a.keeper.stop();
    store.cutOff.clear();
    await retired;
    store.reads = 0;
    await clock.advance(60_000);
    expect([store.records, store.reads, a.openStores, a.logs.length]).toEqual([
      ["a,b"],
      0,
      0,
      when === "after" ? 1 : 0,
    ]);
  });

  it("stops retrying when the next witness is removed too", async () => {
    const { a, store } = await Site.started();
    store.cutOff.add(idA);
    await remove(a);
    a.membership.witness = { ...address, id: "6e".repeat(16) };
    a.keeper.membersChanged();
    await remove(a);
    expect(a.openStores).toBe(1);
  });
});
