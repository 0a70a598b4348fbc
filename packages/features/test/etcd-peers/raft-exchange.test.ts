import { readFileSync } from "node:fs";
import { type LogIndex, type MemberId, silentLogger, type Term } from "@quorate/common";
import { RaftpbEntry, RaftpbMessage, RaftpbMessageType as Type } from "@quorate/proto";
import { emptyConfState, MemoryLog, type RaftMessage, RaftNode } from "@quorate/raft";
import type { MemberState } from "@quorate/state-machine";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { RaftExchange } from "../../src/etcd-peers/raft-exchange.js";
import { ReadContexts } from "../../src/etcd-peers/read-contexts.js";
import { messageFromEtcd, messageToEtcd } from "../../src/etcd-peers/translate-message.js";

type Recorded = Readonly<{
  messages: readonly { what: string; hex: string; decoded: Record<string, unknown> }[];
}>;

const seed = Number(process.env.SEED ?? 1);
const [self, etcd, third] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const term = 5 as Term;
const versions = ["3.4.23", "3.5.33", "3.6.14", "3.7.1"];
const kinds: Readonly<Record<string, RaftMessage["kind"]>> = {
  MsgApp: "append",
  MsgAppResp: "append-response",
  MsgHeartbeat: "heartbeat",
  MsgHeartbeatResp: "heartbeat-response",
  MsgProp: "propose",
  MsgReadIndex: "read-index",
  MsgReadIndexResp: "read-index-response",
  MsgTimeoutNow: "timeout-now",
  MsgVote: "vote",
  MsgVoteResp: "vote-response",
  MsgPreVote: "pre-vote",
  MsgPreVoteResp: "pre-vote-response",
};

function recorded(version: string): Recorded["messages"] {
  const text = readFileSync(new URL(`../testdata/etcd-${version}.json`, import.meta.url), "utf8");
  return (JSON.parse(text) as Recorded).messages.filter(({ what }) => what !== "link heartbeat");
}

/** The fields that mean something: etcd's versions differ in which zeros they write. */
function essence(message: Partial<RaftpbMessage>): unknown {
  const text = JSON.stringify({ ...RaftpbMessage.create(message), snapshot: undefined }, function (key, value) {
    const raw = (this as Record<string, unknown>)[key];
    if (raw instanceof Uint8Array) return Buffer.from(raw).toString("hex") || undefined;
    return typeof value === "bigint" ? (value === 0n ? undefined : String(value)) : value || undefined;
  });
  return JSON.parse(text);
}

/** A real Raft node among three voters, behind the exchange. */
function buildMember() {
  const random = new SimulatedRandom(seed);
  const log = new MemoryLog();
  const confState = { ...emptyConfState, voters: [self, etcd, third] };
  const raft = new RaftNode({ id: self, start: { kind: "restart", hardState: undefined, confState } }, { random, log });
  const sent: RaftpbMessage[] = [];
  const state = {
    member: self,
    membership: { known: () => confState.voters.map((id) => ({ id })) },
    compatibility: { etcdMinor: 4 },
  } as unknown as MemberState;
  const rafthttp = {
    programOf: () => undefined,
    send: (_: MemberId, bytes: Uint8Array) => sent.push(RaftpbMessage.decode(bytes)) > 0,
  };
  const exchange = new RaftExchange({ state, rafthttp }, { clock: new SimulatedClock(), logger: silentLogger, random });
  const settle = (): void => {
    for (let ready = raft.takeReady(); ready !== undefined; ready = raft.takeReady()) {
      if (ready.persist !== undefined) log.append(ready.persist.entries);
      for (const envelope of [...ready.sendNow, ...ready.sendAfterPersist]) exchange.send(envelope);
      if (ready.persist?.done !== undefined) raft.step(ready.persist.done);
      for (const { index } of ready.committed) raft.step({ kind: "applied", index });
    }
  };
  exchange.attach({ raft, deliver: (from, message) => void raft.step({ kind: "message", from, message }) });
  const receive = (bytes: Uint8Array): string | undefined => {
    const problem = exchange.receive(etcd, bytes, "pipeline");
    settle();
    return problem;
  };
  const post = (message: Partial<RaftpbMessage>) => receive(RaftpbMessage.encode({ from: etcd, to: self, ...message }));
  const lead = (): void => {
    raft.step({ kind: "campaign" });
    settle();
    post({ type: Type.MsgPreVoteResp, term: BigInt(raft.term + 1) });
    post({ type: Type.MsgVoteResp, term: BigInt(raft.term) });
  };
  return { raft, exchange, sent, settle, receive, post, lead };
}

describe.each(versions)("the recorded messages of etcd %s", (version) => {
  it.each(recorded(version))("$what is understood, and translated back to the same fields", ({ hex, decoded }) => {
    const given = RaftpbMessage.decode(Buffer.from(hex, "hex"));
    const contexts = new ReadContexts(new SimulatedRandom(seed));
    // The recorder's first heartbeat with a context had the number 1.
    const echo = (read: number) => (read === 1 ? given.context : undefined);
    const unchanged = { remember: () => 1, echo, unique: same, original: same };
    const message = messageFromEtcd(given, given.type === Type.MsgHeartbeat ? contexts : unchanged, term);
    expect(message.kind).toBe(kinds[decoded.type as string]);
    const route = { from: given.from as MemberId, to: given.to as MemberId };
    if (message.kind === "heartbeat") {
      expect(message).toMatchObject({ term: decoded.term, commit: decoded.commit ?? 0 });
      const response = { kind: "heartbeat-response", term, read: message.read } as const;
      const { context = [] } = messageToEtcd({ ...route, message: response }, contexts);
      expect([...context]).toEqual([...(given.context ?? [])]);
    } else expect(essence(messageToEtcd({ ...route, message }, unchanged))).toEqual(essence(given));
  });
});

