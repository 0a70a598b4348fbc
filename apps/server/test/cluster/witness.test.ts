import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { MemberId } from "@quorate/common";
import { PeerMessenger } from "@quorate/core/peers";
import { MemoryWitness } from "@quorate/core/test/memory-witness";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { MemberOptions } from "../../src/lifecycle/start/open-member.js";
import { clusters } from "../support/clusters.js";
import { first, migratingCluster } from "../support/migrating-cluster.js";

const mustStart = clusters();
const url = "s3://bucket/prefix";

async function build({ members = 2, isReconfigStrict = true } = {}) {
  const options: Partial<MemberOptions> = { isReconfigStrict };
  const store = new MemoryWitness();
  const storeOf = new Map<MemberId, MemoryWitness>();
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  const harness = await mustStart({
    members,
    tracer: () => tracer,
    options: () => options,
    ports: ({ member }) => ({ openWitness: () => (storeOf.get(member) ?? store).open(member) }),
  });
  const leader = await harness.led();
  const follower = harness.founders.find((id) => id !== leader) as MemberId;
  const errorOf = async (at: MemberId, method: string, request = {}): Promise<string | undefined> => {
    const response = await harness.ask(at, method, request);
    return "error" in response ? response.error.message : undefined;
  };
  return { harness, cluster: harness.cluster, store, storeOf, leader, follower, errorOf, options, exporter };
}

async function witnessed({ isReconfigStrict = true } = {}) {
  const built = await build({ isReconfigStrict });
  const { harness, cluster, follower } = built;
  await cluster.advance(5000);
  await harness.must(follower, "Witness/Add", { url });
  await cluster.advance(1000);
  /** @returns how long a write takes. */
  const put = async (at: MemberId, value = "1"): Promise<number> => {
    const startMs = cluster.clock.monotonicMs();
    await harness.must(at, "KV/Put", { key: "a", value });
    return cluster.clock.monotonicMs() - startMs;
  };
  const read = async (at: MemberId) => (await harness.must(at, "KV/Range", { key: "a" })).kvs;
  return { ...built, put, read };
}

