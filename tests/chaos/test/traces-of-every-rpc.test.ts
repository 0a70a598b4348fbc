import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as proto from "@quorate/proto";
import { eventually } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { ChaosCluster, type ChaosMember } from "../src/index.js";
import { methods, rawCall } from "./support/raw-call.js";
import { SpanCollector } from "../src/span-collector.js";

const entry = ["raft.forward", "raft.commit", "raft.replicate", "wal.append", "core.apply"];
const write = [...entry, "mvcc.txn"];
const read = ["raft.read-index", "mvcc.range"];
const asks = ["core.ask"];
/** These are answered from memory. */
const local = ["auth.token", "auth.permission"];
const key = Buffer.from("key");

type CallOptions = { at?: ChaosMember; responses?: number; error?: RegExp; headers?: Record<string, string> };

/** Calls methods, and remembers which spans each call must cause. */
class Caller {
  readonly made: { name: string; at: string; start: bigint; work: readonly string[] }[] = [];
  readonly trailerIds: string[] = [];
  readonly member: ChaosMember;
  token: string | undefined;

  constructor(member: ChaosMember) {
    this.member = member;
  }

  readonly call = async <Response>(
    method: string,
    request: object,
    work: string[],
    options: CallOptions = {},
  ): Promise<Response> => {
    const { at = this.member, responses } = options;
    const name = [...methods.keys()].find((one) => one.endsWith(`.${method}`)) ?? method;
    const headers = { "quorate-trace": "1", ...(this.token && { token: this.token }), ...options.headers };
    const start = BigInt(Date.now() - 1) * 1_000_000n;
    const { response, error, trailers } = await rawCall<Response>(at.process.clientUrl, name, request, {
      headers,
      responses,
    });
    expect(error, name).toMatch(options.error ?? /^$/);
    this.made.push({ name, at: at.name, start, work });
    this.trailerIds.push(...trailers.get("quorate-trace-id").map(String));
    return response;
  };
}

async function callMembership({ call }: Caller, cluster: ChaosCluster): Promise<void> {
  const newcomer = await cluster.prepareNewcomer();
  const peerURLs = [newcomer.member.process.advertisedPeerUrl];
  const ID = (await call<proto.MemberAddResponse>("Cluster/MemberAdd", { peerURLs, isLearner: true }, entry)).member
    ?.ID;
  await call("Cluster/MemberUpdate", { ID, peerURLs }, entry);
  newcomer.member.process.start();
  await eventually(() => call("Cluster/MemberPromote", { ID }, ["raft.commit", "wal.append", "core.apply"]));
  await cluster.waitUntilServing(newcomer.member);
  await newcomer.member.process.stop();
  await call("Cluster/MemberRemove", { ID }, entry);
  await call("Cluster/MemberList", { linearizable: true }, ["raft.read-index"]);
}

async function callAuth(caller: Caller): Promise<void> {
  const { call } = caller;
  const root = { name: "root", password: "secret" };
  await call("Auth/UserAdd", root, [...entry, "auth.password"]);
  await call("Auth/UserChangePassword", root, [...entry, "auth.password"]);
  const other = { name: "other", user: "other", role: "other", key, perm: { key }, options: { noPassword: true } };
  const steps = "UserAdd RoleAdd RoleGrantPermission UserGrantRole UserGet UserList RoleGet RoleList";
  for (const step of `${steps} UserRevokeRole RoleRevokePermission RoleDelete UserDelete AuthStatus`.split(" ")) {
    await call(`Auth/${step}`, other, entry);
  }
  await call("Auth/UserGrantRole", { user: "root", role: "root" }, entry);
  await call("Auth/AuthEnable", {}, entry);
  caller.token = (await call<proto.AuthenticateResponse>("Auth/Authenticate", root, [...entry, "auth.password"])).token;
}