const same = (context: Uint8Array): Uint8Array => context;

describe("RaftExchange", () => {
  it("asks with a new context each time, and returns the answer under the original one", () => {
    const { raft, sent, post, exchange } = buildMember();
    post({ type: Type.MsgHeartbeat, term: 1n });
    const context = new Uint8Array(16).fill(7);
    const request = { from: self, to: etcd, message: { kind: "read-index", context, askedIn: term } } as const;
    exchange.send(request);
    exchange.send(request);
    const [first, second] = sent.slice(-2) as [RaftpbMessage, RaftpbMessage];
    expect(first.entries[0]?.Data).not.toEqual(second.entries[0]?.Data);
    const response = {
      type: Type.MsgReadIndexResp,
      from: etcd,
      to: self,
      term: 1n,
      index: 9n,
      entries: second.entries,
    };
    exchange.receive(etcd, RaftpbMessage.encode(response), "stream");
    expect(raft.takeReady()?.readStates.map((read) => [read.index, [...read.context]])).toEqual([[9, [...context]]]);
  });

  it("sends no term with what an etcd follower forwards", () => {
    const { exchange, sent } = buildMember();
    const messages: RaftMessage[] = [
      { kind: "propose", entries: [{ kind: "normal", data: new Uint8Array(0) }] },
      { kind: "read-index", context: new Uint8Array(16), askedIn: term },
      { kind: "transfer", term, transferee: third },
    ];
    for (const message of messages) exchange.send({ from: self, to: etcd, message });
    expect(sent.map((message) => [message.from, message.term])).toEqual([
      [self, undefined],
      [self, undefined],
      [third, undefined],
    ]);
  });

  it("withholds an entry that would be fatal to etcd", () => {
    const { exchange, sent } = buildMember();
    const data = Buffer.from("a20602080182e20900", "hex"); // a header and field 20000
    const previous = { index: 0 as LogIndex, term };
    const entries = [{ kind: "normal", data, index: 1 as LogIndex, term }] as const;
    exchange.send({ from: self, to: etcd, message: { kind: "propose", entries } });
    exchange.send({
      from: self,
      to: etcd,
      message: { kind: "append", term, previous, entries, commit: previous.index },
    });
    expect(sent).toEqual([]);
  });

  it("refuses a posted heartbeat beyond the log, but lets one on its own stream report the loss", () => {
    const { exchange, post } = buildMember();
    const heartbeat = { type: Type.MsgHeartbeat, from: etcd, to: self, term: 1n, commit: 9n };
    expect(post(heartbeat)).toMatch(/index 9 is beyond this member's log/);
    expect(() => exchange.receive(etcd, RaftpbMessage.encode(heartbeat), "stream")).toThrow(/log-lost/);
  });

  it(`survives random messages as follower and as leader (SEED=${seed})`, () => {
    const random = new SimulatedRandom(seed);
    const seen = { taken: 0, refused: 0, asLeader: 0 };
    for (let round = 0; round < 200; round++) {
      const { raft, post, lead } = buildMember();
      if (round % 2 === 0) lead();
      const near = (value: number): bigint =>
        random.integer(0, 30) === 0
          ? 2n ** BigInt(random.integer(8, 63))
          : BigInt(Math.max(0, value + random.integer(-1, 1)));
      for (let step = 0; step < 40; step++) {
        const { term, lastIndex } = raft.status();
        const entries = Array.from({ length: random.integer(0, 2) }, (_, at) =>
          RaftpbEntry.create({
            Type: random.integer(0, 9) === 0 ? random.integer(1, 3) : 0,
            Index: near(lastIndex + 1 + at),
            Term: near(term),
            Data: random.bytes(random.integer(0, 1) * 8),
          }),
        );
        if (raft.isLeader) seen.asLeader++;
        const problem = post({
          type: random.integer(0, 20),
          term: random.integer(0, 3) === 0 ? near(term) : BigInt(term),
          logTerm: near(term),
          index: near(lastIndex),
          commit: near(lastIndex),
          reject: random.integer(0, 3) === 0,
          rejectHint: near(lastIndex),
          context: random.bytes(random.integer(0, 2) * 4),
          entries,
        });
        seen[problem === undefined ? "taken" : "refused"]++;
      }
    }
    for (const count of Object.values(seen)) expect(count).toBeGreaterThan(500);
  });

  it(`survives recorded messages with damaged bytes (SEED=${seed})`, () => {
    const random = new SimulatedRandom(seed);
    const seen = { taken: 0, refused: 0 };
    for (const { hex } of versions.flatMap(recorded)) {
      const whole = RaftpbMessage.encode({ ...RaftpbMessage.decode(Buffer.from(hex, "hex")), from: etcd, to: self });
      const { receive } = buildMember();
      for (let round = 0; round < 100; round++) {
        const bytes = Uint8Array.from(whole).subarray(0, round % 4 === 0 ? random.integer(0, whole.length) : undefined);
        bytes[random.integer(0, whole.length - 1)] = random.integer(0, 255);
        seen[receive(bytes) === undefined ? "taken" : "refused"]++;
      }
    }
    for (const count of Object.values(seen)) expect(count).toBeGreaterThan(200);
  });
});
