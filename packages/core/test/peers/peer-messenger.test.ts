import type { Logger, LogIndex, MemberId, MessageUrgency, PeerNetwork, PeerReceiver, Term } from "@quorate/common";
import { silentLogger } from "@quorate/common";
import { MemberCondition } from "@quorate/proto/internal";
import { type Entry, type Envelope, emptyConfState, type RaftInput, type RaftMessage } from "@quorate/raft";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { assert, describe, expect, it, vi } from "vitest";
import { decodeBatchHeader, encodeBatchHeader } from "../../src/peers/message-batch.js";
import { PeerMessenger } from "../../src/peers/peer-messenger.js";
import { PeerRequestKind, PeerRequests } from "../../src/peers/peer-requests.js";

const [one, two, three] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
type Sent = { to: MemberId; parts: readonly Uint8Array[]; urgency: MessageUrgency | undefined };

function buildMail(
  member: MemberId,
  options: {
    isDown?: boolean;
    logger?: Logger;
    seed?: number;
    voters?: number;
    declared?: () => string[];
    version?: () => string;
    parts?: object;
  } = {},
) {
  const sent: Sent[] = [];
  const pushed: (readonly RaftInput[])[] = [];
  const unsent: RaftInput[] = [];
  let receiver: PeerReceiver | undefined;
  const network = {
    send: (to: MemberId, parts: readonly Uint8Array[], urgency?: MessageUrgency) => {
      sent.push({ to, parts, urgency });
      return options.isDown !== true;
    },
    status: () => ({ capabilities: options.declared?.() }),
    ask: async () => MemberCondition.encode({ version: options.version?.() ?? "" }),
    receive: (next: PeerReceiver) => {
      receiver = next;
    },
  } as unknown as PeerNetwork;
  const clock = new SimulatedClock();
  const requests = new PeerRequests();
  const mail = new PeerMessenger(
    {
      member,
      network,
      raft: { term: 1 as Term, confState: { ...emptyConfState, voters: new Array(options.voters ?? 3).fill(member) } },
      inputQueue: { pushAll: (inputs) => pushed.push(inputs) },
      proposals: { hold: (proposals) => unsent.push(...proposals) },
      peerRequests: requests,
      snapshotSender: { send: () => {} },
      snapshotReceiver: { begin: () => undefined },
      spans: { isIdle: true, sending: () => undefined, received: () => {}, returned: () => {} } as never,
      ...options.parts,
    },
    {
      clock,
      turn: (run) => void clock.after(0, run),
      random: new SimulatedRandom(options.seed ?? Number(member)),
      logger: options.logger ?? silentLogger,
    },
  );
  expect(receiver).toBe(mail);
  return { mail, sent, pushed, unsent, clock, questions: requests };
}

/** A frame as it comes out of a socket: in a buffer that is written over afterwards. */
function deliver(to: PeerMessenger, from: MemberId, { parts }: Sent): void {
  const lent = Buffer.concat(parts);
  to.message(from, lent);
  lent.fill(0xee);
}

const entries: readonly Entry[] = [1, 2].map((index) => ({
  index: index as LogIndex,
  term: 1 as Term,
  kind: "normal",
  data: new Uint8Array(1000).fill(index),
}));
const append: RaftMessage = {
  kind: "append",
  term: 1 as Term,
  previous: { index: 0 as LogIndex, term: 0 as Term },
  entries,
  commit: 0 as LogIndex,
};
const heartbeat: RaftMessage = { kind: "heartbeat", term: 1 as Term, commit: 0 as LogIndex, read: undefined };
const transfer: RaftMessage = { kind: "transfer", term: 1 as Term, transferee: 2n as MemberId };
const proposal: RaftMessage = { kind: "propose", entries: [{ kind: "normal", data: new Uint8Array([7]) }] };
const fromOne = (to: MemberId, message: RaftMessage): Envelope => ({ from: one, to, message });

