// Shows RaftSpans single inputs and Readys, in orders that a cluster produces only under faults.
import type { Tracer } from "@quorate/common";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { describe, expect, it } from "vitest";
import { type Entry, type RaftEvent, type RaftMessage, RaftSpans, type Ready } from "../../src/index.js";
import { at, buildEntry, bytes, id, term, text } from "../support/small-cluster.js";

const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };
const entry = buildEntry({ index: at(5), term: term(2), data: bytes("key") });
const inLog = { "raft.index": 5, "raft.term": 2 };
const proposeSpan = ["raft.propose", { ...inLog, "raft.entry.bytes": 3 }];
const context = bytes("read");

const persist = (...entries: Entry[]) => ({ persist: { entries } as unknown as Ready["persist"] });
const envelope = (to: number, message: object) => ({ from: id(1), to: id(to), message: message as RaftMessage });
const append = (to: number) => envelope(to, { kind: "append", entries: [entry] });
const forward = (to: number) => envelope(to, { kind: "propose", entries: [entry] });

function build(options: { hasForwardSpan?: boolean } = {}, tracer?: Tracer) {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const spans = new RaftSpans({ id: id(0x1a), keyOf: text, ...options }, { tracer: tracer ?? provider.getTracer("") });
  const empty = { sendNow: [], sendAfterPersist: [], committed: [], readStates: [], refused: [], events: [] };
  const ready = (fields: Partial<Ready>) => spans.ready({ ...empty, ...fields } as Ready);
  let seen = 0;
  return {
    spans,
    ready,
    exporter,
    note: (...events: object[]) => ready({ events: events as RaftEvent[] }),
    respond(from: number, index: number, fields: object = {}): void {
      const message = { kind: "append-response", index, ...fields } as RaftMessage;
      spans.input({ kind: "message", from: id(from), message });
    },
    tick(ticks: number): void {
      for (let count = 0; count < ticks; count++) spans.input({ kind: "tick" });
    },
    /** The spans that have ended since the last call. */
    ended() {
      const fresh = exporter.getFinishedSpans().slice(seen);
      seen += fresh.length;
      return fresh.map(({ name, attributes }) => [name, attributes]);
    },
  };
}

describe("the spans of a proposal", () => {
  it("end when the entry is appended, acknowledged by each peer, and committed", () => {
    const { spans, ready, note, respond, ended, exporter } = build();
    spans.proposed("key", parent);
    spans.proposed("key", parent);
    note({ kind: "commit-advanced", commit: 9 }, { kind: "entries-replaced", from: 0 });
    expect(ended()).toEqual([]);
    ready(persist(entry));
    expect(ended()).toEqual([proposeSpan]);
    ready({ sendNow: [append(16)], sendAfterPersist: [append(17)] });
    const sentWith = spans.entryContext("key", id(16));
    ready({ sendNow: [append(16), forward(16)] });
    respond(16, 4);
    respond(16, 5, { rejection: { hint: 1 } });
    respond(16, 5, { kind: "read-index-response" });
    respond(18, 5);
    note({ kind: "commit-advanced", commit: 4 }, { kind: "entries-replaced", from: 6 }, { kind: "became-leader" });
    expect(ended()).toEqual([]);
    respond(16, 5);
    expect(exporter.getFinishedSpans().at(-1)?.spanContext()).toEqual(sentWith);
    expect([16, 18].map((peer) => spans.entryContext("key", id(peer)))).toEqual([undefined, undefined]);
    note({ kind: "commit-advanced", commit: 5, by: id(16) });
    ready({ sendNow: [append(16)], committed: [entry] });
    expect(ended()).toEqual([
      ["raft.replicate", { "raft.index": 5, "raft.peer": "10" }],
      ["raft.commit", { ...inLog, "raft.quorum.member": "10" }],
    ]);
    expect(spans.isTraced("key")).toBe(true);
    respond(17, 6);
    expect(ended()).toEqual([["raft.replicate", { "raft.index": 5, "raft.peer": "11" }]]);
    expect([spans.isTraced("key"), spans.entryContext("key", id(17))]).toEqual([false, undefined]);
  });

  it("follow an entry that is sent before it is handed out for storage, up to its application", () => {
    const { spans, ready, ended } = build();
    spans.proposed("key", parent);
    spans.sending(append(2));
    expect(ended()).toEqual([proposeSpan]);
    ready({ committed: [3, 4, 5].map((index) => buildEntry({ index: at(index) })) });
    expect(ended()).toEqual([["raft.commit", inLog]]);
  });

  it("are not ended by the replacement that has made room for the entry", () => {
    const { spans, ready, note, ended } = build();
    const replaced = { kind: "entries-replaced", term: term(2), from: at(5) } as const;
    spans.proposed("key", parent);
    ready({ ...persist(entry), sendNow: [append(2)], events: [replaced] });
    expect(ended()).toEqual([proposeSpan]);
    note(replaced);
    expect(ended()).toMatchObject(Array(2).fill([expect.any(String), { "error.type": "raft/entry-replaced" }]));
    expect(spans.isIdle).toBe(true);
  });

  it("see a commit that comes in the same Ready as the entry", () => {
    const { spans, ready, ended } = build();
    spans.proposed("key", parent);
    ready({ ...persist(entry), events: [{ kind: "commit-advanced", term: term(2), commit: at(5), by: undefined }] });
    expect(ended()).toEqual([proposeSpan, ["raft.commit", inLog]]);
  });

  const forwarded = { ...inLog, "raft.entry.bytes": 3, "raft.leader": "10" };

  it.each([
    [
      {},
      [
        ["raft.propose", forwarded],
        ["raft.commit", inLog],
      ],
    ],
    [{ hasForwardSpan: true }, [["raft.forward", forwarded]]],
  ])("name the leader to which it was forwarded, with the options %j", (options, expected) => {
    const { spans, ready, ended, exporter } = build(options);
    spans.proposed("key", parent);
    expect(spans.entryContext("key", id(16))).toBeUndefined();
    spans.sending(envelope(17, { kind: "propose", entries: [buildEntry()] }));
    spans.sending(forward(16));
    const sentWith = spans.entryContext("key", id(16));
    ready(persist(entry));
    ready({ committed: [entry] });
    expect(ended()).toEqual(expected);
    expect(sentWith).toEqual(
      exporter
        .getFinishedSpans()
        .find(({ name }) => name === "raft.forward")
        ?.spanContext(),
    );
  });

  it("end with the fault for which the driver drops it", () => {
    const { spans, ended } = build();
    spans.proposed("key", parent);
    spans.dropped("other", "first");
    spans.dropped("key", "second");
    expect([ended(), spans.isIdle]).toEqual([[["raft.propose", { "error.type": "second" }]], true]);
  });
});

