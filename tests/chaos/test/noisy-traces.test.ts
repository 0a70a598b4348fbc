// For each kind of request over 100 ms, spans must explain 90% of the time, beside the noisy clients of
// `pnpm bench neighbors`. A busy machine can suspend a member between any two spans, so the requests of a kind are summed.
// apps/server/test/cluster/slow-request-traces.test.ts checks each request, under faults and in virtual time.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { type AuthenticateResponse, codecOf, type LockResponse, type ResponseHeader } from "@quorate/proto";
import { coverageGoal, coverageOf, type TimedSpan } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { ChaosCluster } from "../src/index.js";
import type { ExportedSpan } from "../src/otlp-reader.js";
import { methods } from "./support/raw-call.js";
import { SpanCollector } from "../src/span-collector.js";

const keys = Number(process.env.NOISY_KEYS ?? 100_000);
const noiseMs = Number(process.env.NOISY_MS ?? 3000);
/** More sampled calls of a noisy client would overflow the member's queue of spans. */
const sampledNoiseMax = 24;

const bytes = (text: string): Buffer => Buffer.from(text);
const prefix = (name: string) => ({ key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`) });

/** A client with one connection. */
class Connection implements Disposable {
  token: string | undefined;
  readonly #client: Client;

  constructor(url: string) {
    const options = {
      "grpc.enable_http_proxy": 0,
      "grpc.use_local_subchannel_pool": 1,
      "grpc.max_receive_message_length": -1,
    };
    this.#client = new Client(new URL(url).host, credentials.createInsecure(), options);
  }

  /** @returns the first response, or undefined after a rejection. A watch ends with its first events. */
  call<Response>(name: string, request: object, { isSampled = false } = {}): Promise<Response | undefined> {
    const method = [...methods.values()].find(({ path }) => path.endsWith(`.${name}`));
    if (method === undefined) throw new Error(`no method is called ${name}`);
    const metadata = Metadata.fromHttp2Headers(this.token === undefined ? {} : { token: this.token });
    if (isSampled) metadata.set("traceparent", `00-${randomBytes(16).toString("hex")}-${"ab".repeat(8)}-01`);
    const stream = this.#client.makeBidiStreamRequest(
      method.path,
      (message: object) => Buffer.from(codecOf(method.request).encode(message)),
      (message) => message,
      metadata,
      { deadline: Date.now() + 120_000 },
    );
    const responses: Buffer[] = [];
    stream.on(
      "data",
      (response: Buffer) => responses.push(response) === 2 && name === "Watch/Watch" && stream.cancel(),
    );
    stream.on("error", () => {}).end(request);
    return new Promise((resolve) =>
      stream.on("close", () => {
        const [first] = responses;
        resolve(first && first.length < 10_000 ? (codecOf(method.response).decode(first) as Response) : undefined);
      }),
    );
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}

type Noise = readonly [clients: number, method: string, request: (at: number) => object, total?: number];

const root = { name: "root", password: "secret" };
const watchRequest = {
  kind: "createRequest",
  value: { key: bytes("key/100"), rangeEnd: bytes("key/101"), startRevision: 1n },
};
/** As in bench/neighbors/scenarios.ts. A reconnecting client has no request in flight, and so no trace. */
const noises: Record<string, Noise> = {
  puts: [2000, "KV/Put", (at) => ({ key: bytes(`noise/${at}`), value: randomBytes(256) })],
  "large-puts": [64, "KV/Put", (at) => ({ key: bytes(`noise/${at % 8}`), value: randomBytes(1e6) }), 128],
  counts: [64, "KV/Range", () => ({ ...prefix("key"), countOnly: true, minModRevision: 2n })],
  sorts: [4, "KV/Range", () => ({ ...prefix("key"), sortOrder: 2, sortTarget: 4, limit: 10n })],
  "lease-keys": [8, "Lease/LeaseTimeToLive", () => ({ ID: 1n, keys: true })],
  watches: [1000, "Watch/Watch", () => ({ requestUnion: watchRequest })],
  "list-herd": [2000, "KV/Range", () => ({ ...prefix("key"), limit: 1000n }), 2000],
  lists: [4, "KV/Range", () => prefix("key")],
  logins: [64, "Auth/Authenticate", () => root],
  delete: [1, "KV/DeleteRange", () => prefix("key"), 1],
};

async function makeNoise(noisy: Connection, [clients, method, request, total = Number.POSITIVE_INFINITY]: Noise) {
  const untilMs = performance.now() + noiseMs;
  let [sent, sampled] = [0, 0];
  const run = async (): Promise<void> => {
    while (sent < total && performance.now() < untilMs) {
      const isDue = sent % Math.ceil(clients / 8) === 0 && method !== "Watch/Watch";
      await noisy.call(method, request(sent++), { isSampled: isDue && sampled++ < sampledNoiseMax });
    }
  };
  await Promise.all(Array.from({ length: clients }, run));
}

/** Makes one sampled request of each kind. */
async function makeRound(victim: Connection): Promise<void> {
  const call = <Response>(name: string, request: object) => victim.call<Response>(name, request, { isSampled: true });
  const key = bytes("victim");
  const lock = async () =>
    call("Lock/Unlock", { key: (await call<LockResponse>("Lock/Lock", { name: key }))?.key ?? key });
  await Promise.all([
    call("KV/Put", { key }),
    call("KV/Range", { key }),
    call("KV/RangeStream", { ...prefix("key"), limit: 100n }),
    call("KV/Txn", { success: [{ request: { kind: "requestRange", value: { key } } }] }),
    call("KV/DeleteRange", { key }),
    call("Lease/LeaseGrant", { TTL: 600n }),
    call("Lease/LeaseKeepAlive", { ID: 1n }),
    call("Lease/LeaseTimeToLive", { ID: 1n }),
    call("Lease/LeaseLeases", {}),
    call("Cluster/MemberList", { linearizable: true }),
    call("Maintenance/Status", {}),
    lock(),
    lock(),
  ]);
}

async function fill(client: Connection): Promise<void> {
  await client.call("Lease/LeaseGrant", { ID: 1n, TTL: 3600n });
  for (let from = 0; from < keys; from += 2000) {
    const success = Array.from({ length: 2000 }, (_, at) => ({
      request: { kind: "requestPut", value: { key: bytes(`key/${from + at}`), value: randomBytes(100), lease: 1n } },
    }));
    await client.call("KV/Txn", { success });
  }
  await client.call("Auth/UserAdd", root);
  await client.call("Auth/UserGrantRole", { user: "root", role: "root" });
  await client.call("Auth/AuthEnable", {});
}

const timed = ({ name, start, end }: ExportedSpan): TimedSpan => ({
  name,
  startMs: Number(start / 1000n) / 1000,
  endMs: Number(end / 1000n) / 1000,
});

it.each([
  { size: 1, threads: 1 },
  { size: 3, threads: 0 },
])("explains the slow requests of $size members with $threads API threads", async ({ size, threads }) => {
  using collector = await SpanCollector.start();
  const flags = [
    ...["--enable-distributed-tracing", `--distributed-tracing-address=${collector.address}`],
    ...["--heartbeat-interval=500", "--election-timeout=5000", "--max-txn-ops=2000", `--front-threads=${threads}`],
  ];
  // The collector shares this process with the noisy clients, and no span may be dropped while it is busy.
  const environment = {
    OTEL_BSP_MAX_QUEUE_SIZE: "1000000",
    OTEL_BSP_EXPORT_TIMEOUT: "300000",
    OTEL_EXPORTER_OTLP_TIMEOUT: "300000",
  };
  await using cluster = await ChaosCluster.start({ size, flags, environment });
  const { leader } = await cluster.waitForLeader();
  const member = cluster.members.find((one) => one !== leader) ?? leader;
  using victim = new Connection(member.process.clientUrl);
  using noisy = new Connection(member.process.clientUrl);
  await fill(noisy);
  victim.token = (await victim.call<AuthenticateResponse>("Auth/Authenticate", root))?.token;
  noisy.token = victim.token;

  for (const noise of Object.values(noises)) {
    const state = { isNoisy: true };
    const rounds: Promise<unknown>[] = [
      makeNoise(noisy, noise).finally(() => Object.assign(state, { isNoisy: false })),
    ];
    for (; state.isNoisy && rounds.length <= 10; await sleep(300)) rounds.push(makeRound(victim));
    await Promise.all(rounds);
  }
  const status = await victim.call<{ header: ResponseHeader }>("Maintenance/Status", {});
  await victim.call("Maintenance/Snapshot", {}, { isSampled: true });
  await victim.call("KV/Compact", { revision: status?.header.revision, physical: true }, { isSampled: true });
  for (const name of ["HashKV", "Defragment"]) await victim.call(`Maintenance/${name}`, {}, { isSampled: true });
  const isRoot = ({ name, at }: ExportedSpan) =>
    at === member.name && (name.includes("/") || name === "core.keep-alive");
  const last = ["etcdserverpb.Maintenance/Defragment", "mvcc.defragment"];
  await collector.waitFor((spans) => last.every((name) => spans.some((span) => span.name === name)));
  await sleep(2000);
  expect(member.process.log).not.toContain("failed to export spans");

  const traces = Map.groupBy(
    collector.spans.filter(({ at }) => at === member.name),
    ({ traceId }) => traceId,
  );
  const slow = collector.spans
    .filter((span) => isRoot(span) && !span.name.endsWith("/LeaseKeepAlive"))
    .map((span) => ({ name: span.name, ...coverageOf(timed(span), traces.get(span.traceId)?.map(timed) ?? []) }))
    .filter(({ totalMs }) => totalMs > coverageGoal.slowMs);
  const kinds = [...Map.groupBy(slow, ({ name }) => name)].map(([name, requests]) => {
    const sum = (of: "totalMs" | "coveredMs"): number => requests.reduce((ms, request) => ms + request[of], 0);
    const [worst] = requests.toSorted((a, b) => b.totalMs - b.coveredMs - (a.totalMs - a.coveredMs));
    return { name, requests: requests.length, share: sum("coveredMs") / sum("totalMs"), gap: worst?.longestGap };
  });
  console.table(kinds);
  expect(kinds.length).toBeGreaterThan(5);
  expect(kinds.filter(({ share }) => share < coverageGoal.share)).toEqual([]);
});
