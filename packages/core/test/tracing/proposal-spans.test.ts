import { TraceFlags } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { LogIndex, MemberId, Term } from "@quorate/common";
import type { Entry, RaftMessage } from "@quorate/raft";
import { encodeEntry, EntryField } from "@quorate/state-machine";
import { describe, expect, it } from "vitest";
import { ProposalSpans } from "../../src/tracing/proposal-spans.js";
import { TracedEntries } from "../../src/tracing/traced-entries.js";

const here = 7;
const peer = 2n as MemberId;

function buildSpans() {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const tracer = provider.getTracer("test");
  const clock = { wallMs: () => 0 };
  const entries = new TracedEntries({ slowestApply: () => undefined }, { clock });
  const spans = new ProposalSpans(tracer, { proposer: here, clock, verboseTracer: tracer, entries });
  const ended = (): string[] => exporter.getFinishedSpans().map(({ name }) => name);
  return { spans, ended };
}

const caller = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: TraceFlags.SAMPLED };
const traces = new Map([[0, caller]]);

function buildEntry(index: number, proposer: number, serial: number): Entry {
  const data = encodeEntry(EntryField.put, new Uint8Array([1]), { proposer, serial });
  return { index: index as LogIndex, term: 1 as Term, kind: "normal", data };
}

const append = (entries: readonly Entry[]): RaftMessage => ({
  kind: "append",
  term: 1 as Term,
  previous: { index: 0 as LogIndex, term: 0 as Term },
  commit: 0 as LogIndex,
  entries,
});

describe("ProposalSpans", () => {
  it("is idle again once a follower has acknowledged and applied the entry", () => {
    const { spans, ended } = buildSpans();
    const entries = [buildEntry(1, 3, 5)];
    spans.received(peer, append(entries), traces);
    expect(spans.isIdle).toBe(false);
    spans.persisting(entries);
    spans.persisted(entries);
    spans.sent();
    expect(ended()).toEqual(["core.receive", "core.sync", "core.acknowledge"]);
    expect(spans.isIdle).toBe(false);
    spans.applying(1 as LogIndex, undefined)?.end({ committed: undefined });
    expect(ended().at(-1)).toBe("core.apply");
    expect(spans.isIdle).toBe(true);
  });

  it("ends the span of a request that the leader returns", () => {
    const { spans, ended } = buildSpans();
    const entries = [buildEntry(1, 3, 5)];
    spans.received(peer, { kind: "propose", entries }, traces);
    expect(spans.isIdle).toBe(false);
    spans.returned(entries);
    expect([spans.isIdle, ended()]).toEqual([true, ["core.propose"]]);
  });

  it("stops tracing entries that a snapshot covers, or that another leader may replace", () => {
    const { spans, ended } = buildSpans();
    const store = (entries: readonly Entry[]): void => {
      spans.received(peer, append(entries), traces);
      spans.persisting(entries);
      spans.persisted(entries);
      spans.sent();
    };
    store([buildEntry(1, 3, 5)]);
    expect(spans.applying(2 as LogIndex, undefined)).toBeUndefined();
    expect(spans.isIdle).toBe(true);
    store([buildEntry(3, 3, 6)]);
    spans.leaderChanged();
    expect(spans.isIdle).toBe(true);
    expect(ended()).not.toContain("core.apply");
  });

  it("records one apply span for a proposal that it has forwarded to the leader", () => {
    const { spans, ended } = buildSpans();
    const entries = [buildEntry(1, here, 5)];
    spans.proposed(5, caller);
    spans.received(peer, append(entries), traces);
    spans.persisting(entries);
    spans.persisted(entries);
    spans.sent();
    spans.applying(1 as LogIndex, 5)?.end({ committed: undefined });
    expect(ended().filter((name) => name === "core.apply")).toHaveLength(1);
    expect(spans.isIdle).toBe(true);
  });

  it("forgets resent entries at their commit, and all others at a leader change", () => {
    const { spans } = buildSpans();
    spans.received(peer, append([buildEntry(1, 3, 5)]), traces);
    spans.committed(1 as LogIndex, undefined);
    spans.sent();
    expect(spans.isIdle).toBe(true);
    spans.received(peer, append([buildEntry(2, 3, 6)]), traces);
    spans.received(peer, { kind: "propose", entries: [buildEntry(3, 3, 7)] }, traces);
    spans.leaderChanged();
    expect(spans.isIdle).toBe(true);
  });

  it("traces the disk write of an entry that is already committed", () => {
    const { spans, ended } = buildSpans();
    const entries = [buildEntry(1, 3, 5)];
    spans.received(peer, append(entries), traces);
    spans.committed(1 as LogIndex, undefined);
    spans.persisting(entries);
    spans.sent();
    spans.persisted(entries);
    spans.sent();
    expect(ended()).toEqual(["core.receive", "core.sync", "core.acknowledge"]);
  });

  it("traces a forwarded proposal until a quorum has it", () => {
    const { spans, ended } = buildSpans();
    const entries = [buildEntry(1, 3, 5)];
    spans.received(peer, { kind: "propose", entries }, traces);
    const left = spans.sending(append(entries), peer);
    expect(left?.get(0)?.traceId).toBe(caller.traceId);
    spans.persisting(entries);
    spans.persisted(entries);
    spans.committed(1 as LogIndex, peer);
    expect(ended()).toEqual(["core.propose", "core.replicate"]);
    spans.applying(1 as LogIndex, undefined)?.end({ committed: undefined });
    expect(ended().at(-1)).toBe("core.apply");
    expect(spans.isIdle).toBe(true);
  });

  it("does not trace a proposal that its caller does not sample", () => {
    const { spans } = buildSpans();
    spans.proposed(5, { ...caller, traceFlags: TraceFlags.NONE });
    expect(spans.sending(append([buildEntry(1, here, 5)]), peer)).toBeUndefined();
    expect(spans.isIdle).toBe(true);
  });
});
