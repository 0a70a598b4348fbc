import { ROOT_CONTEXT, SpanKind } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { CallOptions } from "@quorate/api/test/fake-call";
import { type MemberId, silentLogger } from "@quorate/common";
import { DiagnoseResponse, TraceResponse, TracesResponse } from "@quorate/proto";
import type { Finding, TraceSpan } from "@quorate/proto/internal";
import { Metadata } from "@quorate/transport";
import { describe, expect, it } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";
import { type Ask, guard, logIn } from "../support/guarded.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();

async function call(harness: ClusterHarness, at: MemberId, method: string, request: PlainMessage = {}) {
  const made = harness.begin(at, `Insight/${method}`, request);
  await harness.cluster.until(() => made.isOver);
  expect(made.status).toEqual({ code: 0, message: "" });
  return made.message as Uint8Array;
}

const tracesAt = async (harness: ClusterHarness, at: MemberId, request: PlainMessage = {}) =>
  TracesResponse.decode(await call(harness, at, "Traces", request));
const traceAt = async (harness: ClusterHarness, at: MemberId, id: string, exportedNames = false) =>
  TraceResponse.decode(await call(harness, at, "Trace", { id, exportedNames }));
const troublesAt = async (harness: ClusterHarness, at: MemberId): Promise<readonly Finding[]> =>
  DiagnoseResponse.decode(await call(harness, at, "Diagnose")).findings;

type Line = Readonly<{ id: string; parent: string; text: string }>;

/** Spans as lines, children below their parents, ordered by name and member. */
function treeOf(lines: readonly Line[], parent = "", depth = 0): string[] {
  return lines
    .filter((line) => line.parent === parent)
    .map((line) => [`${"  ".repeat(depth)}${line.text}`, ...treeOf(lines, line.id, depth + 1)])
    .sort((a, b) => (a.join() < b.join() ? -1 : 1))
    .flat();
}

const lineOf = ({ id, parentId, name, memberId }: TraceSpan): Line => ({
  id,
  parent: parentId,
  text: `${name} @${memberId}`,
});

/** The id of the trace that the only put at a member has left there. */
async function onlyPut(harness: ClusterHarness, at: MemberId): Promise<string> {
  const { traces } = await tracesAt(harness, at, { method: "etcdserverpb.KV/Put", local: true });
  expect(traces.length).toBe(1);
  return traces[0]?.id as string;
}

describe("the diagnosis of a single member", () => {
  it.each([
    [0, []],
    [0.7, ["cpu-saturated"]],
  ])("that waits for a CPU for %d of the time finds %j", async (share, kinds) => {
    const usage = { cpuMs: 0, activeMs: 0, queuedMs: 0, blocksRead: 0 };
    const harness = await mustStart({ members: 1, ports: () => ({ threadUsage: () => ({ ...usage }) }) });
    const only = await harness.led();
    for (let ms = 0; ms < 6000; ms += 100) {
      usage.queuedMs += 100 * share;
      await harness.cluster.advance(100);
    }
    expect((await troublesAt(harness, only)).map(({ kind }) => kind)).toEqual(kinds);
    expect(harness.member(only).api.state.service.cause).toBe("none");
  });
});

