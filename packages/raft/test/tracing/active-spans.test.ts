import { context, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { AlwaysOnSampler, TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { beforeEach, expect, it } from "vitest";
import type { RaftInput } from "../../src/index.js";
import { buildConfState, bytes, id, type MemberSetup, SmallCluster } from "../support/small-cluster.js";

const exporter = new InMemorySpanExporter();
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
// This sampler would also record the children of a span that is not sampled.
const sampler = new AlwaysOnSampler();
trace.setGlobalTracerProvider(new TracerProvider({ sampler, spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
beforeEach(() => exporter.reset());

/** Steps each input under its own span. @returns the children of each span. */
function spansOf(member: number, inputs: readonly RaftInput[], setup: MemberSetup = {}): string[][] {
  const cluster = new SmallCluster(buildConfState({ voters: [id(1), id(2)] }), 2, () => setup);
  cluster.step(1, { kind: "campaign" });
  const parents = inputs.map((input) =>
    trace.getTracer("test").startActiveSpan("request", (span) => {
      cluster.member(member).node.step(input);
      return span.spanContext().spanId;
    }),
  );
  cluster.settle();
  return parents.map((parent) =>
    exporter
      .getFinishedSpans()
      .filter((span) => span.parentSpanContext?.spanId === parent)
      .map(({ name, attributes }) => `${name} ${attributes["error.type"] ?? attributes["raft.index"]}`),
  );
}

const propose = { kind: "propose", data: bytes("equal") } as const;
const atLeader = (index: number) => ["propose", "replicate", "commit"].map((step) => `raft.${step} ${index}`);

it("traces proposals, membership changes and reads under their own callers", () => {
  const change = { version: 1, change: { kind: "add-learner", member: id(3) }, context: bytes("") } as const;
  expect(
    spansOf(1, [
      propose,
      propose,
      { kind: "propose-conf-change", change },
      { kind: "read-index", context: bytes("r") },
    ]),
  ).toEqual([atLeader(2), atLeader(3), atLeader(4), ["raft.read-index 1"]]);
});

it("recognizes forwarded proposals when they return", () => {
  expect(spansOf(2, [propose, propose])).toEqual(
    [2, 3].map((index) => [`raft.propose ${index}`, `raft.commit ${index}`]),
  );
});

it("reports only the rejected part of a batch as dropped", () => {
  expect(spansOf(1, [{ kind: "propose-batch", proposals: [propose, propose] }], { uncommittedBytesMax: 6 })).toEqual([
    ["raft.propose raft/proposal-dropped", ...atLeader(2)],
  ]);
});

it("creates no span when it is turned off", () => {
  spansOf(1, [propose], { isTracingOn: false });
  expect(exporter.getFinishedSpans()).toEqual([]);
});

function buildPair(): SmallCluster {
  const cluster = new SmallCluster(buildConfState({ voters: [id(1), id(2)] }), 2);
  cluster.step(1, { kind: "campaign" });
  exporter.reset();
  return cluster;
}

function under(traceFlags: number, work: () => void): void {
  const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags };
  context.with(trace.setSpanContext(ROOT_CONTEXT, parent), work);
}

const finished = (name: string) => exporter.getFinishedSpans().filter((span) => span.name === name);

it("creates spans only for requests under a sampled span, and names their library", () => {
  const cluster = buildPair();
  cluster.step(1, propose);
  under(0, () => cluster.step(1, propose));
  under(1, () => cluster.step(1, { kind: "tick" }));
  expect(exporter.getFinishedSpans()).toEqual([]);
  under(1, () => cluster.step(1, propose));
  expect(finished("raft.commit").map((span) => span.instrumentationScope.name)).toEqual(["@quorate/raft"]);
});

it("does not take an untraced entry for a traced proposal", () => {
  const cluster = buildPair();
  cluster.member(1).node.step({ kind: "propose", data: bytes("other") });
  under(1, () => cluster.step(1, propose));
  expect(finished("raft.commit").map(({ attributes }) => attributes["raft.index"])).toEqual([3]);
});

it("traces at most 1,000 proposals that are not in the log, and makes room when their spans expire", () => {
  const cluster = buildPair();
  const { node } = cluster.member(2);
  node.setElectionTimeout(1000);
  cluster.cut(1);
  under(1, () => {
    for (let count = 0; count < 1001; count++) node.step(propose);
  });
  cluster.tick(2, 102);
  expect(finished("raft.propose").length).toBe(1000);
  cluster.join();
  cluster.tick(1, 1);
  under(1, () => cluster.step(2, propose));
  expect(finished("raft.commit").length).toBe(1);
});