describe("two voters with a witness", () => {
  it.each([
    ["leader", "process", 500],
    ["leader", "power", 1500],
    ["follower", "process", 500],
    ["follower", "power", 1000],
  ] as const)("continue when the %s ends by its %s, and become redundant again", async (role, by, withinMs) => {
    const { harness, cluster, store, put, read, ...roles } = await witnessed();
    const [victim, survivor] = [roles[role], roles[role === "leader" ? "follower" : "leader"]];
    await put(victim);
    cluster.crash(victim, by);
    expect(await put(survivor, "2")).toBeLessThan(withinMs);
    await harness.start(victim);
    await cluster.advance(3000);
    expect(store.records).toEqual(["1,2", `${survivor}`, "1,2"]);
    cluster.crash(survivor, "power");
    expect(await read(victim)).toMatchObject([{ value: "2" }]);
  });

  it("export a span for a claim and for its release", async () => {
    const { harness, cluster, leader, follower, put, exporter } = await witnessed();
    cluster.crash(leader, "power");
    await put(follower);
    await harness.start(leader);
    await cluster.advance(3000);
    const spans = exporter.getFinishedSpans().filter(({ name }) => name.startsWith("core.witness"));
    expect(spans).toMatchObject([
      { name: "core.witness-claim", attributes: { "witness.record": 1, outcome: "created" } },
      { name: "core.witness-release", attributes: { "witness.record": 2, outcome: "created" } },
    ]);
  });

  it("wait for the member that has served alone, which continues after its restart", async () => {
    const { harness, cluster, store, leader, follower, put, read, errorOf } = await witnessed();
    cluster.crash(follower, "power");
    await put(leader);
    cluster.crash(leader, "power");
    harness.launch(follower);
    await cluster.advance(20_000);
    expect(await errorOf(follower, "KV/Range", { key: "a" })).toBeDefined();
    expect(harness.member(follower).core.witness.report()).toMatchObject({ obstacle: "not-current" });
    cluster.crash(follower, "process");
    await harness.start(leader);
    expect(await read(leader)).toMatchObject([{ value: "1" }]);
    expect(store.records).toEqual(["1,2", `${leader}`, `${leader}`]);
  });

  it("give each other five seconds at a start, and then continue alone", async () => {
    const { harness, cluster, store, leader, follower, put } = await witnessed();
    for (const id of [leader, follower]) cluster.crash(id, "power");
    harness.launch(follower);
    await cluster.advance(4500);
    expect(store.records).toEqual(["1,2"]);
    expect(await put(follower)).toBeLessThan(2000);
  });

  it.each([
    ["is emptied", (store: MemoryWitness) => store.objects.clear(), "is missing"],
    ["refuses writes", (store: MemoryWitness, id: MemberId) => store.readOnly.add(id), "access was denied"],
    ["overwrites", (store: MemoryWitness) => Object.assign(store, { overwrites: true }), "does not refuse"],
  ])("notice by themselves that the store %s, and do not claim there", async (_, spoil, problem) => {
    const { harness, cluster, store, leader, follower, put, errorOf } = await witnessed();
    spoil(store, leader);
    await cluster.advance(125_000);
    expect(harness.member(leader).core.witness.report()?.problem).toContain(problem);
    await put(leader);
    cluster.crash(follower, "power");
    expect(await errorOf(leader, "KV/Put", { key: "a" })).toContain("timed out");
  });

  it("do not claim after one has restarted with a copy of the store, until both see the same again", async () => {
    const { harness, cluster, store, storeOf, leader, follower, put, errorOf } = await witnessed();
    const restart = async (): Promise<void> => {
      cluster.crash(follower, "process");
      await harness.start(follower);
      await cluster.advance(3000);
    };
    const copy = new MemoryWitness().copyFrom(store);
    storeOf.set(follower, copy);
    await restart();
    const different = { kind: "witness-unusable", sentence: expect.stringContaining("see different stores") };
    expect(await harness.must(leader, "Witness/Status", {})).toMatchObject({ findings: [different, different] });
    const records = [store.records, copy.records];
    cluster.network.partition([[leader]]);
    for (const id of [leader, follower]) expect(await errorOf(id, "KV/Put", { key: "a" })).toBeDefined();
    expect([store.records, copy.records]).toEqual(records);

    cluster.network.heal();
    storeOf.clear();
    await restart();
    await put(leader);
    cluster.crash(follower, "power");
    expect(await put(leader)).toBeLessThan(1500);
  });

  it("do not claim at a copy of the store, which lacks the claim of a peer that has failed since", async () => {
    const { harness, cluster, store, storeOf, leader, follower, put, errorOf } = await witnessed();
    const copy = new MemoryWitness().copyFrom(store);
    cluster.crash(follower, "process");
    await put(leader);
    cluster.crash(leader, "power");
    storeOf.set(follower, copy);
    await cluster.finished(cluster.start(follower));
    await cluster.advance(30_000);
    expect([copy.records.length, harness.member(follower).core.witness.report()?.obstacle]).toEqual([
      1,
      "unverified-store",
    ]);
    storeOf.clear();
    await harness.start(leader);
    expect(await errorOf(leader, "KV/Put", { key: "a" })).toBeUndefined();
  });

  it("elect a leader when the one with the shorter log claims at a slow store", async () => {
    const { harness, cluster, store, leader, follower, put } = await witnessed();
    for (const id of [leader, follower]) store.cutOff.add(id);
    cluster.network.partition([[leader]]);
    harness.begin(leader, "KV/Put", { key: "b" });
    await cluster.advance(4000);
    store.delay = () => new Promise((resolve) => cluster.clock.after(50, resolve));
    store.cutOff.delete(follower);
    await cluster.until(() => harness.member(follower).core.witness.report()?.problem === undefined);
    cluster.network.heal();
    expect(await put(follower)).toBeLessThan(500);
    expect(store.records.slice(0, 2)).toEqual(["1,2", `${follower}`]);
  });

  it("leave the claim to the follower while the leader's own removal is pending", async () => {
    const { harness, cluster, store, leader, follower, put } = await witnessed({ isReconfigStrict: false });
    harness.begin(leader, "Cluster/MemberRemove", { ID: `${leader}` });
    await cluster.until(() => harness.member(leader).core.witness.report()?.obstacle === "pending-change");
    cluster.network.partition([[leader]]);
    await cluster.advance(1500);
    await put(follower);
    expect(store.records).toEqual(["1,2", `${follower}`]);
  });

  it("refuse to remove the member that serves alone, although its peer seems connected", async () => {
    const { cluster, leader, follower, put, errorOf } = await witnessed();
    cluster.network.impair(leader, follower, { isCut: true });
    expect(await errorOf(leader, "Cluster/MemberRemove", { ID: `${leader}` })).toContain("unhealthy cluster");
    await put(leader);
  });

  it("continue after a crash during the removal of the lost machine", async () => {
    const { harness, cluster, leader, follower, put } = await witnessed();
    cluster.crash(follower, "power");
    await put(leader);
    const lastIndex = () => harness.member(leader).core.witness.report()?.lastIndex ?? 0;
    const before = lastIndex();
    cluster.machine(leader).syncMs = { min: 50, max: 50 };
    harness.begin(leader, "Cluster/MemberRemove", { ID: `${follower}` });
    await cluster.until(() => lastIndex() > before);
    await cluster.advance(10);
    cluster.crash(leader, "process");
    await harness.start(leader);
    expect(harness.member(leader).state.membership.voters()).toMatchObject([{ id: leader }]);
  });

  it("refuse a third voter, also through the follower, but no learner", async () => {
    const { harness, follower, errorOf } = await witnessed();
    const rejection = "cannot have a third voter";
    expect(await errorOf(follower, "Cluster/MemberAdd", { peerURLs: ["http://10.0.0.9:2380"] })).toContain(rejection);
    const learner = await harness.join(follower, { isLearner: true });
    await harness.level();
    expect(await errorOf(follower, "Cluster/MemberPromote", { ID: `${learner}` })).toContain(rejection);
  });

  it("keep a follower that is slow but makes progress", async () => {
    const { harness, cluster, store, leader, follower } = await witnessed();
    cluster.machine(follower).syncMs = { min: 250, max: 300 };
    for (let i = 0; i < 100; i++) {
      harness.begin(leader, "KV/Put", { key: `${i}` });
      await cluster.advance(50);
    }
    expect(store.records).toEqual(["1,2"]);
  });

  it("release later each time that the peer fails again at once", async () => {
    const { cluster, store, follower } = await witnessed();
    const delays = [];
    for (let round = 0; round < 4; round++) {
      cluster.pause(follower);
      await cluster.advance(1500);
      cluster.wake(follower);
      const wokeMs = cluster.clock.monotonicMs();
      await cluster.until(() => store.records.at(-1) === "1,2");
      delays.push(Math.floor((cluster.clock.monotonicMs() - wokeMs) / 5000));
    }
    expect(delays).toEqual([0, 1, 2, 4]);
  });

  it("renew the record each hour in which there were writes", async () => {
    const { harness, cluster, store, leader, put } = await witnessed();
    await put(leader);
    // The pause spares the ticks of an hour.
    for (const id of harness.founders) cluster.pause(id);
    await cluster.advance(3_590_000);
    for (const id of harness.founders) cluster.wake(id);
    await cluster.advance(5000);
    expect(store.records).toEqual(["1,2"]);
    await cluster.advance(10_000);
    expect(store.records).toEqual(["1,2", "1,2"]);
  });

  it("survive the next failure once a lost machine is replaced", async () => {
    const { harness, cluster, store, leader, follower, put } = await witnessed();
    cluster.crash(leader, "power");
    await put(follower);
    await harness.must(follower, "Cluster/MemberRemove", { ID: `${leader}` });
    const added = await harness.join(follower);
    await cluster.until(() => store.records.at(-1)?.includes(added.toString(16)) === true);
    cluster.crash(follower, "power");
    expect(await put(added)).toBeLessThan(1500);
  });

  it("have no witness after a forced start, and the abandoned member cannot claim", async () => {
    const { harness, cluster, store, leader, follower, put, options } = await witnessed();
    cluster.crash(follower, "power");
    await put(leader);
    cluster.crash(leader, "power");
    Object.assign(options, { forcesNewCluster: true });
    await harness.start(follower);
    await cluster.advance(1000);
    expect(harness.member(follower).state.membership.witness).toBeUndefined();
    cluster.crash(follower, "process");
    Object.assign(options, { forcesNewCluster: false });
    harness.launch(leader);
    await cluster.advance(20_000);
    expect([harness.leader, store.records]).toEqual([undefined, ["1,2", `${leader}`, ""]]);
  });
});

