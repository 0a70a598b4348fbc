import { type MemberId, silentLogger } from "@quorate/common";
import { PendingRequests } from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import { encodeMigrationFinish, type Fault } from "@quorate/state-machine";
import { describe, expect, it, vi } from "vitest";
import { DivergenceCheck } from "../../src/migration/divergence-check.js";
import { FinishRequests } from "../../src/migration/finish-request.js";
import { describeMembers } from "../../src/migration/migration-status.js";
import { migratingState, unstored } from "./migrating-state.js";

/** `offsets` are added to m1's hash in successive scans, and the last one repeats. A "silent" peer never responds. */
type Peer = Readonly<{ runs?: "etcd" | "silent"; offsets?: number[]; compacted?: bigint; newestRevision?: bigint }>;
const different: Peer = { offsets: [1] };
const etcd: Peer = { runs: "etcd" };

/** The member m1 with the scripted peers m2, which leads, and m3. */
function build(peers: readonly [Peer, Peer], learners: bigint[] = []) {
  const { state, clock } = migratingState("3.5.0", learners);
  const ids = [2n, 3n] as MemberId[];
  const peerOf = (id: MemberId) => peers[Number(id) - 2] as Peer;
  for (const id of ids) {
    if (peerOf(id).runs === "etcd") state.compatibility.recordPeer(id, { kind: "etcd", version: "3.5.33" });
  }
  const [scanned, stopped]: [MemberId[], MemberId[]] = [[], []];
  const respond = async (kind: number, id: MemberId): Promise<unknown> => {
    const { runs, offsets = [0], compacted = -1n, newestRevision = 1n } = peerOf(id);
    if (runs === "silent") return undefined;
    if (kind === PeerRequestKind.migration) return runs === "etcd" ? undefined : "0.8.0";
    if (kind === PeerRequestKind.outvoted) stopped.push(id);
    if (kind !== PeerRequestKind.hashKv) return true;
    const offset = offsets[scanned.filter((one) => one === id).length] ?? (offsets.at(-1) as number);
    scanned.push(id);
    const hash = (await state.mvcc.hashKv(state.mvcc.revision)).hash + offset;
    return { hash, compactRevision: compacted, hashRevision: 1n, header: { revision: newestRevision } };
  };
  const requestAll = async (kind: number, _body: unknown, _decoder: unknown, { members = ids } = {}) => {
    const all = await Promise.all(members.map(async (member) => ({ member, response: await respond(kind, member) })));
    return all.filter(({ response }) => response !== undefined);
  };
  const otherMembers = { ids, nameOf: (id: MemberId) => `m${id}`, requestAll } as never;
  const check = new DivergenceCheck(
    {
      ...{ state, otherMembers, leader: () => ids[0], isConnected: () => true, caughtUp: async () => true },
      peerRequests: { register: () => {} } as never,
      stopMember: () => void stopped.push(state.member),
    },
    // The pause before a second comparison takes no time.
    { clock: { wallMs: () => 0, after: (_: number, run: () => void) => run() } as never, logger: silentLogger },
  );

  const replies: (Fault | "reply")[] = [];
  const requests = new PendingRequests((sent) => void replies.push(sent.kind === "fail" ? sent.fault : "reply"));
  const proposals = { propose: vi.fn(), timeOut: vi.fn() };
  const catchUp = vi.fn(async (): Promise<Fault | undefined> => undefined);
  const finishRequests = new FinishRequests(
    {
      ...{ state, requests, catchUp, proposals: proposals as never, requestIds: { proposer: 1 } as never },
      headers: { current: () => new Uint8Array(0) } as never,
      describeMembers: (result) => describeMembers({ state, otherMembers, version: "0.8.0", leader: ids[0] }, result),
      compareAll: (isCallerWaiting) => check.compareAll(isCallerWaiting),
    },
    { requestTimeoutMs: 7000 },
    clock,
  );
  const finish = () => finishRequests.serve(1, undefined);
  return { state, clock, check, scanned, stopped, requests, replies, proposals, catchUp, finish };
}

