import { ROOT_CONTEXT, type Span, SpanKind } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { MemberId } from "@quorate/common";
import { Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();

/** A cluster each of whose members exports its own spans. */
async function tracedCluster({ isVerbose = false } = {}) {
  const exporters = new Map<MemberId, InMemorySpanExporter>();
  const tracers = new Map(
    [1n, 2n, 3n].map((id) => {
      const exporter = new InMemorySpanExporter();
      exporters.set(id as MemberId, exporter);
      const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
      return [id as MemberId, provider.getTracer("@quorate/server")];
    }),
  );
  const tracerOf = (id: MemberId) => {
    const tracer = tracers.get(id);
    if (tracer === undefined) throw new Error("no such member");
    return tracer;
  };
  const harness = await mustStart({ tracer: tracerOf, verboseTracer: isVerbose ? tracerOf : undefined });
  await harness.level();
  for (const exporter of exporters.values()) exporter.reset();
  return { harness, exporters, tracerOf };
}

type Spans = readonly Readonly<{ at: MemberId; span: ReadableSpan }>[];

function spansOf(exporters: ReadonlyMap<MemberId, InMemorySpanExporter>): Spans {
  return [...exporters].flatMap(([at, exporter]) => exporter.getFinishedSpans().map((span) => ({ at, span })));
}

/** Spans as lines with the member that made them, children below their parents, ordered by member and name. */
function treeOf(spans: Spans, roleOf: (member: MemberId) => string): string[] {
  const lines: string[] = [];
  const add = (parent: string | undefined, depth: number): void => {
    const children = spans.filter(({ span }) => span.parentSpanContext?.spanId === parent);
    const line = ({ at, span }: Spans[0]): string => `${"  ".repeat(depth)}${span.name} @${roleOf(at)}`;
    for (const child of children.sort((a, b) => (line(a) < line(b) ? -1 : 1))) {
      lines.push(line(child));
      add(child.span.spanContext().spanId, depth + 1);
    }
  };
  add(undefined, 0);
  return lines.filter((line) => !/^(wal|mvcc)/.test(line));
}

async function put(harness: ClusterHarness, at: MemberId, span: Span): Promise<void> {
  const call = harness.begin(at, "KV/Put", { key: "a", value: "1" }, { span });
  await harness.cluster.until(() => call.isOver);
  expect(call.status?.code).toBe(0);
  await harness.level();
  await harness.cluster.advance(500);
}

describe("a put whose caller is traced, in a cluster with verbose traces", () => {
  it("goes on in each follower: receive, sync, acknowledge, apply; and names who completed the quorum", async () => {
    const { harness, exporters, tracerOf } = await tracedCluster({ isVerbose: true });
    const leader = await harness.led();
    const root = tracerOf(leader).startSpan("KV/Put", { kind: SpanKind.SERVER }, ROOT_CONTEXT);
    await put(harness, leader, root);
    const spans = spansOf(exporters);
    const followers = harness.founders.filter((id) => id !== leader);
    const roleOf = (id: MemberId): string => (id === leader ? "leader" : `follower${followers.indexOf(id) + 1}`);
    expect(treeOf(spans, roleOf)).toEqual([
      "KV/Put @leader",
      "  core.apply @leader",
      "    mvcc.txn @leader",
      "  core.propose @leader",
      "    wal.append @leader",
      "      wal.sync @leader",
      "  core.replicate @leader",
      "    core.acknowledge @follower1",
      "    core.acknowledge @follower2",
      "    core.apply @follower1",
      "      mvcc.txn @follower1",
      "    core.apply @follower2",
      "      mvcc.txn @follower2",
      "    core.receive @follower1",
      "    core.receive @follower2",
      "    core.sync @follower1",
      "      wal.append @follower1",
      "        wal.sync @follower1",
      "    core.sync @follower2",
      "      wal.append @follower2",
      "        wal.sync @follower2",
      "  raft.commit @leader",
      "  raft.propose @leader",
      "  raft.replicate @leader",
      "  raft.replicate @leader",
    ]);
    const replicate = spans.find(({ span }) => span.name === "core.replicate")?.span;
    expect(followers.map((id) => id.toString(16))).toContain(replicate?.attributes["raft.quorum.member"]);
    const syncs = spans.filter(({ span }) => span.name === "core.sync").map(({ span }) => span.spanContext().spanId);
    const linked = spans
      .filter(({ at, span }) => span.name === "wal.sync" && followers.includes(at))
      .flatMap(({ span }) => span.links.map(({ context }) => context.spanId));
    expect(linked.sort()).toEqual(syncs.sort());
  });

  it("at a follower is one tree, too: there, at the leader, at both followers", async () => {
    const { harness, exporters, tracerOf } = await tracedCluster({ isVerbose: true });
    const leader = await harness.led();
    const [at] = harness.founders.filter((id) => id !== leader) as [MemberId];
    const root = tracerOf(at).startSpan("KV/Put", { kind: SpanKind.SERVER }, ROOT_CONTEXT);
    await put(harness, at, root);
    const spans = spansOf(exporters);
    const roleOf = (id: MemberId): string => (id === leader ? "leader" : id === at ? "asked" : "other");
    expect(treeOf(spans, roleOf).filter((line) => !/(wal|mvcc)\./.test(line))).toEqual([
      "KV/Put @asked",
      "  core.apply @asked",
      "  core.propose @asked",
      "    core.apply @leader",
      "    core.propose @leader",
      "    core.replicate @leader",
      "      core.acknowledge @asked",
      "      core.acknowledge @other",
      "      core.apply @other",
      "      core.receive @asked",
      "      core.receive @other",
      "      core.sync @asked",
      "      core.sync @other",
      "    raft.commit @leader",
      "    raft.propose @leader",
      "    raft.replicate @leader",
      "    raft.replicate @leader",
      "  raft.commit @asked",
      "  raft.propose @asked",
    ]);
  });

  it("costs the others nothing when it is not sampled", async () => {
    const { harness, exporters } = await tracedCluster({ isVerbose: true });
    const leader = await harness.led();
    await harness.must(leader, "KV/Put", { key: "a" });
    await harness.level();
    const names = spansOf(exporters).map(({ span }) => span.name);
    expect(names.filter((name) => name.startsWith("core."))).toEqual([]);
  });
});

/** A traced cluster, with requests made at a follower. */
async function atFollower(options = {}) {
  const { harness, exporters, tracerOf } = await tracedCluster(options);
  const leader = await harness.led();
  const at = harness.founders.find((id) => id !== leader) as MemberId;
  const roleOf = (id: MemberId): string => (id === leader ? "leader" : id === at ? "asked" : "other");
  const spansIn = (root: Pick<Span, "spanContext">): Spans =>
    spansOf(exporters).filter(({ span }) => span.spanContext().traceId === root.spanContext().traceId);
  const treeIn = (root: Pick<Span, "spanContext">): string[] => treeOf(spansIn(root), roleOf);
  const start = (name: string): Span => tracerOf(at).startSpan(name, { kind: SpanKind.SERVER }, ROOT_CONTEXT);
  const ask = async (method: string, request: PlainMessage, metadata?: Metadata) => {
    const span = start(method);
    const response = await harness.must(at, method, request, { span, metadata });
    await harness.level();
    return {
      span,
      response,
      lines: (layer: string) =>
        treeIn(span)
          .map((line) => line.trim())
          .filter((line) => line.startsWith(layer)),
    };
  };
  return { harness, exporters, leader, at, spansIn, treeIn, start, ask };
}

describe("a traced request at a follower", () => {
  it("to read shows ReadIndex at the leader too", async () => {
    const { ask, treeIn } = await atFollower();
    expect(treeIn((await ask("KV/Range", { key: "a" })).span)).toEqual([
      "KV/Range @asked",
      "  mvcc.range @asked",
      "  raft.read-index @asked",
      "    raft.read-index @leader",
    ]);
  });

  it("to read has the core's spans around those in a verbose trace", async () => {
    const { ask, treeIn } = await atFollower({ isVerbose: true });
    expect(treeIn((await ask("KV/Range", { key: "a" })).span)).toEqual([
      "KV/Range @asked",
      "  core.range @asked",
      "    mvcc.range @asked",
      "  core.read-index @asked",
      "    raft.read-index @asked",
      "      raft.read-index @leader",
    ]);
  });

  it("shows a lease's grant, the hop of its renewal to the leader, and its expiry", async () => {
    const { harness, exporters, at, ask, start, treeIn } = await atFollower();
    const grant = await ask("Lease/LeaseGrant", { ID: 7n, TTL: 5n });
    const span = start("Lease/LeaseKeepAlive");
    const stream = harness.stream(at, pathOf("Lease/LeaseKeepAlive"), undefined, { span });
    for (let i = 0; i < 2; i++) {
      stream.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: 7n }));
      await harness.cluster.until(() => stream.take().length > 0);
    }
    const renewals = spansOf(exporters).filter((one) => one.span.name === "core.keep-alive");
    expect(renewals).toHaveLength(2);
    for (const renewal of renewals) {
      expect(renewal.span.links.map(({ context }) => context)).toEqual([span.spanContext()]);
      expect(treeIn(renewal.span)).toEqual([
        "core.keep-alive @asked",
        "  lease.renew @asked",
        "    lease.forward @asked",
        "      lease.renew @leader",
      ]);
    }
    span.end();
    expect(treeIn(span)).toEqual(["Lease/LeaseKeepAlive @asked"]);
    await harness.cluster.advance(7000);
    expect(grant.lines("lease.").sort()).toEqual([
      "lease.expire @leader",
      "lease.grant @asked",
      "lease.grant @leader",
      "lease.grant @other",
    ]);
  });

  it("shows password, token and permission checks, and none of their secrets", async () => {
    const { harness, at, ask, spansIn } = await atFollower();
    const added = await ask("Auth/UserAdd", { name: "root", password: "secret" });
    expect(added.lines("auth.")).toEqual(["auth.password @asked"]);
    await harness.must(at, "Auth/UserGrantRole", { user: "root", role: "root" });
    await harness.must(at, "Auth/AuthEnable", {});
    const login = await ask("Auth/Authenticate", { name: "root", password: "secret" });
    expect(login.lines("auth.")).toEqual(expect.arrayContaining(["auth.password @asked", "auth.token @asked"]));
    expect(login.lines("raft.")).toEqual(expect.arrayContaining(["raft.read-index @leader", "raft.commit @leader"]));
    const token = String(login.response.token);
    const metadata = Metadata.fromWire([["token", token]]);
    const written = await ask("KV/Put", { key: "secret" }, metadata);
    expect(written.lines("auth.").sort()).toEqual([
      "auth.permission @asked",
      "auth.permission @leader",
      "auth.permission @other",
      "auth.token @asked",
    ]);
    const read = await ask("KV/Range", { key: "secret" }, metadata);
    expect(read.lines("auth.")).toEqual(["auth.permission @asked", "auth.token @asked"]);
    const told = JSON.stringify(
      [added, login, written, read].flatMap(({ span }) => spansIn(span).map((one) => one.span.attributes)),
    );
    for (const secret of ["secret", "root", token]) expect(told).not.toContain(secret);
  });
});