describe("a peer of an earlier release", () => {
  /** `exchange` sends a heartbeat in each direction, and returns how many messages have passed. */
  function connect(options: { declared: () => string[]; version?: () => string }) {
    const errors: string[] = [];
    const logger = { ...silentLogger, error: (message: string) => void errors.push(message) };
    const { mail, sent, pushed, clock } = buildMail(two, { logger, ...options });
    const exchange = async (peer?: ReturnType<typeof buildMail>) => {
      sent.length = pushed.length = 0;
      peer?.mail.enqueue([fromOne(two, heartbeat)]);
      peer?.mail.flush();
      if (peer !== undefined) deliver(mail, one, peer.sent.at(-1) as Sent);
      mail.enqueue([{ from: two, to: one, message: heartbeat }]);
      mail.flush();
      await clock.advance(1);
      return { stepped: pushed.flat().filter(({ kind }) => kind === "message").length, sent: sent.length };
    };
    return { mail, errors, clock, exchange };
  }
  const [none, both] = [0, 1].map((count) => ({ stepped: count, sent: count }));

  it.each([
    ["0.5.0", []],
    ["0.6.0+c2dd8d67", ["large-deletions"]],
  ])("is rejected with the upgrade path if it runs %s, and admitted after its upgrade", async (version, declared) => {
    const { errors, clock, exchange } = connect({ declared: () => declared, version: () => version });
    const peer = buildMail(one);
    await exchange(peer);
    expect([await exchange(peer), await exchange(peer)]).toEqual([none, none]);
    expect(errors).toEqual([expect.stringContaining("upgrade through 0.7.0")]);
    await clock.advance(10_000);
    expect(await exchange(peer)).toEqual(none);
    expect(errors).toHaveLength(2);

    [version, declared] = ["0.7.0+cdb133d0", ["large-deletions"]];
    await clock.advance(10_000);
    expect(await exchange()).toEqual({ stepped: 0, sent: 1 });
    const upgraded = buildMail(one, { seed: 9 });
    expect([await exchange(upgraded), await exchange(upgraded)]).toEqual([both, both]);
    expect(errors).toHaveLength(2);
  });

  it("is forgotten when it has been removed, and no sooner", async () => {
    const { mail, exchange } = connect({ declared: () => [], version: () => "0.5.0" });
    await exchange(buildMail(one));
    mail.forget((member) => member !== one);
    expect(await exchange()).toEqual(none);
    mail.forget((member) => member === one);
    expect(await exchange()).toEqual({ stepped: 0, sent: 1 });
  });

  it("is asked for its version again after a failure, and admitted meanwhile", async () => {
    const version = vi.fn(() => "0.6.0").mockImplementationOnce(() => assert.fail("no response"));
    const { clock, exchange } = connect({ declared: () => ["large-deletions"], version });
    const peer = buildMail(one);
    expect([await exchange(peer), await exchange(peer)]).toEqual([both, both]);
    await clock.advance(10_000);
    await exchange(peer);
    expect(await exchange(peer)).toEqual(none);
  });

  it("is not confused with a member whose repair has just ended", async () => {
    let declared: string[] = [];
    const version = vi.fn(() => "");
    const { exchange } = connect({ declared: () => declared, version });
    const peer = buildMail(one);
    await exchange(peer);
    declared = ["witness"];
    expect(await exchange(peer)).toEqual(both);
    expect(version).not.toHaveBeenCalled();
  });
});

it("chooses an incarnation number for which 0.6.0 binds its proposals to a term", () => {
  const { mail, sent } = buildMail(one);
  mail.enqueue([fromOne(two, heartbeat)]);
  mail.flush();
  expect(decodeBatchHeader(Buffer.concat(sent[0]?.parts ?? [])).header.incarnation).toBeGreaterThanOrEqual(3 * 2 ** 46);
});