async function callData({ call }: Caller): Promise<void> {
  await call("KV/Put", { key }, write, { headers: { traceparent: `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01` } });
  await call("KV/Txn", { success: [{ request: { kind: "requestPut", value: { key } } }] }, write);
  await call("KV/Range", { key }, read);
  await call("KV/RangeStream", { key }, read);
  await call("KV/DeleteRange", { key }, write);
  const requestUnion = { kind: "createRequest", value: { key, startRevision: 1n } };
  await call("Watch/Watch", { requestUnion }, [...local, "core.catch-up"], { responses: 2 });
  await call("KV/Compact", { revision: 3n, physical: true }, [...entry, "mvcc.compact"]);

  await call("Lease/LeaseGrant", { ID: 5n, TTL: 600n }, [...entry, "lease.grant"]);
  await call("Lease/LeaseKeepAlive", { ID: 5n }, ["core.keep-alive", "lease.forward", "lease.renew"]);
  await call("Lease/LeaseTimeToLive", { ID: 5n }, ["lease.forward", "lease.time-to-live"]);
  await call("Lease/LeaseLeases", {}, local);
  const lock = await call<proto.LockResponse>("Lock/Lock", { name: key }, ["lease.grant", ...write, ...read]);
  await call("Lock/Unlock", { key: lock.key }, write);
  const { leader } = await call<proto.CampaignResponse>("Election/Campaign", { name: key, lease: 5n }, [
    ...write,
    ...read,
  ]);
  await call("Election/Proclaim", { leader, value: key }, write);
  await call("Election/Leader", { name: key }, read);
  await call("Election/Observe", { name: key }, read, { responses: 1 });
  await call("Election/Resign", { leader }, write);
  await call("Lease/LeaseRevoke", { ID: 5n }, [...entry, "lease.revoke"]);
}

async function callWitness({ call }: Caller): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), "quorate-witness-"));
  await call("Witness/Add", { url: `file://${directory.path}` }, entry);
  await call("Witness/Status", {}, asks);
  await call("Witness/Remove", {}, entry);
}

async function callOperations({ call }: Caller, leader: ChaosMember): Promise<void> {
  const { header } = await call<proto.StatusResponse>("Maintenance/Status", {}, local);
  await call("Maintenance/Alarm", {}, [...local, ...entry]);
  await call("Maintenance/Hash", {}, [...local, "mvcc.hash"]);
  await call("Maintenance/HashKV", {}, [...local, "mvcc.hash"]);
  await call("Maintenance/Defragment", {}, [...local, "mvcc.defragment"]);
  await call("Maintenance/Snapshot", {}, [...local, "core.snapshot"]);
  await call("Health/Check", {}, []);
  await call("Health/List", {}, []);
  await call("Health/Watch", {}, [], { responses: 1 });
  await call("Settings/Change", { set: [{ name: "backup-retention-days", value: "1" }] }, entry);
  await call("Settings/List", {}, local);
  await call("Quota/Set", { prefix: Buffer.from("/tenant/"), keysLimit: 10n }, entry);
  await call("Quota/List", {}, local);
  await call("Quota/Remove", { prefix: Buffer.from("/tenant/") }, entry);
  await call("Insight/Top", {}, asks);
  await call("Insight/Traces", {}, asks);
  await call("Insight/Trace", { id: "unknown" }, asks, { error: /trace|request/ });
  await call("Insight/Changes", { revisions: [4n] }, asks);
  await call("Insight/DiskUsage", {}, ["core.disk-usage"]);
  await call("Insight/Diagnose", {}, asks);
  await call("Insight/BackupStatus", {}, asks, { error: /backup/ });
  await call("Insight/BackupNow", {}, local, { error: /backup/ });
  await call("Insight/IntegrityStatus", {}, asks);
  await call("Insight/Scrub", {}, ["core.scrub"]);
  await call("Insight/Repair", { memberId: 1n }, local, { error: /not found/ });
  await call("Migration/Status", {}, local);
  await call("Migration/Finish", {}, local, { error: /no migration/ });
  await call("Maintenance/Downgrade", { action: 1, version: "3.6" }, ["raft.read-index", ...entry]);
  await call("Auth/AuthDisable", {}, entry);
  await call("Maintenance/MoveLeader", { targetID: header?.memberId }, ["core.move-leader"], { at: leader });
}

const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, id = ""]) => id);