describe("a trace that a member remembers", () => {
  it.each([
    ["follower", true, 13],
    ["follower", false, 12],
    ["leader", false, 11],
  ])("of a put at a %s is the tree that OpenTelemetry shows (verbose: %s)", async (role, isVerbose, count) => {
    const exporters = new Map<MemberId, InMemorySpanExporter>();
    const tracers = new Map(
      [1n, 2n, 3n].map((id) => {
        const exporter = new InMemorySpanExporter();
        exporters.set(id as MemberId, exporter);
        const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
        return [id as MemberId, provider.getTracer("@quorate/server")];
      }),
    );
    const tracer = (id: MemberId) => tracers.get(id)!;
    const harness = await mustStart({ tracer, ...(isVerbose && { verboseTracer: tracer }) });
    const leader = await harness.led();
    const at = harness.founders.find((id) => (id === leader) === (role === "leader")) as MemberId;
    await harness.level();
    for (const exporter of exporters.values()) exporter.reset();
    const span = tracers.get(at)!.startSpan("etcdserverpb.KV/Put", { kind: SpanKind.SERVER }, ROOT_CONTEXT);
    await harness.must(at, "KV/Put", { key: "a", value: "1" }, { span });
    await harness.level();
    await harness.cluster.advance(500);
    const exported = [...exporters].flatMap(([member, exporter]) =>
      exporter.getFinishedSpans().map((one): Line => {
        const parent = one.parentSpanContext?.spanId ?? "";
        return { id: one.spanContext().spanId, parent, text: `${one.name} @${member}` };
      }),
    );
    const { spans, silentMembers } = await traceAt(harness, at, await onlyPut(harness, at), !isVerbose);
    expect(silentMembers).toEqual([]);
    const tree = treeOf(spans.map(lineOf));
    expect(tree.length).toBe(count);
    const omitted = isVerbose ? /^ *(wal|mvcc|raft)\./ : /wal\.sync|mvcc\./;
    expect(tree).toEqual(treeOf(exported).filter((line) => !omitted.test(line)));
  });

  it("is the slowest request of a client's trace, whichever member is asked, and lists the others", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const id = "4".repeat(32);
    const options = { metadata: new Metadata([["traceparent", `00-${id}-${"1".repeat(16)}-00`]]) };
    await harness.must(leader, "KV/Put", { key: "a" }, options);
    for (const at of harness.founders) await harness.must(at, "KV/Range", { key: "a", serializable: true }, options);
    for (const at of harness.founders) {
      const { trace, related } = await traceAt(harness, at, id);
      expect(trace?.method).toBe("etcdserverpb.KV/Put");
      expect(related.map(({ memberId }) => memberId).sort()).toEqual([...harness.founders].sort());
      expect(await traceAt(harness, at, related[0]?.id ?? "")).toMatchObject({ trace: related[0], related: [] });
    }
  });

  it.each([1, 10])("of a Lock has its steps, after it has waited for %i others", async (count) => {
    const harness = await mustStart();
    const leader = await harness.led();
    for (let n = 0; n < count; n++) await harness.must(leader, "KV/Put", { key: `/${n}` });
    const waiting = harness.begin(leader, "Lock/Lock", {});
    for (let n = count - 1; n >= 0; n--) {
      await harness.cluster.advance(500);
      await harness.must(leader, "KV/DeleteRange", { key: `/${n}` });
    }
    await harness.cluster.until(() => waiting.isOver);
    const { traces } = await tracesAt(harness, leader, { method: "v3lockpb.Lock/Lock" });
    const { trace, spans } = await traceAt(harness, leader, traces[0]?.id ?? "", true);
    expect(trace?.explanation).toMatch(/^Lock took .* waiting for another holder/);
    const steps = spans.filter(({ parentId }) => parentId === spans[0]?.id);
    const waits = Array(Math.min(count, 6)).fill("Range Watch").join(" ");
    expect(steps.map(({ name }) => name.split("/")[1]).join(" ")).toBe(`LeaseGrant Txn ${waits} Range Range`);
    expect(treeOf(spans.map(lineOf), steps[1]?.id).filter((line) => line.includes("wal.append"))).toHaveLength(3);
    expect(treeOf(spans.map(lineOf), steps[2]?.id)).toEqual([`mvcc.range @${leader}`, `raft.read-index @${leader}`]);
  });

  // A member remembers the stages of its last 16,384 requests.
  it.each([0, 16_384])("attributes the wait of a physical compaction to it, after %i puts", async (puts) => {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.must(leader, "KV/Put", { key: "a" });
    const { databaseDisk } = harness.cluster.machine(leader);
    databaseDisk.set("stalled");
    const compaction = harness.begin(leader, "KV/Compact", { revision: 2n, physical: true });
    await harness.cluster.advance(500);
    for (let sent = 0; sent < puts; sent += 1024) {
      const batch = Array.from({ length: 1024 }, () => harness.begin(leader, "KV/Put", { key: "a" }));
      await harness.cluster.until(() => batch.every(({ isOver }) => isOver));
    }
    databaseDisk.set("healthy");
    await harness.cluster.until(() => compaction.isOver);
    const { traces } = await tracesAt(harness, leader, { method: "etcdserverpb.KV/Compact" });
    expect(traces[0]?.explanation).toContain(`ms removing compacted revisions on member m${leader}`);
  });

  it("is found from every member, and says which disk a majority has waited for", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const [slow, away] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
    harness.cluster.crash(away, "process");
    harness.cluster.machine(slow).syncMs = { min: 790, max: 790 };
    await harness.must(leader, "KV/Put", { key: "a", value: "1" });
    const { traces, silentMembers } = await tracesAt(harness, slow, { method: "etcdserverpb.KV/Put" });
    expect(silentMembers).toEqual([away]);
    expect(traces[0]?.explanation).toBe(`Put took 792 ms: 790 ms waiting for fdatasync on member m${slow}`);
    const { spans, trace } = await traceAt(harness, slow, traces[0]?.id as string);
    expect([trace?.memberId, spans[0]?.memberId]).toEqual([leader, leader]);
    const sync = spans.find(({ name, memberId }) => name === "core.sync" && memberId === slow);
    expect(Number(sync?.durationUs)).toBe(790_000);
  });

  it.each([
    ["a slow follower", 1, /^Put took \S+ ms/],
    ["a timeout", 2, /^Put failed after (\S+) s.*\(\1 s waiting/],
  ])("shows no wait longer than the request, after %s", async (_, slowCount, explanation) => {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.level();
    const slow = harness.founders.filter((id) => id !== leader).slice(0, slowCount);
    for (const id of slow) harness.cluster.machine(id).syncMs = { min: 12_000, max: 12_000 };
    harness.begin(leader, "KV/Put", { key: "a" });
    await harness.cluster.advance(14_000);
    const id = await onlyPut(harness, leader);
    const { trace, spans } = await traceAt(harness, leader, id, true);
    expect(trace?.explanation).toMatch(explanation);
    expect(spans.filter(({ durationUs }) => durationUs > (trace?.durationUs ?? 0n))).toEqual([]);
    const append = spans.find(({ name, memberId }) => name === "wal.append" && memberId === slow[0]);
    expect(append).toMatchObject({
      open: true,
      attributes: expect.arrayContaining([{ name: "total_ms", value: "12000" }]),
    });
  });

  describe("does not blame the network or the disk", () => {
    /** The explanation of a put during which a member does nothing for two seconds, while a third one is down. */
    async function explainInterrupted(at: "leader" | "follower", interrupt: "pause" | "pause in sync" | "crash") {
      const harness = await mustStart({ options: { electionTicks: 50 } });
      const leader = await harness.led();
      const [follower, away] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
      const [asked, other] = at === "leader" ? [leader, follower] : [follower, leader];
      const { cluster } = harness;
      await harness.level();
      cluster.crash(away, "process");
      cluster.machine(other).syncMs = { min: 20, max: 20 };
      if (interrupt === "pause") cluster.pause(other);
      if (interrupt === "crash") cluster.crash(other, "process");
      const put = harness.begin(asked, "KV/Put", { key: "a" });
      await cluster.advance(10);
      if (interrupt === "pause in sync") cluster.pause(other);
      await cluster.advance(2000);
      if (interrupt === "crash") await cluster.finished(cluster.start(other));
      else cluster.wake(other);
      await cluster.until(() => put.isOver);
      await cluster.advance(500);
      const { traces } = await tracesAt(harness, asked, { method: "etcdserverpb.KV/Put", local: true });
      return traces[0]?.explanation.replace(`m${other}`, "OTHER").replace(/^Put took 2\S* s: \S+ s /, "");
    }

    it.each([
      ["leader", "pause", "waiting for member OTHER, which was stalled"],
      ["leader", "pause in sync", "waiting for member OTHER, which was stalled"],
      ["follower", "pause", "waiting for member OTHER, which was stalled"],
      ["leader", "crash", "waiting for member OTHER to start"],
    ] as const)("for a put at the %s during the other member's %s", async (at, interrupt, explanation) => {
      expect(await explainInterrupted(at, interrupt)).toBe(explanation);
    });

    it.each(["KV/Put", "KV/Range"])("for a %s that waited for the successor of a silent leader", async (method) => {
      const harness = await mustStart({ options: { electionTicks: 30 } });
      const leader = await harness.led();
      await harness.level();
      await harness.cluster.advance(1000);
      const followers = harness.founders.filter((id) => id !== leader);
      harness.cluster.pause(leader);
      const calls = followers.map((at) => harness.begin(at, method, { key: "a" }));
      await harness.cluster.until(() => calls.every(({ isOver }) => isOver));
      const { traces } = await tracesAt(harness, followers[0] as MemberId, { method: `etcdserverpb.${method}` });
      const story = new RegExp(
        ` s waiting for the election of member m\\d, because leader m${leader} did not respond$`,
      );
      const expected = { explanation: expect.stringMatching(story), wait: { kind: "election", memberIds: [leader] } };
      expect(traces).toMatchObject([expected, expected]);
      harness.cluster.wake(leader);
    });

    it("for a put that waited for a requested transfer, while another member is cut off", async () => {
      const { harness, cluster, leader, followers, around } = await faulty(await mustStart());
      const [next, away] = followers;
      around(away, { isCut: true });
      await cluster.advance(3000);
      cluster.machine(next).syncMs = { min: 40, max: 40 };
      harness.begin(leader, "Maintenance/MoveLeader", { targetID: `${next}` });
      await cluster.until(() => harness.member(leader).api.state.leader !== leader);
      cluster.pause(next);
      const put = harness.begin(leader, "KV/Put", { key: "a" });
      await cluster.advance(200);
      cluster.wake(next);
      await cluster.until(() => put.isOver);
      const { trace } = await traceAt(harness, leader, await onlyPut(harness, leader));
      expect(trace?.explanation).toContain(`because leader m${leader} was asked to transfer the leadership`);
    });

    it("for a put at a member whose links are too slow for the others to be asked", async () => {
      const { harness, cluster, leader, followers, around } = await faulty(await mustStart());
      const [at] = followers;
      around(at, { delayMs: 600 });
      await cluster.advance(5000);
      const put = harness.begin(at, "KV/Put", { key: "a" });
      await cluster.until(() => put.isOver);
      const { traces } = await tracesAt(harness, at, { method: "etcdserverpb.KV/Put", local: true });
      expect(traces).toMatchObject([{ wait: { kind: "link", memberIds: [at, leader] } }]);
    });

    it("for a put that waited for a member that is too short of CPU time to be asked", async () => {
      const { harness, cluster, leader, followers } = await faulty(await mustStart());
      const [slow, away] = followers;
      cluster.crash(away, "process");
      for (let round = 0; round < 4; round++) {
        cluster.pause(slow);
        await cluster.advance(400);
        cluster.wake(slow);
        await cluster.advance(200);
      }
      cluster.pause(slow);
      const put = harness.begin(leader, "KV/Put", { key: "a" });
      await cluster.advance(700);
      cluster.wake(slow);
      await cluster.until(() => put.isOver);
      cluster.pause(slow);
      const { traces } = await tracesAt(harness, leader, { method: "etcdserverpb.KV/Put", local: true });
      cluster.wake(slow);
      expect(traces[0]?.explanation).toContain(`member m${slow}, which had reported a shortage of CPU time`);
    });

    it("for a put before the restart of a member that had held it up", async () => {
      const { harness, cluster, leader, followers } = await faulty(await mustStart());
      const [slow, away] = followers;
      cluster.crash(away, "process");
      cluster.pause(slow);
      const put = harness.begin(leader, "KV/Put", { key: "a" });
      await cluster.advance(700);
      cluster.wake(slow);
      await cluster.until(() => put.isOver);
      await cluster.advance(2000);
      cluster.crash(slow, "process");
      await cluster.finished(cluster.start(slow));
      await cluster.advance(1000);
      const { trace } = await traceAt(harness, leader, await onlyPut(harness, leader));
      expect(trace?.explanation).toContain(`waiting for member m${slow}, which was stalled`);
    });

    it("for each of more requests than the other members are asked about", async () => {
      const harness = await mustStart({ options: { electionTicks: 30 } });
      const leader = await harness.led();
      await harness.level();
      await harness.cluster.advance(1000);
      const at = harness.founders.find((id) => id !== leader) as MemberId;
      harness.cluster.pause(leader);
      const calls = Array.from({ length: 300 }, () => harness.begin(at, "KV/Put", { key: "a", lease: 7n }));
      await harness.cluster.until(() => calls.every(({ isOver }) => isOver));
      harness.cluster.wake(leader);
      await harness.cluster.advance(5000);
      const { traces } = await tracesAt(harness, at, { failed: true, limit: 1000n });
      expect(traces.length).toBe(300);
      expect(traces.filter(({ wait }) => wait?.kind !== "election").map(({ explanation }) => explanation)).toEqual([]);
    });

    it("for a put that waited for a quorum", async () => {
      const harness = await mustStart();
      const leader = await harness.led();
      const [at, other] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
      harness.cluster.crash(leader, "process");
      harness.cluster.network.cut(at, other);
      await harness.cluster.advance(3000);
      const put = harness.begin(at, "KV/Put", { key: "a" });
      await harness.cluster.advance(1000);
      harness.cluster.network.heal();
      await harness.cluster.until(() => put.isOver);
      const { trace } = await traceAt(harness, at, await onlyPut(harness, at));
      const [one, two] = [leader, other].sort();
      expect(trace?.explanation).toContain(
        ` s waiting for a quorum, because member m${at} could not reach members m${one} and m${two}`,
      );
    });
  });

  it("is explained in one line of the log when it was slow", async () => {
    const lines: [string, Record<string, unknown>][] = [];
    const warn = (message: string, fields: Record<string, unknown> = {}): void => void lines.push([message, fields]);
    const options = { slowRequestMs: 300 };
    const harness = await mustStart({ options, logger: () => ({ ...silentLogger, warn }) });
    const leader = await harness.led();
    for (const id of harness.founders) harness.cluster.machine(id).syncMs = { min: 500, max: 500 };
    const calls = [1, 2, 3].map((key) => harness.begin(leader, "KV/Put", { key: `${key}` }));
    await harness.cluster.until(() => calls.every(({ isOver }) => isOver));
    await harness.cluster.advance(1000);
    const [line, ...others] = lines.filter(([message]) => message === "a request was slow");
    expect(others).toEqual([]);
    expect(line?.[1]).toMatchObject({
      explanation: expect.stringMatching(/^Put took 50\d ms: 50\d ms waiting for fdatasync on member m\d$/),
      method: "etcdserverpb.KV/Put",
      "slow-requests": 3,
    });
  });

  it("comes in the trailers of an answer whose caller has asked for it", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const made = harness.begin(leader, "KV/Put", { key: "a" }, { metadata: new Metadata([["quorate-trace", "1"]]) });
    await harness.cluster.until(() => made.isOver);
    expect(made.trailers?.get("server-timing")).toMatch(
      /^total;dur=\d+(\.\d+)?, core\.propose;dur=.*, core\.replicate;dur=2.*, core\.apply;dur=/,
    );
    expect((await traceAt(harness, leader, made.trailers?.get("quorate-trace-id") ?? "")).trace?.id).toBe(
      made.trailers?.get("quorate-trace-id"),
    );
  });
});