describe("witness add", () => {
  it.each([1, 3])("refuses %i voters", async (members) => {
    const { errorOf, leader } = await build({ members });
    expect(await errorOf(leader, "Witness/Add", { url })).toContain(
      `exactly two voters, and the cluster has ${members}`,
    );
  });

  it("refuses an unfinished migration", async () => {
    const { harness } = await migratingCluster(mustStart, "3.7.1");
    const response = await harness.ask(first, "Witness/Add", { url });
    expect(response).toMatchObject({
      error: { message: expect.stringContaining("migration from etcd is not finished") },
    });
  });

  it("refuses stores that are unfit, and says why", async () => {
    const { errorOf, leader, follower, store, storeOf, harness } = await build();
    const add = () => errorOf(leader, "Witness/Add", { url });
    store.cutOff.add(follower);
    expect(await add()).toContain(`member m${follower} cannot use the witness: no route to the store`);
    store.cutOff.clear();
    store.overwrites = true;
    expect(await add()).toContain("does not refuse a second creation");
    store.overwrites = false;
    storeOf.set(follower, new MemoryWitness());
    expect(await add()).toContain("do not see the same store");
    expect([store.records, harness.member(leader).state.membership.witness]).toEqual([[], undefined]);
    storeOf.clear();
    expect(await add()).toBeUndefined();
    expect(await add()).toContain(`the cluster has the witness ${url}`);
  });

  it("refuses a member that declares no support", async () => {
    const undeclared = vi.spyOn(PeerMessenger.prototype, "capabilities", "get").mockReturnValue(["leader-lease"]);
    onTestFinished(() => undeclared.mockRestore());
    const { errorOf, leader, follower } = await build();
    expect(await errorOf(leader, "Witness/Add", { url })).toContain(
      `m${follower} is being repaired, or runs a release`,
    );
  });
});

