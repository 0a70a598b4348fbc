import { describe, expect, it } from "vitest";
import { type ConfChange, MemoryLog, type RaftInput, type RaftMessage, RaftNode } from "../src/index.js";
import {
  at,
  buildConfState,
  buildEntries,
  buildMember,
  bytes,
  drain,
  id,
  type MemberSetup,
  messagesOf,
  SmallCluster,
  term,
} from "./support/small-cluster.js";
import { accept, buildLeader, receive, three } from "./support/test-leader.js";

const data = bytes("data");
const heartbeat = { kind: "heartbeat", term: term(1), commit: at(0), read: undefined } as const;

function buildFollower(setup: MemberSetup = {}) {
  const member = buildMember(id(2), three, setup);
  receive(member, 1, heartbeat);
  drain(member);
  return member;
}

function buildCandidate() {
  const member = buildMember(id(2), three);
  member.node.step({ kind: "campaign" });
  drain(member);
  return member;
}

/** A leader of term 2 that has committed and applied entry 2 with member 2. */
function buildSettledLeader(setup: MemberSetup = {}) {
  const leader = buildLeader([1], setup);
  accept(leader, 2, 2);
  drain(leader);
  return leader;
}

describe("what a node says about itself", () => {
  it("is the progress of each member, on a leader only", () => {
    const cluster = new SmallCluster({ ...three, learners: [id(4)] }, 4, () => ({ inflightMessagesMax: 1 }));
    cluster.cut(4);
    cluster.step(1, { kind: "campaign" });
    cluster.cut(3);
    cluster.step(1, { kind: "propose", data });
    const idle = { state: "replicate", match: 2, next: 3, isLearner: false, isPaused: false, isActive: true };
    const usual = { ...idle, pendingSnapshot: undefined, inflight: 0, isInflightFull: false };
    expect(cluster.member(1).node.status().progress).toEqual([
      { ...usual, member: 1n },
      { ...usual, member: 2n },
      { ...usual, member: 3n, match: 1, isPaused: true, inflight: 1, isInflightFull: true },
      { ...usual, member: 4n, state: "probe", match: 0, next: 1, isLearner: true, isPaused: true, isActive: false },
    ]);
    const { node } = cluster.member(2);
    expect(node.status()).toMatchObject({ progress: [], transferee: undefined, firstIndex: 1, lastIndex: 2 });
    expect([node.hasHopefulReads, node.furthestCommit, node.leader]).toEqual([false, 2, 1n]);
    expect([1, 4, 5].map((member) => node.hasMember(id(member)))).toEqual([true, true, false]);
  });

  it("is that a refusal alone is no work, although a Ready reports it", () => {
    const { node } = buildMember(id(1), three);
    const fault = node.step({ kind: "read-index", context: data });
    expect([node.hasWork, node.takeReady()?.refused, node.takeReady()]).toEqual([false, [fault], undefined]);
  });

  it("is a change of its role or its leader, once", () => {
    const [leader, follower] = [buildSettledLeader(), buildFollower()];
    follower.node.step({ kind: "step-down" });
    expect(follower.node.takeReady()).toBeUndefined();
    follower.node.step({ kind: "forget-leader" });
    leader.node.step({ kind: "step-down" });
    for (const { node } of [leader, follower]) {
      expect(node.hasWork).toBe(true);
      expect(node.takeReady()).toMatchObject({
        softState: { leader: undefined, role: "follower" },
        persist: undefined,
      });
      node.step({ kind: "forget-leader" });
      expect([node.hasWork, node.takeReady()]).toEqual([false, undefined]);
    }
    const preCandidate = buildMember(id(1), three, { isPreVoteOn: true });
    preCandidate.node.step({ kind: "campaign" });
    drain(preCandidate);
    for (const from of [2, 3])
      receive(preCandidate, from, { kind: "pre-vote-response", term: term(0), isGranted: false });
    expect(preCandidate.node.hasWork).toBe(true);
    expect(preCandidate.node.takeReady()?.softState).toEqual({ leader: undefined, role: "follower" });
  });

  it("is no hard state to store after a restart from a compacted log", () => {
    const log = new MemoryLog({ base: { index: at(7), term: term(3) } });
    const start = { kind: "restart", hardState: undefined, confState: three } as const;
    expect(new RaftNode({ id: id(1), start }, { random: { integer: () => 10 }, log }).takeReady()).toBeUndefined();
  });
});