describe("a diagnosis", () => {
  it("finds nothing in a good cluster", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    await harness.must(leader, "KV/Put", { key: "a" });
    expect(await troublesAt(harness, leader)).toEqual([]);
  });

  it("names a follower with a slow disk", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const slow = harness.founders.find((id) => id !== leader) as MemberId;
    harness.cluster.machine(slow).syncMs = { min: 300, max: 300 };
    for (let i = 0; i < 20; i++) await harness.must(leader, "KV/Put", { key: `${i}` });
    await harness.cluster.advance(61_000);
    for (let i = 0; i < 5; i++) await harness.must(leader, "KV/Put", { key: `${i}` });
    await harness.cluster.advance(1000);
    const [finding, ...others] = await troublesAt(harness, leader);
    expect(others).toEqual([]);
    expect([finding?.kind, finding?.memberIds]).toEqual(["slow-disk", [slow]]);
    expect(finding?.sentence).toContain(`The disk of member m${slow} is slow: median fsync latency is 300 ms`);
  });

  it("names a disk that has just become slow", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    for (let i = 0; i < 30; i++) await harness.must(leader, "KV/Put", { key: "a" });
    await harness.cluster.advance(6000);
    const slow = harness.founders.find((id) => id !== leader) as MemberId;
    harness.cluster.machine(slow).syncMs = { min: 200, max: 200 };
    for (let i = 0; i < 4; i++) {
      await harness.must(leader, "KV/Put", { key: "a" });
      await harness.cluster.advance(300);
    }
    expect(await troublesAt(harness, leader)).toMatchObject([{ kind: "slow-disk", memberIds: [slow] }]);
  });

  it("tells a link that is cut from a member that is away", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const [one, other] = harness.founders.filter((id) => id !== leader) as [MemberId, MemberId];
    harness.cluster.network.cut(one, other);
    const [cut, ...others] = await troublesAt(harness, leader);
    expect(others).toEqual([]);
    expect(cut?.sentence).toBe(`Members m${one} and m${other} cannot reach each other, although both are running.`);
    harness.cluster.network.heal();
    harness.cluster.crash(other, "process");
    const [away] = await troublesAt(harness, leader);
    expect([away?.kind, away?.memberIds]).toEqual(["member-away", [other]]);
  });

  it("names a member that is suspended with its connections open", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const paused = harness.founders.find((id) => id !== leader) as MemberId;
    harness.cluster.pause(paused);
    const findings = await troublesAt(harness, leader);
    expect(findings.map(({ kind, memberIds }) => [kind, memberIds])).toEqual([["member-away", [paused]]]);
    harness.cluster.wake(paused);
  });

  it("sees a store that fills, and one that is full", async () => {
    const quotaBytes = 400_000;
    const harness = await mustStart({ options: { quotaBytes, reportedQuotaBytes: quotaBytes } });
    const leader = await harness.led();
    const kinds = async () => new Set((await troublesAt(harness, leader)).map(({ kind }) => kind));
    const value = "v".repeat(10_000);
    const seen: Set<string>[] = [];
    for (let i = 0; seen.at(-1)?.has("quota-reached") !== true && i < 100; i++) {
      await harness.ask(leader, "KV/Put", { key: `${i}`, value });
      await harness.cluster.advance(200);
      seen.push(await kinds());
    }
    expect([...(seen[0] ?? [])]).toEqual([]);
    expect(seen.some((one) => one.has("near-quota") && !one.has("quota-reached"))).toBe(true);
    expect(seen.at(-1)?.has("quota-reached")).toBe(true);
  });
});