describe("an election", () => {
  it("is one span at the member that wins it", async () => {
    const { harness, exporters, leader, at } = await atFollower();
    await harness.must(leader, "Maintenance/MoveLeader", { targetID: at });
    const elections = spansOf(exporters).filter(({ span }) => span.name === "raft.election");
    expect(elections.map((one) => [one.at, one.span.attributes])).toMatchObject([
      [at, { "raft.election.outcome": "won", "raft.election.reason": "leadership-transfer" }],
    ]);
  });
});

describe("a failover", () => {
  const named = (spans: Spans, name: string): Spans => spans.filter(({ span }) => span.name === name);
  const wonIn = (spans: Spans) =>
    named(spans, "raft.election").find(({ span }) => span.attributes["raft.election.outcome"] === "won")?.span;

  it("links the writes and reads that waited for it, on every member, to the election that names the old leader", async () => {
    const { harness, exporters, tracerOf } = await tracedCluster();
    const old = await harness.led();
    harness.cluster.pause(old);
    const requests = harness.founders
      .filter((id) => id !== old)
      .flatMap((at) =>
        ["KV/Put", "KV/Range"].map((method) => {
          const span = tracerOf(at).startSpan(method, { kind: SpanKind.SERVER }, ROOT_CONTEXT);
          return { span, call: harness.begin(at, method, { key: "a" }, { span }) };
        }),
      );
    await harness.cluster.until(() => requests.every(({ call }) => call.isOver));
    await harness.cluster.advance(100);
    harness.cluster.wake(old);
    const spans = spansOf(exporters);
    const election = wonIn(spans);
    const leaders = { "raft.leader.old": old.toString(16), "raft.leader": election?.attributes["raft.member"] };
    expect(election?.attributes).toMatchObject({ ...leaders, "raft.election.reason": "no-leader-contact" });
    const { traceId, spanId } = election?.spanContext() ?? {};
    for (const request of requests) {
      const parent = request.span.spanContext().spanId;
      const waits = named(spans, "core.wait-leader").filter(({ span }) => span.parentSpanContext?.spanId === parent);
      expect(waits).toMatchObject([{ span: { attributes: leaders, links: [{ context: { traceId, spanId } }] } }]);
    }
  });

  it("has the old leader's reason for a transfer in the election's trace", async () => {
    const { harness, exporters } = await tracedCluster();
    const old = await harness.led();
    await harness.cluster.advance(200);
    await harness.must(old, "Maintenance/MoveLeader", { targetID: `${harness.founders.find((id) => id !== old)}` });
    await harness.cluster.advance(100);
    const spans = spansOf(exporters);
    const parentSpanContext = { spanId: wonIn(spans)?.spanContext().spanId };
    expect(named(spans, "core.hand-over")).toMatchObject([
      { at: old, span: { parentSpanContext, attributes: { reason: "requested" } } },
    ]);
  });
});