describe("the options of a node", () => {
  it.each([true, false])("copiesInput: %s decides whether an entry has the caller's bytes", (copiesInput) => {
    const { node } = buildSettledLeader({ copiesInput });
    node.step({ kind: "propose", data });
    expect(node.takeReady()?.persist?.entries[0]?.data === data).toBe(!copiesInput);
  });

  it.each([true, false])("foretellCommits(%s) overrides isCommitForetold", (isCommitEarlyCommit) => {
    const leader = buildSettledLeader({ isCommitForetold: !isCommitEarlyCommit });
    leader.node.foretellCommits(isCommitEarlyCommit);
    for (const from of [9, 2]) receive(leader, from, { kind: "propose", entries: [{ kind: "normal", data }] });
    drain(leader);
    expect([leader.node.status().commit, leader.node.furthestCommit]).toEqual([2, isCommitEarlyCommit ? 4 : 2]);
  });

  it.each([true, false])("mayApplyUnstable: %s decides whether entries are applied before they are stored", (may) => {
    const follower = buildFollower({ mayApplyUnstable: may });
    const [previous, entries] = [{ index: at(0), term: term(0) }, buildEntries([1])];
    receive(follower, 1, { kind: "append", term: term(1), previous, entries, commit: at(1) });
    expect(follower.node.takeReady()?.committed).toEqual(may ? entries : []);
  });

  it("isConfChangeValidationOn: false lets a second change into the log", () => {
    const { node } = buildSettledLeader({ isConfChangeValidationOn: false });
    const change: ConfChange = { version: 1, change: { kind: "add-voter", member: id(4) }, context: data };
    for (const _ of [1, 2]) expect(node.step({ kind: "propose-conf-change", change })).toBeUndefined();
  });

  it("heartbeatTicks is the interval of heartbeats", () => {
    const leader = buildSettledLeader({ heartbeatTicks: 3 });
    const counts = Array.from({ length: 7 }, () => {
      leader.node.step({ kind: "tick" });
      return drain(leader).length;
    });
    expect(counts).toEqual([0, 0, 2, 0, 0, 2, 0]);
  });

  it("electionTicks bounds the first random timeout after a restart", () => {
    const start = { kind: "restart", hardState: undefined, confState: three } as const;
    const node = new RaftNode(
      { id: id(1), start, electionTicks: 3 },
      { random: { integer: (_, max) => max }, log: new MemoryLog() },
    );
    const roles = Array.from({ length: 5 }, () => node.step({ kind: "tick" }) ?? node.status().role);
    expect(roles).toEqual([...Array(4).fill("follower"), "pre-candidate"]);
  });
});

describe("a message that does not fit the receiver", () => {
  const message = (fields: object) => ({ term: term(1), ...fields }) as RaftMessage;
  const responses = ["append", "vote", "pre-vote", "heartbeat", "read-index"].map((kind) => `${kind}-response`);

  it.each(responses)("is refused as %s from outside the configuration", (kind) => {
    const fault = buildFollower().node.step({ kind: "message", from: id(4), message: message({ kind }) });
    expect(fault).toEqual({ code: "raft/step-unknown-peer", from: 4n, message: kind });
  });

  it("is refused if it claims to come from the receiver, unless it is a request that was forwarded", () => {
    const follower = buildFollower();
    const fromItself = (message: RaftMessage) => follower.node.step({ kind: "message", from: id(2), message });
    expect(fromItself(heartbeat)).toEqual({ code: "raft/step-local", message: "heartbeat" });
    expect(fromItself({ kind: "read-index", context: data })).toBeUndefined();
  });

  it.each([
    { kind: "read-index", context: data, askedIn: term(1) },
    { kind: "transfer", term: term(1), transferee: id(3) },
  ] as const)("is forwarded by a follower that knows its leader, and else ignored: $kind", (request) => {
    const leaderless = buildFollower();
    leaderless.node.step({ kind: "forget-leader" });
    const sent = [buildFollower(), leaderless, buildCandidate()].map((member) => {
      receive(member, 3, request);
      return drain(member);
    });
    const from = request.kind === "read-index" ? 3n : 2n;
    expect(sent).toEqual([[{ from, to: 1n, message: request }], [], []]);
  });

  it.each([
    ["follower", { kind: "append-response", index: 1 }],
    ["follower", { kind: "heartbeat-response" }],
    ["candidate", { kind: "timeout-now" }],
    ["candidate", { kind: "read-index-response", index: 1, context: data }],
    ["candidate", { kind: "pre-vote-response", isGranted: true }],
    ["leader", { ...heartbeat, term: 2 }],
    ["leader", { kind: "vote", term: 1 }],
    ["leader", { ...heartbeat, term: 1 }],
  ] as const)("is ignored by a %s: %j", (role, fields) => {
    const member = { follower: buildFollower, candidate: buildCandidate, leader: buildSettledLeader }[role]();
    receive(member, 3, message(fields));
    expect(member.node.takeReady()).toBeUndefined();
  });

  it.each([
    [{ isPreVoteOn: true }, "heartbeat", { kind: "append-response", index: 0 }],
    [{ isCheckQuorumOn: true }, "append", { kind: "append-response", index: 0 }],
    [{}, "pre-vote", { kind: "pre-vote-response", isGranted: false }],
  ])("is answered with the newer term, with %j, if it is an old %s", (setup, kind, response) => {
    const member = buildMember(id(2), three, {
      ...setup,
      hardState: { term: term(2), vote: undefined, commit: at(0) },
    });
    receive(member, 3, message({ kind, entries: [] }));
    expect(messagesOf(drain(member))).toEqual([{ ...response, term: 2 }]);
  });
});