describe("while authorization is on", () => {
  it("only root may look, and finds no key, value, name, password or token", async () => {
    const harness = await mustStart();
    const leader = await harness.led();
    const ask: Ask = (method, request, options) => harness.must(leader, method, request, options);
    await guard(ask, [{ name: "alice", rights: [] }]);
    const alice = await logIn(ask, "alice");
    const root = await logIn(ask, "root");
    const refused = { error: { code: 7, message: "etcdserver: permission denied" } };
    expect(await harness.ask(leader, "KV/Put", { key: "hidden-key", value: "hidden-value" }, alice)).toEqual(refused);
    await harness.must(leader, "KV/Put", { key: "hidden-key", value: "hidden-value" }, root);
    const responses: string[] = [];
    for (const method of [
      "Traces",
      "Trace",
      "Diagnose",
      "BackupStatus",
      "BackupNow",
      "IntegrityStatus",
      "Scrub",
      "Repair",
    ]) {
      const asked = (user: CallOptions) => harness.ask(leader, `Insight/${method}`, { id: "unknown" }, user);
      expect(await asked({})).toEqual({ error: { code: 3, message: "etcdserver: user name is empty" } });
      expect(await asked(alice)).toEqual(refused);
      responses.push(JSON.stringify(await asked(root), (_, value) => (typeof value === "bigint" ? `${value}` : value)));
    }
    expect(responses[0]).toContain("Put failed after 2 ms: etcdserver: permission denied");
    expect(responses[1]).toContain("quorate: no member remembers this request");
    const tokens = [alice, root].map(({ metadata }) => metadata?.get("token") as string);
    for (const secret of ["hidden", "alice", "rootroot", ...tokens]) expect(responses.join()).not.toContain(secret);
  });
});