describe("the spans of a read", () => {
  const read = (attributes: object) => ["raft.read-index", attributes];

  it("are one for each caller, and stay when the request is repeated", () => {
    const { spans, ready, ended, exporter } = build();
    spans.readRequested(context, [parent, parent], id(16));
    const sentWith = spans.readContexts(context);
    spans.readRequested(context, [parent]);
    ready({ readStates: [{ context: bytes("other"), index: at(1) }] });
    spans.sending(envelope(2, { kind: "read-index", context }));
    expect(ended()).toEqual([]);
    ready({ readStates: [{ context, index: at(7) }] });
    expect(ended()).toEqual(Array(2).fill(read({ "raft.index": 7, "raft.peer": "10" })));
    expect(exporter.getFinishedSpans().map((span) => span.spanContext())).toEqual(sentWith);
    expect(spans.readContexts(context)).toEqual([]);
  });

  it("include a read that needs no request", () => {
    const { spans, ended, exporter } = build();
    spans.traceSingleVoterRead(parent, at(7));
    expect(ended()).toEqual([read({ "raft.index": 7 })]);
    expect(exporter.getFinishedSpans()[0]?.parentSpanContext).toEqual(parent);
  });

  it.each<[string, Partial<Ready>]>([
    ["raft/read-dropped", { refused: [{ code: "raft/read-dropped", reason: "no-leader", context }] }],
    ["raft/leader-changed", { events: [{ kind: "leader-changed", term: term(2), leader: undefined }] }],
  ])("end with %s", (fault, cause) => {
    const { spans, ready, note, ended } = build();
    spans.readRequested(context, [parent]);
    ready({ refused: [{ code: "raft/not-leader", leader: undefined }] });
    note({ kind: "became-leader" });
    expect(ended()).toEqual([]);
    ready(cause);
    expect([ended(), spans.isIdle]).toEqual([[read({ "error.type": fault })], true]);
  });
});

describe("the span of an election", () => {
  const [preVote, vote] = [{ kind: "became-pre-candidate" }, { kind: "became-candidate", isTransfer: true }];
  const leader = (member?: number) => ({ kind: "leader-changed", term: 3, leader: member && id(member) });

  it("counts a pre-vote with its vote as one campaign, and begins anew after each election", () => {
    const { note, ended, exporter } = build();
    note(leader(2), preVote, leader(), vote, vote, preVote, leader(0x1a), vote, leader(16));
    const election = (reason: string, campaigns: number, outcome: string, winner: string, old: string) => [
      "raft.election",
      {
        "raft.member": "1a",
        "raft.term": 3,
        "raft.leader": winner,
        "raft.leader.old": old,
        "raft.election.reason": reason,
        "raft.election.campaigns": campaigns,
        "raft.election.outcome": outcome,
      },
    ];
    expect(ended()).toEqual([
      election("no-leader-contact", 3, "won", "1a", "2"),
      election("leadership-transfer", 1, "lost", "10", "1a"),
    ]);
    expect(exporter.getFinishedSpans().map(({ events }) => events.length)).toEqual([5, 1]);
  });
});

describe("open spans", () => {
  const both = (fault: string) => ["raft.read-index", "raft.propose"].map((name) => [name, { "error.type": fault }]);

  it("end after 100 ticks without a response", () => {
    const { spans, tick, ended } = build();
    spans.proposed("key", parent);
    spans.readRequested(context, [parent]);
    spans.input({ kind: "campaign" });
    tick(100);
    expect(ended()).toEqual([]);
    tick(1);
    expect([ended(), spans.isIdle]).toEqual([both("raft/no-response"), true]);
  });

  it("end at a stop", () => {
    const { spans, note, ended } = build();
    spans.stop();
    note({ kind: "became-candidate" });
    spans.proposed("key", parent);
    spans.readRequested(context, [parent]);
    spans.stop();
    const election = ["raft.election", expect.objectContaining({ "raft.election.outcome": "stopped" })];
    expect([ended(), spans.isIdle]).toEqual([[election, ...both("raft/stopped")], true]);
  });

  it("are limited to 10,000 proposals and 10,000 reads", () => {
    const started: Record<string, number> = {};
    const startSpan = (name: string): void => {
      started[name] = (started[name] ?? 0) + 1;
    };
    const { spans } = build({}, { startSpan } as unknown as Tracer);
    for (let count = 0; count <= 10_000; count++) {
      spans.proposed(String(count), parent);
      spans.readRequested(Uint8Array.of(count >> 8, count), [parent]);
    }
    expect(started).toEqual({ "raft.propose": 10_000, "raft.read-index": 10_000 });
  });
});