describe("witness remove", () => {
  it("is refused while the cluster depends on the claim", async () => {
    const { cluster, leader, follower, put, errorOf } = await witnessed();
    cluster.crash(follower, "power");
    await put(leader);
    expect(await errorOf(leader, "Witness/Remove")).toContain(`m${follower} does not respond`);
    await put(leader);
  });

  it("is refused while the peer responds but cannot keep up", async () => {
    const { cluster, leader, follower, put, errorOf } = await witnessed();
    cluster.machine(follower).disk.stall();
    await put(leader);
    expect(await errorOf(leader, "Witness/Remove")).toContain(`m${follower} is behind`);
    cluster.machine(follower).disk.resume();
  });

  it("writes the final record, after which a quorum needs both again", async () => {
    const { harness, cluster, store, leader, follower, errorOf } = await witnessed();
    expect(await harness.must(follower, "Witness/Remove", {})).toMatchObject({ warning: "" });
    expect(store.records).toEqual(["1,2", ""]);
    cluster.crash(follower, "power");
    expect(await errorOf(leader, "KV/Put", { key: "a" })).toContain("timed out");
  });

  it("succeeds without the witness, and writes the final record once that is back", async () => {
    const { harness, cluster, store, leader, follower } = await witnessed();
    for (const id of [leader, follower]) store.cutOff.add(id);
    expect((await harness.must(leader, "Witness/Remove", {})).warning).toContain("no route to the store");
    store.cutOff.clear();
    await cluster.advance(11_000);
    expect(store.records).toEqual(["1,2", ""]);
  });
});