describe("a leader with a slow disk", () => {
  /** Puts for so long; each waits for the one before it. */
  async function putFor(harness: ClusterHarness, seconds: number): Promise<MemberId[]> {
    const leaders: MemberId[] = [];
    for (let at = 0; at < seconds; at += 2) {
      const leader = await harness.led();
      if (leaders.at(-1) !== leader) leaders.push(leader);
      await harness.must(leader, "KV/Put", { key: "a" });
      await harness.cluster.advance(2000);
    }
    return leaders;
  }

  it("is named, and hands leadership over once when it may", async () => {
    const maintenance = { autoCompaction: { mode: "off" }, transfersFromSlowDisk: true } as const;
    const times = { corruptCheckMs: 0, compactHashCheckMs: 0, downgradeCheckMs: 0 };
    const harness = await mustStart({ options: { maintenance: { ...maintenance, ...times } } });
    const slow = await harness.led();
    harness.cluster.machine(slow).syncMs = { min: 80, max: 120 };
    await putFor(harness, 40);
    const findings = await troublesAt(harness, slow);
    expect(findings.map(({ kind }) => kind).sort()).toEqual(["leader-should-move", "slow-disk"]);
    const [first, second, ...others] = await putFor(harness, 120);
    expect([first, others]).toEqual([slow, []]);
    // Now the new leader's disk is the slow one: it does not go back and forth.
    harness.cluster.machine(second as MemberId).syncMs = { min: 80, max: 120 };
    harness.cluster.machine(slow).syncMs = { min: 0, max: 0 };
    expect(await putFor(harness, 300)).toEqual([second]);
  });
});
