import { ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { type Client, createClient } from "@quorate/client";
import { until } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { ChaosCluster, type ChaosMember } from "../src/index.js";
import type { ExportedSpan } from "../src/otlp-reader.js";
import { SpanCollector } from "../src/span-collector.js";

type Root = Pick<ExportedSpan, "traceId" | "spanId">;

/** A call by a client that is traced. @returns the span of its last attempt. */
async function traced(member: ChaosMember, call: (client: Client) => Promise<unknown>): Promise<Root> {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  await using client = createClient(
    { endpoints: member.process.clientUrl, timeoutMs: 60_000 },
    { tracer: provider.getTracer("test") },
  );
  await call(client);
  const spans = exporter.getFinishedSpans();
  const span = spans.findLast(({ name }) => name === "client.attempt") ?? spans[0];
  if (span === undefined) throw new Error("the client made no span");
  return span.spanContext();
}

const put = (client: Client) => client.text.put("key", "value");

/** Three members that export their spans, with elections that a busy machine does not cause. */
function startTraced(collector: SpanCollector, samplingPerMillion: number, ...more: string[]): Promise<ChaosCluster> {
  const flags = [
    "--enable-distributed-tracing",
    `--distributed-tracing-address=${collector.address}`,
    `--distributed-tracing-sampling-rate=${samplingPerMillion}`,
    "--heartbeat-interval=500",
    "--election-timeout=5000",
    ...more,
  ];
  return ChaosCluster.start({ size: 3, flags });
}

/** The members by their roles, once all of them replicate without probing. */
async function rolesIn(cluster: ChaosCluster) {
  const { leader } = await cluster.waitForLeader();
  const [asked, other] = cluster.members.filter((member) => member !== leader) as [ChaosMember, ChaosMember];
  for (const member of cluster.members) await traced(member, put);
  const roleOf = (at: string): string => (at === leader.name ? "leader" : at === asked.name ? "first" : "second");
  return { leader, asked, other, roleOf };
}

/** A request has these only if it has had to wait, which depends on the machine's load. */
const waits = /^(core\.(queue|respond|wait-(applied|permissions|thread|token))|transport\.receive)$/;

/** Every span below `root` as a line, children under their parents, siblings in alphabetical order. */
function treeOf(spans: readonly ExportedSpan[], root: Root, roleOf: (at: string) => string): string[] {
  return spans
    .filter(({ traceId, parentId, name }) => traceId === root.traceId && parentId === root.spanId && !waits.test(name))
    .map((span) => [`${span.name} @${roleOf(span.at)}`, ...treeOf(spans, span, roleOf).map((line) => `  ${line}`)])
    .sort((a, b) => (a.join() < b.join() ? -1 : 1))
    .flat();
}

/** Waits for the tree, and checks that the trace has no span outside it. */
async function expectTree(collector: SpanCollector, root: Root, roleOf: (at: string) => string, tree: string[]) {
  await collector.waitFor((spans) => treeOf(spans, root, roleOf).join() === tree.join(), 20_000);
  expect(treeOf(collector.spans, root, roleOf)).toEqual(tree);
  const spans = collector.spans.filter(({ traceId }) => traceId === root.traceId);
  expect(spans.filter(({ spanId, name }) => spanId !== root.spanId && !waits.test(name))).toHaveLength(tree.length);
  return spans;
}

/** The spans that docs/reference/spans.md lists as asynchronous when no message is lost. */
const asynchronous = ["raft.replicate", "lease.expire"];

/** The rules about time, for all spans that were exported. */
function expectTimes(spans: readonly ExportedSpan[]): void {
  const whole = spans.flatMap(({ start, end }) => [start, end]).filter((time) => time % 1_000_000n === 0n);
  expect(whole.length).toBeLessThan(spans.length / 4);
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  const outside = spans.filter((span) => {
    const parent = byId.get(span.parentId);
    if (parent?.at !== span.at) return false;
    return span.start < parent.start || (span.end > parent.end && !asynchronous.includes(span.name));
  });
  expect(outside.map(({ name, at }) => `${name} @${at}`)).toEqual([]);
}

/** Each of these steps of a member ends before the next one starts. */
function expectOrder(spans: readonly ExportedSpan[], member: ChaosMember, names: readonly string[]): void {
  const steps = names.map((name) => spans.find((span) => span.at === member.name && span.name === name));
  const times = steps.flatMap((span) => [span?.start ?? -1n, span?.end ?? -2n]);
  expect(times).toEqual(times.toSorted((a, b) => Number(a - b)));
}

const under = (parent: string, ...children: string[]): string[] => [parent, ...children.map((line) => `  ${line}`)];
const stored = (at: string): string[] => under(`wal.append @${at}`, `wal.sync @${at}`);
const applied = (at: string): string[] => under(`core.apply @${at}`, `mvcc.txn @${at}`);

it("shows each step of a put once and in order, through the leader and through a follower", async () => {
  using collector = await SpanCollector.start();
  await using cluster = await startTraced(collector, 0);
  const { leader, asked, other, roleOf } = await rolesIn(cluster);
  const atLeader = (first: string[]): string[] => [
    ...applied("leader"),
    "raft.commit @leader",
    "raft.propose @leader",
    ...[
      under("raft.replicate @leader", ...first),
      under("raft.replicate @leader", ...applied("second"), ...stored("second")),
    ]
      .sort((a, b) => (a.join() < b.join() ? -1 : 1))
      .flat(),
    ...stored("leader"),
  ];
  const direct = under("etcdserverpb.KV/Put @leader", ...atLeader([...applied("first"), ...stored("first")]));
  const forwarded = under(
    "etcdserverpb.KV/Put @first",
    ...applied("first"),
    ...under("raft.forward @first", ...atLeader(stored("first"))),
  );
  expect([direct.length, forwarded.length]).toEqual([17, 18]);
  for (let round = 0; round < 3; round++) {
    const spans = await expectTree(collector, await traced(leader, put), roleOf, direct);
    expectOrder(spans, leader, ["raft.propose", "raft.commit", "core.apply"]);
    const through = await expectTree(collector, await traced(asked, put), roleOf, forwarded);
    expectOrder(through, asked, ["raft.forward", "core.apply"]);
    expectOrder(through, leader, ["raft.propose", "raft.commit", "core.apply"]);
    for (const { name, scope } of through.filter((span) => /^(raft|wal|mvcc)\./.test(span.name))) {
      expect(scope).toBe(`@quorate/${name.split(".")[0]}`);
    }
    // The leader completes the quorum itself if its disk is the last.
    const ids = await Promise.all([leader, asked, other].map((member) => idOf(cluster, member)));
    expect(ids).toContain(spans.find(({ name }) => name === "raft.commit")?.attributes.get("raft.quorum.member"));
  }
  expectTimes(collector.spans);
  const isWon = ({ name, at, attributes }: ExportedSpan): boolean =>
    name === "raft.election" && at === leader.name && attributes.get("raft.election.outcome") === "won";
  expect(collector.spans.some(isWon)).toBe(true);
});

it.each([[[]], [["--front-threads=1"]]])("traces transactions and renewals at a follower, with %j", async (flags) => {
  using collector = await SpanCollector.start();
  await using cluster = await startTraced(collector, 0, ...flags);
  const { asked, roleOf } = await rolesIn(cluster);
  const traceId = "1".repeat(32);
  const post = async (path: string, requests: object[], trace = traceId): Promise<void> => {
    const response = await fetch(`${asked.process.clientUrl}/v3/${path}`, {
      method: "POST",
      headers: { traceparent: `00-${trace}-${"2".repeat(16)}-01` },
      body: requests.map((request) => JSON.stringify(request)).join("\n"),
    });
    expect(await response.text()).not.toContain("error");
  };
  const key = btoa("key");
  await post("kv/txn", [{ success: [{ request_put: { key } }, { request_range: { key } }] }]);
  await post("lease/grant", [{ ID: 7, TTL: 600 }], "3".repeat(32));
  await post("lease/keepalive", [{ ID: 7 }, { ID: 7 }], "4".repeat(32));
  const named = (wanted: string) => collector.spans.filter(({ name }) => name.endsWith(wanted));
  await collector.waitFor(() => named("/LeaseKeepAlive").length > 0 && named("mvcc.range").length > 0);

  const txn = collector.spans.filter((span) => span.traceId === traceId);
  expect(named("mvcc.range").map(({ parentId }) => parentId)).toEqual([named("/Txn")[0]?.spanId]);
  expectOrder(txn, asked, ["raft.forward", "core.apply", "mvcc.range"]);

  const [stream] = named("/LeaseKeepAlive") as [ExportedSpan];
  const renewals = named("core.keep-alive");
  expect(renewals.map(({ parentId, links }) => [parentId, links])).toEqual(Array(2).fill(["", [stream.spanId]]));
  const tree = under("lease.renew @first", ...under("lease.forward @first", "lease.renew @leader"));
  for (const renewal of renewals) await expectTree(collector, renewal, roleOf, tree);
  expect(collector.spans.filter((span) => span.traceId === stream.traceId)).toEqual([stream]);
  expectTimes(collector.spans);
});

it("follows a put to the consumer of a watch at another member, and names the members", async () => {
  using collector = await SpanCollector.start();
  await using cluster = await startTraced(collector, 0);
  const { leader, asked, other } = await rolesIn(cluster);
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  await using consumer = createClient({ endpoints: other.process.clientUrl, namespace: "k" }, { tracer });
  const watch = consumer.text.watch("ey");
  await watch.ready;
  const { traceId } = await traced(asked, put);
  for await (const event of watch) {
    expect(trace.getSpanContext(event.traceContext ?? ROOT_CONTEXT)?.traceId).toBe(traceId);
    break;
  }
  const handling = exporter.getFinishedSpans().find(({ name }) => name === "client.watch-event");
  const find = (name: string) => collector.spans.find((span) => span.traceId === traceId && span.name === name);
  await collector.waitFor(() => find("core.watch") !== undefined && find("raft.forward") !== undefined);
  expect(find("core.watch")).toMatchObject({ at: other.name, spanId: handling?.parentSpanContext?.spanId });
  expect(Object.fromEntries(find("raft.forward")?.attributes ?? [])).toMatchObject({
    "raft.member.name": asked.name,
    "raft.leader.name": leader.name,
  });
});

it("links a client's wait for a lock to the release", async () => {
  using collector = await SpanCollector.start();
  const flags = ["--enable-distributed-tracing", `--distributed-tracing-address=${collector.address}`];
  await using cluster = await ChaosCluster.start({ size: 1, flags });
  const { leader } = await cluster.waitForLeader();
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  await using client = createClient({ endpoints: leader.process.clientUrl }, { tracer });
  const find = (name: string) => exporter.getFinishedSpans().find((span) => span.name === name);
  await client.text.put("lock/holder", "");
  const waiter = client.lock("lock");
  // The waiter has then read the queue, and found the holder.
  await until("the waiter's read", () => find("etcdserverpb.KV/Range"));
  const release = await traced(leader, (holder) => holder.text.delete("lock/holder"));
  await using _lock = await waiter;
  expect(find("client.wait-lock")?.links.map(({ context }) => context.traceId)).toEqual([release.traceId]);
});

it("exports the span names of 0.1.0 with --distributed-tracing-verbose, and samples by the rate", async () => {
  using collector = await SpanCollector.start();
  await using cluster = await startTraced(collector, 1_000_000, "--distributed-tracing-verbose");
  const { leader, asked } = await rolesIn(cluster);
  const roots = [await traced(asked, put), await traced(asked, (client) => client.text.get("key"))];
  const released = [
    ...["acknowledge", "apply", "propose", "range", "read-index", "receive", "replicate", "sync"].map(
      (name) => `core.${name}`,
    ),
    ...["commit", "propose", "read-index", "replicate"].map((name) => `raft.${name}`),
    ...["mvcc.range", "mvcc.txn", "wal.append", "wal.sync"],
  ];
  const names = () =>
    collector.spans.filter((span) => roots.some(({ traceId }) => traceId === span.traceId)).map(({ name }) => name);
  await collector.waitFor(() => released.every((name) => names().includes(name)));
  expect(names()).toEqual(expect.arrayContaining(released));
  // This request comes without a trace context.
  await idOf(cluster, leader);
  const isOwnRoot = ({ name, parentId }: ExportedSpan): boolean => name.endsWith("/Status") && parentId === "";
  await collector.waitFor((all) => all.some(isOwnRoot));
  expect(collector.spans.some(isOwnRoot)).toBe(true);
  const isLinkedSync = ({ name, links }: ExportedSpan): boolean => name === "wal.sync" && links.length > 0;
  expect(new Set(collector.spans.filter(isLinkedSync).map(({ at }) => at)).size).toBe(3);
  expect(collector.spans.filter(({ name }) => name.startsWith("quorate.peer"))).toEqual([]);
  expectTimes(collector.spans);
});

/** A member's ID as attributes have it. */
async function idOf(cluster: ChaosCluster, member: ChaosMember): Promise<string> {
  const client = cluster.clientOf(member);
  const { member: id } = await client.status();
  client.close();
  return BigInt(id).toString(16);
}
