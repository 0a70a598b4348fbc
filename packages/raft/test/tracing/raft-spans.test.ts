import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { describe, expect, it } from "vitest";
import { type RaftInput, RaftSpans } from "../../src/index.js";
import { buildConfState, bytes, id, SmallCluster, text } from "../support/small-cluster.js";

const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };

/** Three members, of which the first shows its inputs and its work to `RaftSpans`. */
function buildTraced() {
  const cluster = new SmallCluster(buildConfState({ voters: [id(1), id(2), id(3)] }), 3, () => ({ isPreVoteOn: true }));
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const spans = new RaftSpans({ id: id(1), keyOf: text }, { tracer: provider.getTracer("@quorate/raft") });
  const { node } = cluster.member(1);
  const [step, takeReady] = [node.step.bind(node), node.takeReady.bind(node)];
  node.step = (input: RaftInput) => {
    spans.input(input);
    return step(input);
  };
  node.takeReady = () => {
    const ready = takeReady();
    if (ready !== undefined) spans.ready(ready);
    return ready;
  };
  const named = (name: string) => exporter.getFinishedSpans().filter((span) => span.name === name);
  return { cluster, spans, named, attributesOf: (name: string) => named(name).map((span) => span.attributes) };
}

describe("RaftSpans", () => {
  it("makes one span of an election, however many campaigns it takes", () => {
    const { cluster, named } = buildTraced();
    cluster.cut(1);
    cluster.step(1, { kind: "campaign" });
    cluster.join();
    cluster.step(1, { kind: "campaign" });
    const [election, ...more] = named("raft.election");
    expect(more).toEqual([]);
    expect(election?.attributes).toEqual({
      "raft.member": "1",
      "raft.leader": "1",
      "raft.term": 1,
      "raft.election.reason": "no-leader-contact",
      "raft.election.outcome": "won",
      "raft.election.campaigns": 2,
    });
    expect(election?.events.map(({ name }) => name)).toContain("received vote");
  });

  it("ends an election as lost when another member wins", () => {
    const { cluster, attributesOf } = buildTraced();
    cluster.cut(1);
    cluster.step(1, { kind: "campaign" });
    cluster.join();
    cluster.step(2, { kind: "campaign" });
    expect(attributesOf("raft.election")).toMatchObject([{ "raft.election.outcome": "lost", "raft.leader": "2" }]);
  });

  it("traces a proposal to each peer, and gives up on one that does not respond", () => {
    const { cluster, spans, named, attributesOf } = buildTraced();
    cluster.step(1, { kind: "campaign" });
    cluster.cut(3);
    spans.proposed("a", parent);
    cluster.step(1, { kind: "propose", data: bytes("a") });
    cluster.step(1, { kind: "propose", data: bytes("untraced") });
    expect(attributesOf("raft.propose")).toEqual([{ "raft.index": 2, "raft.term": 1, "raft.entry.bytes": 1 }]);
    expect(attributesOf("raft.commit")).toEqual([{ "raft.index": 2, "raft.term": 1, "raft.quorum.member": "2" }]);
    expect(named("raft.commit")[0]?.parentSpanContext?.spanId).toBe(parent.spanId);
    cluster.tick(1, 101);
    expect(attributesOf("raft.replicate")).toEqual([
      { "raft.index": 2, "raft.peer": "2" },
      { "raft.index": 2, "raft.peer": "3", "error.type": "raft/no-response" },
    ]);
    expect(spans.isIdle).toBe(true);
  });

  it("does not report an entry as committed that the next leader replaced", () => {
    const { cluster, spans, attributesOf } = buildTraced();
    cluster.step(1, { kind: "campaign" });
    cluster.cut(1);
    spans.proposed("a", parent);
    cluster.step(1, { kind: "propose", data: bytes("a") });
    cluster.step(2, { kind: "campaign" });
    cluster.join();
    cluster.tick(2, 1);
    expect(attributesOf("raft.commit")).toMatchObject([{ "error.type": "raft/entry-replaced" }]);
  });

  it("traces ReadIndex for itself and for a follower", () => {
    const { cluster, spans, attributesOf } = buildTraced();
    cluster.step(1, { kind: "campaign" });
    spans.readRequested(bytes("own"), [parent]);
    cluster.step(1, { kind: "read-index", context: bytes("own") });
    spans.readRequested(bytes("other"), [parent], id(2));
    cluster.step(2, { kind: "read-index", context: bytes("other") });
    expect(attributesOf("raft.read-index")).toEqual([{ "raft.index": 1 }, { "raft.index": 1, "raft.peer": "2" }]);
    expect(spans.isIdle).toBe(true);
  });
});