describe("a request that was checked without a read index", () => {
  const checkedAt = { term: 1 as Term, index: 5 as LogIndex };
  const request = { kind: "propose", data: new Uint8Array([7]), proposalId: 1, checkedAt } as const;

  it.each([true, false])("is sent only to a leader whose incarnation is known: %s", (isSent) => {
    const { mail, sent } = buildMail(two, { parts: { forwarded: { bindChecked: () => true } } });
    if (isSent) mail.message(one, encodeBatchHeader({ incarnation: 1, to: 0, number: 1 }));
    expect(mail.forwardChecked(one, request, checkedAt)).toBe(isSent);
    mail.flush();
    expect(sent).toHaveLength(isSent ? 1 : 0);
  });

  it("is not sent if its return would take much of the leader's memory", () => {
    const { mail } = buildMail(two, { parts: { forwarded: { bindChecked: () => true } } });
    mail.message(one, encodeBatchHeader({ incarnation: 1, to: 0, number: 1 }));
    const isSent = (bytes: number) => mail.forwardChecked(one, { ...request, data: new Uint8Array(bytes) }, checkedAt);
    expect([isSent(1024), isSent(1025)]).toEqual([true, false]);
  });

  it("is forgotten when the term of its return has ended", () => {
    const raft = { term: 1, confState: emptyConfState };
    const { mail, sent } = buildMail(one, { parts: { raft } });
    const hear = (number: number) => mail.message(two, encodeBatchHeader({ incarnation: 1, to: 0, number }));
    hear(1);
    mail.returnProposal(two, proposal as never);
    mail.flush();
    raft.term = 2;
    hear(2);
    // A real term never decreases. Here that makes a return visible that is still kept.
    raft.term = 1;
    mail.linkLost(two);
    hear(3);
    mail.flush();
    expect(sent).toHaveLength(1);
  });

  it("is returned again after a lost link, up to a limit", () => {
    const returned: unknown[] = [];
    const forwarded = { returned: (message: unknown) => returned.push(message) };
    const [leader, follower] = [buildMail(one), buildMail(two, { parts: { forwarded } })];
    const greet = () => {
      follower.mail.enqueue([{ from: two, to: one, message: heartbeat }]);
      follower.mail.flush();
      deliver(leader.mail, two, follower.sent.pop() as Sent);
      leader.mail.flush();
    };
    greet();
    for (let i = 0; i < 1030; i++) leader.mail.returnProposal(two, proposal as never);
    leader.mail.flush();
    leader.mail.linkLost(two);
    greet();
    deliver(follower.mail, one, leader.sent.pop() as Sent);
    expect(returned).toHaveLength(1024);
    expect(follower.pushed.flat()).toEqual([]);
  });
});