describe("a refusal", () => {
  const rejectionsOf = (node: RaftNode, input: RaftInput) => {
    node.step(input);
    return node.takeReady()?.refused;
  };
  const batch = (...sizes: number[]): RaftInput => ({
    kind: "propose-batch",
    proposals: sizes.map((size, proposalId) => ({ data: new Uint8Array(size), proposalId })),
  });

  it.each([
    [[], undefined],
    [[4, 6], []],
    [[11, 0], []],
    [
      [4, 6, 1, 0],
      [2, 3],
    ],
  ])("of a batch of %j bytes under a limit of 10 covers the proposals %j", (sizes, refused) => {
    const rejections = rejectionsOf(buildSettledLeader({ uncommittedBytesMax: 10 }).node, batch(...sizes));
    const fault = { code: "raft/proposal-dropped", reason: "uncommitted-limit" };
    expect(rejections).toEqual(refused?.map((proposalId) => ({ ...fault, proposalId })));
  });

  it("of a batch during a transfer names the transfer, also beyond the limit", () => {
    const { node } = buildSettledLeader({ uncommittedBytesMax: 10 });
    node.step({ kind: "transfer", to: id(3) });
    expect(rejectionsOf(node, batch(10, 1))).toMatchObject(
      [0, 1].map((proposalId) => ({ reason: "transferring", proposalId })),
    );
  });

  it("of a change for its size does not block the next change", () => {
    const { node } = buildSettledLeader({ uncommittedBytesMax: 20 });
    const change = (context: Uint8Array): RaftInput => ({
      kind: "propose-conf-change",
      change: { version: 1, change: { kind: "add-learner", member: id(4) }, context },
    });
    node.step(batch(11));
    expect(node.step(batch(10))).toMatchObject({ reason: "uncommitted-limit" });
    expect(node.step(change(data))).toMatchObject({ reason: "uncommitted-limit" });
    expect(node.step(change(bytes("")))).toBeUndefined();
  });

  it("of a read or a transfer says why", () => {
    const { node } = buildCandidate();
    const read = { kind: "read-index", context: data } as const;
    expect(node.step(read)).toEqual({ code: "raft/read-dropped", reason: "electing", context: data });
    expect(node.step({ kind: "transfer", to: id(3) })).toEqual({ code: "raft/not-leader", leader: undefined });
    const leader = buildLeader([1], { readsMax: 1 });
    for (const _ of [1, 2]) receive(leader, 3, read);
    expect(rejectionsOf(leader.node, read)).toEqual([
      { code: "raft/read-dropped", reason: "too-many-reads", context: data },
    ]);
  });
});

describe("the events of a node", () => {
  const eventsOf = (node: RaftNode, ...inputs: RaftInput[]) => {
    for (const input of inputs) node.step(input);
    return node.takeReady()?.events;
  };
  const ticks = (count: number): RaftInput[] => Array(count).fill({ kind: "tick" });
  const transfer = (to: number): RaftInput => ({ kind: "transfer", to: id(to) });
  const started = (to: bigint) => ({ kind: "transfer-started", term: 2, to });
  const ended = (to: bigint, reason: string) => ({ kind: "transfer-ended", term: 2, to, reason });
  const removal = { version: 1, change: { kind: "remove", member: id(3) }, context: data } as const;

  it.each<[string, RaftInput[]]>([
    ["replaced", [transfer(3), transfer(1)]],
    ["timed-out", ticks(10)],
    ["lost-leadership", [{ kind: "step-down" }]],
    ["not-a-voter", [{ kind: "conf-change-applied", change: removal }]],
  ])("say that a transfer has ended as %s", (reason, inputs) => {
    const events = eventsOf(buildSettledLeader().node, ...ticks(11), transfer(3), ...inputs);
    expect(events?.filter(({ kind }) => kind.startsWith("transfer"))).toEqual([started(3n), ended(3n, reason)]);
  });

  it("say why it does not campaign", () => {
    const skipped = (reason: string) => [{ kind: "campaign-skipped", term: 0, reason }];
    const learner = buildMember(id(2), buildConfState({ voters: [id(1)], learners: [id(2)] })).node;
    expect(eventsOf(learner, ...ticks(20), { kind: "campaign" })).toEqual(skipped("not-promotable"));
    const stall = { kind: "stalled", isStalled: true, canPersist: true } as const;
    expect(eventsOf(buildMember(id(2), three).node, stall, { kind: "campaign" })).toEqual(skipped("stalled"));
    expect(eventsOf(buildSettledLeader().node, { kind: "campaign" })).toBeUndefined();
  });

  it.each([
    [true, ["campaign-skipped", "leader-changed", "became-follower"], ["became-candidate"]],
    [false, ["campaign-skipped", "leader-changed", "became-follower"], ["campaign-skipped"]],
  ])("show that a stalled member with canPersist: %s lets its first timeout pass", (canPersist, first, second) => {
    const { node } = buildFollower();
    node.step({ kind: "stalled", isStalled: true, canPersist });
    for (const kinds of [first, second]) expect(eventsOf(node, ...ticks(10))?.map(({ kind }) => kind)).toEqual(kinds);
  });
});
