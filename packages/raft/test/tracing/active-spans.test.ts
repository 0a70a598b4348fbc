import { context, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { BasicTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-base";
import { beforeEach, expect, it } from "vitest";
import type { RaftInput } from "../../src/index.js";
import { buildConfState, bytes, id, type MemberSetup, SmallCluster } from "../support/small-cluster.js";

const exporter = new InMemorySpanExporter();
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
trace.setGlobalTracerProvider(new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }));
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