describe("a comparison of hashes", () => {
  it.each<[string, [Peer, Peer], bigint[], bigint[]?]>([
    ["nobody if all agree", [etcd, {}], []],
    ["this member if both others agree against it", [{ ...etcd, ...different }, different], [1n]],
    [
      "this member if both others have a revision that it lacks",
      [{ newestRevision: 2n }, { newestRevision: 2n }],
      [1n],
    ],
    ["a peer that differs from the majority", [etcd, different], [3n]],
    ["no etcd member", [{ ...etcd, ...different }, {}], []],
    ["nobody if all three differ", [different, { offsets: [2] }], []],
    ["nobody if the third member is silent", [different, { runs: "silent" }], []],
    ["nobody if the majority needs a learner", [different, different], [], [3n]],
    ["nobody for a difference that is found once", [{}, { offsets: [1, 0] }], []],
    ["nobody if each comparison blames another member", [{ offsets: [1, 0] }, { offsets: [0, 1] }], []],
    ["nobody whose hash follows another compaction", [{}, { ...different, compacted: 1n }], []],
  ])("stops %s", async (_, peers, expected, learners) => {
    const { check, stopped } = build(peers, learners);
    await check.compareAll(() => true);
    expect(stopped).toEqual(expected);
  });

  it("makes each etcd member scan once for concurrent callers, and the leader last", async () => {
    const { check, scanned } = build([etcd, etcd]);
    await Promise.all([check.compareAll(() => true), check.compareAll(() => true)]);
    expect(scanned).toEqual([3n, 2n]);
  });

  it("makes no further etcd member scan once the caller has gone", async () => {
    const { check, scanned } = build([etcd, etcd]);
    await check.compareAll(() => scanned.length === 0);
    expect(scanned).toEqual([3n]);
  });
});

describe("a request to finish the migration", () => {
  it("is proposed with all members if they run Quorate and have equal data, and can then time out", async () => {
    const { finish, proposals, replies, clock } = build([{}, {}]);
    await finish();
    const entry = encodeMigrationFinish([1n, 2n, 3n] as MemberId[], { proposer: 1, serial: 1 });
    expect([proposals.propose.mock.calls, replies]).toEqual([[[1, entry, undefined]], []]);
    await clock.advance(7000);
    expect(proposals.timeOut).toHaveBeenCalledOnce();
  });

  it.each<[string, Peer, boolean]>([
    ["etcd members remain: m3", etcd, false],
    ["members do not respond: m3", { runs: "silent" }, false],
    ["members have different data: m3", different, true],
    ["the data of m3 could not be compared", { compacted: 1n }, true],
  ])("is rejected if %s", async (reason, peer, scans) => {
    const { finish, proposals, replies, scanned } = build([{}, peer]);
    await finish();
    expect(replies).toEqual([{ code: "server/migration-not-ready", reason: expect.stringContaining(reason) }]);
    expect([proposals.propose.mock.calls, scanned.length > 0]).toEqual([[], scans]);
  });

  type Rig = ReturnType<typeof build>;
  const [denied, timedOut] = [{ code: "auth/permission-denied" }, { code: "server/timed-out" }] as const;

  it.each<[string, (rig: Rig) => unknown, unknown[]]>([
    ["its caller cancels it", ({ requests }) => void requests.cancel(1), []],
    ["its caller loses the root role", ({ requests }) => requests.keepPermissionCheck(1, () => denied), [denied]],
    ["another request finishes the migration", ({ state }) => state.compatibility.finish(unstored), ["reply"]],
    ["the ReadIndex fails", () => timedOut, [timedOut]],
  ])("proposes nothing if %s during the checks", async (_, happen, expected) => {
    const rig = build([{}, {}]);
    rig.catchUp.mockImplementation(async () => happen(rig) as Fault | undefined);
    await rig.finish();
    expect([rig.proposals.propose.mock.calls, rig.replies]).toEqual([[], expected]);
  });
});
