import type { Clock, Logger } from "@quorate/common";
import { FairShare } from "@quorate/core/contract";
import { type Fault, publicErrors } from "@quorate/state-machine";
import { Code, GrpcServices, LocalCaller, type StreamCall, type UnaryCall } from "@quorate/transport";
import type { ApiLayer } from "../api-layer.js";
import { registerKv } from "../kv-service.js";
import { registerLease } from "../lease-service.js";
import { registerWatch } from "../watch-service.js";
import { LocalClient, RejectedError } from "./local-client.js";

/**
 * The default limit on waiting calls, not counting the reserve that `FairShare` keeps for clients with few of them.
 * Each costs a watcher.
 */
const waitingMaxDefault = 10_000;
/** The memory of one waiting call, including its watcher and its key. */
const waitingBytes = 16_000;

/** Why a wait is aborted: the client has cancelled, or the member is stopping. */
export type AbortReason = "gone" | "stopped";

/** Handles one call, and returns the encoded response or an error. The reason of `signal` is an `AbortReason`. */
export type ConcurrencyHandler = (client: LocalClient, signal: AbortSignal) => Promise<Uint8Array | Fault>;

/**
 * Runs lock and election calls, which take several steps and may block for as long as their clients wait. The steps are
 * in-process calls of the KV, Lease and Watch services. Those are registered here a second time, so that the steps do
 * not count as client calls in the metrics.
 */
export class ConcurrencyCalls {
  readonly #api: ApiLayer;
  readonly #caller: LocalCaller;
  /** Limits the calls that may block, and divides that limit among clients. */
  readonly #blockingShare: FairShare;
  readonly #nonBlockingShare: FairShare;
  #waiting = 0;

  constructor(api: ApiLayer, ports: { clock: Clock; logger: Logger }, options: { waitingMax?: number } = {}) {
    this.#api = api;
    const bounds = {
      shareBytes: () => api.limits.heapShareBytes,
      hasPressure: () => api.state.hasMemoryPressure,
      countMax: options.waitingMax ?? waitingMaxDefault,
      itemBytes: waitingBytes,
    };
    this.#blockingShare = new FairShare(bounds);
    this.#nonBlockingShare = new FairShare(bounds);
    const services = new GrpcServices({ borrowsMessages: true });
    registerKv(services, api);
    registerLease(services, api);
    registerWatch(services, api);
    // Without a tracer, the steps belong to the span of the client's call.
    const { clock, logger } = ports;
    this.#caller = new LocalCaller({ services, maxReceiveBytes: Number.POSITIVE_INFINITY }, { clock, logger });
  }

  /** The number of calls in progress. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Serves a unary call that may block. */
  respond(call: UnaryCall, handler: ConcurrencyHandler): void {
    this.#serveUnary(call, this.#blockingShare, handler);
  }

  /**
   * Serves a unary call that never waits for another. It has a separate limit, or waiters could keep an owner from
   * unlocking.
   */
  serveNonBlocking(call: UnaryCall, handler: ConcurrencyHandler): void {
    this.#serveUnary(call, this.#nonBlockingShare, handler);
  }

  #serveUnary(call: UnaryCall, share: FairShare, handler: ConcurrencyHandler): void {
    this.#serve(call, share, async (client, signal) => {
      const result = await handler(client, signal);
      if (call.isOver) return;
      if (result instanceof Uint8Array) call.reply(result);
      else this.#api.fail(call, result);
    });
  }

  /** Serves a server-streaming call, which ends when `handler` does. */
  stream(call: StreamCall, handler: (client: LocalClient, signal: AbortSignal) => Promise<void>): void {
    this.#serve(call, this.#blockingShare, async (client, signal) => {
      await handler(client, signal);
      if (!call.isOver) call.end();
    });
  }

  #serve(
    call: UnaryCall | StreamCall,
    share: FairShare,
    handler: (client: LocalClient, signal: AbortSignal) => Promise<void>,
  ): void {
    const { remoteAddress, remotePort, commonName = "" } = call.peer;
    const holder = { client: `${remoteAddress} ${commonName}`, connection: { id: remotePort } };
    // The part of the limit that this call occupies. It is undefined if the client may not start another call.
    const allotment = share.acquire(holder, waitingBytes);
    if (allotment === undefined) return this.#api.fail(call as UnaryCall, { code: "server/too-many-requests" });
    this.#waiting++;
    const controller = new AbortController();
    const stream = {
      end: (fault: Fault) => {
        controller.abort("stopped" satisfies AbortReason);
        if (!call.isOver) this.#api.fail(call as UnaryCall, fault);
      },
    };
    this.#api.addStream(stream);
    call.onCancel(() => controller.abort("gone" satisfies AbortReason));
    handler(new LocalClient(this.#caller, call, this.#api.recorder.recordSteps(call), this.#api), controller.signal)
      .catch((error: unknown) => {
        if (!(error instanceof RejectedError)) throw error;
        // In etcd these services are clients of their own server, and forward its error messages without their codes.
        const { message } = error.status;
        // etcd has no quotas, so their refusals need not lose their status.
        const isQuota = message.startsWith(publicErrors["server/quota-exceeded"].message);
        if (!call.isOver) call.fail(isQuota ? error.status : { code: Code.Unknown, message });
      })
      .finally(() => {
        this.#waiting--;
        share.release(holder, allotment);
        this.#api.removeStream(stream);
      });
  }
}