describe("PeerMessenger", () => {
  it("forgets the frames of a removed member, and of no other", () => {
    const [{ mail, pushed }, sender] = [buildMail(one), buildMail(two)];
    sender.mail.enqueue([{ from: two, to: one, message: heartbeat }]);
    sender.mail.flush();
    const deliverBoth = () => {
      for (const from of [two, three]) deliver(mail, from, sender.sent[0] as Sent);
    };
    deliverBoth();
    pushed.length = 0;
    mail.forget((member) => member === three);
    deliverBoth();
    expect(pushed.flat()).toMatchObject([{ from: three }]);
  });

  it.each([
    { when: "three vote", voters: 3, writers: [three], toTwo: append, atOnce: [three] },
    { when: "five vote", voters: 5, writers: [three], toTwo: append, atOnce: [two, three] },
    { when: "both wait", voters: 3, writers: [two, three], toTwo: append, atOnce: [two, three] },
    { when: "it is urgent", voters: 3, writers: [three], toTwo: heartbeat, atOnce: [two, three] },
  ])(
    "serves who has passed on a write first, if no other is needed: $when",
    async ({ voters, writers, toTwo, atOnce }) => {
      const { mail, sent, clock } = buildMail(one, { voters });
      for (const from of writers) {
        const follower = buildMail(from);
        mail.enqueue([fromOne(from, heartbeat)]);
        mail.flush();
        deliver(follower.mail, one, sent.pop() as Sent);
        follower.mail.enqueue([{ from, to: one, message: proposal }]);
        follower.mail.flush();
        deliver(mail, from, follower.sent[0] as Sent);
      }
      mail.enqueue([fromOne(two, toTwo), fromOne(three, append)]);
      mail.flush();
      expect(sent.map(({ to }) => to)).toEqual(atOnce);
      await clock.advance(0);
      expect(sent.map(({ to }) => to).sort()).toEqual([two, three]);
    },
  );

  /** A leader whose writes follow each other, so that it delays the commit notification of each by 1 ms. */
  function busyLeader() {
    const { mail, sent, clock } = buildMail(one);
    /** @returns the number of batches that leave at once. */
    const send = (to: MemberId, message: RaftMessage): number => {
      const before = sent.length;
      mail.enqueue([fromOne(to, message)]);
      mail.flush();
      return sent.length - before;
    };
    const write = (to: MemberId, index: number): number[] => {
      const id = (at: number) => ({ index: at as LogIndex, term: 1 as Term });
      const after = (at: number) =>
        ({ kind: "append", term: 1 as Term, previous: id(at), commit: id(at).index }) as const;
      return [
        send(to, { ...after(index - 1), entries: [{ ...id(index), kind: "normal", data: new Uint8Array(1) }] }),
        send(to, { ...after(index), entries: [] }),
      ];
    };
    for (const to of [two, three]) expect(write(to, 1)).toEqual([1, 1]);
    return { sent, clock, send, write };
  }

  it("sends a delayed message with the next one, or alone after its delay", async () => {
    const { sent, clock, send, write } = busyLeader();
    expect(write(two, 2)).toEqual([1, 0]);
    expect(send(two, heartbeat)).toBe(2); // it is urgent, and has a frame of its own
    expect(write(three, 2)).toEqual([1, 0]);
    sent.length = 0;
    await clock.advance(10);
    expect(sent.map(({ to }) => to)).toEqual([three]);
  });

  it("times the delay of each peer's message separately", async () => {
    const { sent, clock, write } = busyLeader();
    write(two, 2);
    await clock.advance(0.9);
    write(three, 2);
    sent.length = 0;
    await clock.advance(0.8);
    expect(sent.map(({ to }) => to)).toEqual([two]);
    await clock.advance(0.3);
    expect(sent.map(({ to }) => to)).toEqual([two, three]);
  });

  it("sends one frame for each peer and iteration, and shares the bytes of entries among peers", () => {
    const { mail, sent } = buildMail(one);
    mail.enqueue([fromOne(two, append), fromOne(three, append)]);
    mail.enqueue([fromOne(two, proposal)]);
    expect(sent).toEqual([]);
    mail.flush();
    mail.flush();
    expect(sent.map(({ to }) => to)).toEqual([two, three]);
    const shared = sent[0]?.parts.filter((part) => sent[1]?.parts.includes(part));
    expect(shared?.map((part) => part.length > 2000)).toEqual([true]);
  });

  it("sends urgent messages in a separate frame, which may overtake the other", () => {
    const [a, b] = [buildMail(one), buildMail(two)];
    a.mail.enqueue([fromOne(two, append), fromOne(two, heartbeat)]);
    a.mail.flush();
    expect(a.sent.map(({ urgency }) => urgency)).toEqual(["urgent", "ordered"]);
    for (const frame of [...a.sent].reverse()) deliver(b.mail, one, frame);
    expect(b.pushed.flat()).toMatchObject([{ message: append }, { message: heartbeat }]);
  });

  it("delivers the messages of a frame together, and keeps no reference to a borrowed buffer", () => {
    const [a, b] = [buildMail(one), buildMail(two)];
    a.mail.enqueue([fromOne(two, append), fromOne(two, transfer)]);
    a.mail.flush();
    deliver(b.mail, one, a.sent[0] as Sent);
    expect(b.pushed).toEqual([
      [
        { kind: "message", from: one, message: append },
        { kind: "message", from: one, message: transfer },
      ],
    ]);
  });

  it("drops duplicate frames, and proposals for an earlier incarnation", () => {
    const [a, b] = [buildMail(one), buildMail(two)];
    const exchange = (from: typeof a, to: typeof b, ids: [MemberId, MemberId], message: RaftMessage): void => {
      from.mail.enqueue([{ from: ids[0], to: ids[1], message }]);
      from.mail.flush();
      deliver(to.mail, ids[0], from.sent.at(-1) as Sent);
    };
    exchange(a, b, [one, two], proposal); // it does not know yet whom it speaks to
    exchange(b, a, [two, one], heartbeat);
    exchange(a, b, [one, two], proposal);
    deliver(b.mail, one, a.sent.at(-1) as Sent);
    expect(b.pushed.flat()).toEqual([{ kind: "message", from: one, message: proposal }]);
    const restarted = buildMail(two, { seed: 99 });
    deliver(restarted.mail, one, a.sent.at(-1) as Sent);
    expect(restarted.pushed).toEqual([]);
  });

  it("preserves the original sender of a forwarded message", () => {
    const [a, b] = [buildMail(two), buildMail(three)];
    a.mail.enqueue([{ from: one, to: three, message: { kind: "read-index", context: new Uint8Array([1]) } }]);
    a.mail.flush();
    deliver(b.mail, two, a.sent[0] as Sent);
    expect(b.pushed.flat()).toMatchObject([{ kind: "message", from: one }]);
  });

  it("reports a peer as unreachable when a frame cannot be sent, or its link is lost", () => {
    const { mail, pushed } = buildMail(one, { isDown: true });
    mail.enqueue([fromOne(two, heartbeat)]);
    mail.flush();
    mail.linkLost(three);
    expect(pushed.flat()).toEqual([
      { kind: "unreachable", peer: two },
      { kind: "unreachable", peer: three },
    ]);
  });

  it("returns only proposals that could not be sent, and each once", () => {
    const down = buildMail(one, { isDown: true });
    down.mail.enqueue([fromOne(two, heartbeat), { from: three, to: two, message: proposal }]);
    down.mail.flush();
    down.mail.enqueue([fromOne(two, heartbeat)]);
    down.mail.flush();
    expect(down.unsent).toEqual([{ kind: "message", from: three, message: proposal }]);
    const up = buildMail(one);
    up.mail.enqueue([fromOne(two, proposal)]);
    up.mail.flush();
    expect(up.unsent).toEqual([]);
  });

  it("drops and counts malformed frames, without flooding the log", async () => {
    const lines: string[] = [];
    const logger = { ...silentLogger, warn: (message: string) => lines.push(message) };
    const { mail, pushed, clock } = buildMail(one, { logger });
    for (let i = 0; i < 100; i++) mail.message(two, new Uint8Array([i, 1, 2]));
    expect([pushed.length, mail.unreadable, lines.length]).toEqual([0, 100, 1]);
    await clock.advance(10_000);
    mail.message(two, new Uint8Array(0));
    expect(lines).toEqual(Array(2).fill("a frame of another member cannot be read"));
  });

  it("dispatches peer requests by kind, and rejects unknown kinds", async () => {
    const { mail, questions: requests } = buildMail(one);
    requests.register(PeerRequestKind.leaseRenew, async (payload, from) => new Uint8Array([Number(from), ...payload]));
    expect(await mail.answer(two, new Uint8Array([PeerRequestKind.leaseRenew, 5]))).toEqual(new Uint8Array([2, 5]));
    await expect(mail.answer(two, new Uint8Array([250]))).rejects.toThrow("does not know");
    await expect(mail.answer(two, new Uint8Array(0))).rejects.toThrow("does not know");
    mail.stop();
    await expect(mail.answer(two, new Uint8Array([PeerRequestKind.leaseRenew]))).rejects.toThrow("stops");
  });
});
