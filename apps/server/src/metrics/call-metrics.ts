import type { ToCore } from "@quorate/core/contract";
import { services } from "@quorate/proto";
import type { Metrics } from "@quorate/telemetry";
import type { Exemplar } from "@quorate/telemetry/internal";
import { Code } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";

/** The methods whose latency is exported, with the value of their `type` label. */
const requestTypes: Readonly<Record<string, string>> = {
  "/etcdserverpb.KV/Range": "Range",
  "/etcdserverpb.KV/Put": "Put",
  "/etcdserverpb.KV/DeleteRange": "DeleteRange",
  "/etcdserverpb.KV/Txn": "Txn",
  "/etcdserverpb.KV/Compact": "Compaction",
  "/etcdserverpb.Lease/LeaseGrant": "LeaseGrant",
  "/etcdserverpb.Lease/LeaseRevoke": "LeaseRevoke",
  "/etcdserverpb.Maintenance/Alarm": "Alarm",
};

/** The Auth methods, whose latency series appear only at their first call. */
const authTypes: ReadonlyMap<string, string> = new Map(
  services
    .get("etcdserverpb.Auth")
    ?.methods.map(({ path, name }) => [path, name.startsWith("Auth") ? name : `Auth${name}`]),
);

/** The streams whose failures are counted, with their label. */
const streamApis: Readonly<Record<string, string>> = {
  "/etcdserverpb.Watch/Watch": "watch",
  "/etcdserverpb.Lease/LeaseKeepAlive": "lease-keepalive",
};

type Duration = { observe(seconds: number): void };

/** A slow or failed request that the member has kept for diagnosis. */
type RetainedRequest = Readonly<{
  path: string;
  code: number;
  id: string;
  /** The ID of the client's trace, or an empty string. */
  clientTrace: string;
  /** The ID of the trace that the member has exported, or an empty string. */
  traceId: string;
  startWallMs: number;
  tookMs: number;
}>;

/** Counts clients' calls by kind and client API version, and records the latency of requests. */
export class CallMetrics {
  readonly #metrics: Metrics;
  /** Counters by the client's `client-api-version` metadata. */
  readonly #calls = { unary: new Map<string, { add(): void }>(), stream: new Map<string, { add(): void }>() };
  readonly #durations = { done: new Map<string, Duration>(), failed: new Map<string, Duration>() };

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
    for (const type of Object.values(requestTypes)) this.#duration(type, true);
  }

  /** Clients choose the version string, so only the first `versionsMax` distinct ones get their own label. */
  onCallStart(call: CallInfo): void {
    const type = call.kind === "unary" ? "unary" : "stream";
    const clientVersion = call.metadata.get("client-api-version") ?? "unknown";
    // A cell is the series of a metric for one combination of label values.
    let cell = this.#calls[type].get(clientVersion);
    if (cell === undefined) {
      const hasOwnLabel = this.#calls.unary.size + this.#calls.stream.size < versionsMax;
      cell = this.#metrics.etcd.etcd_server_client_requests_total.with(type, hasOwnLabel ? clientVersion : "unknown");
      if (hasOwnLabel) this.#calls[type].set(clientVersion, cell);
    }
    cell.add();
  }

  /** A call has ended. */
  onCallEnd(call: CallInfo, code: number, seconds: number): void {
    this.#metrics.grpc.of(call.path)?.handling?.observe(seconds);
    const isReadOnlyTxn = (call.context as ToCore | undefined)?.kind === "read-txn";
    const type = isReadOnlyTxn ? "ReadonlyTxn" : (requestTypes[call.path] ?? authTypes.get(call.path));
    if (type !== undefined) return this.#duration(type, code === 0).observe(seconds);
    const api = streamApis[call.path];
    // These codes mean a message that is too large or malformed. As in etcd, a client that leaves is no failure.
    if (api !== undefined && (code === Code.ResourceExhausted || code === Code.Internal)) {
      this.#metrics.etcd.etcd_network_server_stream_failures_total.with("receive", api).add();
    }
  }

  /** A client has stopped waiting for its proposal. Without a quorum most proposals fail this way. */
  proposalAbandoned(): void {
    this.#metrics.etcd.etcd_server_proposals_failed_total.add();
  }

  /** Records the read that an HTTP health check makes, as if it were a client's. */
  onHealthProbe(isSuccess: boolean, seconds: number): void {
    this.#duration("Range", isSuccess).observe(seconds);
  }

  #duration(type: string, isSuccess: boolean): Duration {
    const durations = isSuccess ? this.#durations.done : this.#durations.failed;
    let cell = durations.get(type);
    if (cell === undefined) {
      cell = this.#metrics.etcd.etcd_server_request_duration_seconds.with(type, String(isSuccess));
      durations.set(type, cell);
    }
    return cell;
  }
}

const versionsMax = 100;

/**
 * The retained request traces as exemplars of the latency histogram. `quoratectl trace` accepts their IDs. If the
 * member exports traces, only IDs that the collector has received are labelled `trace_id`.
 */
export function exemplarsOf(
  requests: readonly RetainedRequest[],
  { isExporting }: { isExporting: boolean },
): readonly Exemplar[] {
  return requests.flatMap(({ path, code, id, clientTrace, traceId: exported, startWallMs, tookMs }) => {
    const type = requestTypes[path];
    if (type === undefined) return [];
    const labels = { type, success: String(code === 0) };
    const isRequestId = isExporting && exported === "";
    const traceId = (isExporting ? exported : clientTrace) || id;
    const family = "etcd_server_request_duration_seconds";
    return [{ family, labels, value: tookMs / 1000, traceId, isRequestId, atMs: startWallMs + tookMs }];
  });
}