it.each([0, 1])(
  "exports the work of every RPC under the IDs that members show, with %i API threads",
  async (threads) => {
    using collector = await SpanCollector.start();
    const flags = [
      "--enable-distributed-tracing",
      `--distributed-tracing-address=${collector.address}`,
      "--distributed-tracing-sampling-rate=1000000",
      "--warning-unary-request-duration=1us",
      "--warning-apply-duration=1us",
      "--strict-reconfig-check=false",
      "--bcrypt-cost=4",
      "--heartbeat-interval=500",
      "--election-timeout=5000",
      `--front-threads=${threads}`,
    ];
    await using cluster = await ChaosCluster.start({ size: 2, flags });
    const { leader } = await cluster.waitForLeader();
    const caller = new Caller(cluster.members.find((member) => member !== leader) as ChaosMember);
    const { process } = caller.member;
    await callMembership(caller, cluster);
    await callAuth(caller);
    await callData(caller);
    await callWitness(caller);
    await callOperations(caller, leader);
    const uncalled = [...methods.keys()].filter((method) => !caller.made.some(({ name }) => name === method));
    for (const name of uncalled)
      expect((await rawCall(process.clientUrl, name, {})).error, name).toMatch(/^unknown method/);

    const { spans } = collector;
    const namesIn = (...ids: unknown[]) => spans.filter(({ traceId }) => ids.includes(traceId)).map(({ name }) => name);
    const missingWork = () =>
      caller.made.flatMap(({ name, at, start, work }) => {
        const root = spans.find((span) => span.name === name && span.at === at && span.start >= start);
        const renewal = spans.find((span) => span.name === "core.keep-alive" && span.links[0] === root?.spanId);
        const found = namesIn(root?.traceId, renewal?.traceId);
        return [name, ...work].filter((one) => !found.includes(one)).map((one) => `${name} lacks ${one}`);
      });
    await collector.waitFor(() => missingWork().length === 0, 20_000);
    expect.soft(missingWork()).toEqual([]);

    // A request that its caller does not sample must not be shown with a trace ID.
    const traceparent = `00-${"ef".repeat(16)}-${"cd".repeat(8)}-00`;
    await rawCall(process.clientUrl, "etcdserverpb.KV/Put", { key, lease: 9n }, { headers: { traceparent } });
    const diagnostics = async <Response>(method: string, request: object) =>
      (await rawCall<Response>(process.clientUrl, `quoratepb.Insight/${method}`, request)).response;
    const { traces } = await diagnostics<proto.TracesResponse>("Traces", { limit: 1000n });
    const sampled = traces.filter(({ clientTrace }) => !clientTrace.startsWith("ef"));
    const headers = { accept: "application/openmetrics-text" };
    const metrics = await (await fetch(`${process.clientUrl}/metrics?quorate`, { headers })).text();
    expect(matches(metrics, /request_id="(\w+)"/g)).toEqual(
      traces.filter(({ traceId }) => traceId === "").map(({ id }) => id),
    );
    const logged = (message: string) => matches(process.log, new RegExp(`"${message}".*"trace_id":"(\\w+)"`, "g"));
    const shown = Object.entries({
      trailers: caller.trailerIds,
      exemplars: matches(metrics, /trace_id="(\w+)"/g),
      list: sampled.flatMap(({ id, traceId, clientTrace }) => [traceId, clientTrace || id]),
      stats: logged("request stats"),
      slow: logged("a request was slow"),
      apply: logged("apply request took too long"),
    });
    await collector.waitFor(() => shown.every(([, ids]) => ids.every((id) => namesIn(id).length > 0)), 20_000);
    for (const [place, ids] of shown) {
      expect.soft(ids, place).not.toEqual([]);
      expect
        .soft(
          ids.filter((id) => namesIn(id).length === 0),
          place,
        )
        .toEqual([]);
    }

    for (const { id, traceId, method, durationUs } of sampled.filter(({ code }) => code === 0)) {
      const kept = await diagnostics<proto.TraceResponse>("Trace", { id, exportedNames: true });
      // A lock or an election also lists the member's calls to itself. Only their work is exported.
      const isStep = ({ name, parentId }: (typeof kept.spans)[number]) =>
        /^v3(lock|election)pb\./.test(method) && parentId === kept.spans[0]?.id && name.startsWith("etcdserverpb.");
      const isKnown = (span: (typeof kept.spans)[number]) => isStep(span) || namesIn(traceId).includes(span.name);
      const wrong = kept.spans.filter((span) => !isKnown(span) || span.durationUs > durationUs);
      expect
        .soft(
          wrong.map(({ name }) => name),
          method,
        )
        .toEqual([]);
    }
  },
);
