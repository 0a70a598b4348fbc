import type { Timer } from "@quorate/common";
import { joinBytes } from "@quorate/common/internal";
import { ifSampled } from "@quorate/core/tracing";
import {
  LeaseGrantRequest,
  LeaseGrantResponse,
  type MessageCodec,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from "@quorate/proto";
import { Code, type LocalCall, type LocalCaller, Metadata, type Status } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import type { ApiLayer } from "../api-layer.js";
import type { CallSteps, RequestSummary } from "../call-steps.js";
import { failoverHeader } from "../failover/retry-behavior.js";

/**
 * A rejected watch ends after this time. Its caller then reads again, so it falls back to polling and keeps its
 * position in the queue of the lock or election.
 */
const rejectedWatchMs = 1000;

/** An error status from one of the member's own services. */
export class RejectedError extends Error {
  readonly status: Status;

  constructor(status: Status) {
    super(status.message);
    this.name = "RefusedError";
    this.status = status;
  }
}

/** An open watch. */
export interface LocalWatch {
  /** Resolves when the watch was closed by its caller or ended by the member. */
  readonly ended: Promise<void>;
  /** Resumes delivery after the response callback has returned false. */
  resume(): void;
  close(): void;
}

/**
 * Calls the member's own services in-process on behalf of a client. It uses the client's credentials, so a lock or an
 * election can do nothing that the client could not do directly.
 */
export class LocalClient {
  readonly #caller: LocalCaller;
  readonly #clientCall: CallInfo;
  /** Records each internal call for the trace of the client's call. */
  readonly #steps: CallSteps;
  readonly #api: Pick<ApiLayer, "clock" | "ids" | "link">;

  constructor(
    caller: LocalCaller,
    clientCall: CallInfo,
    steps: CallSteps,
    api: Pick<ApiLayer, "clock" | "ids" | "link">,
  ) {
    this.#api = api;
    this.#steps = steps;
    this.#caller = caller;
    this.#clientCall = clientCall;
  }

  range(request: Partial<RangeRequest>): Promise<RangeResponse> {
    return this.#unaryCall("KV/Range", RangeRequest.encode(request), RangeResponse);
  }

  txn(request: Partial<TxnRequest>): Promise<TxnResponse> {
    return this.#unaryCall("KV/Txn", TxnRequest.encode(request), TxnResponse);
  }

  async grantLease(ttlSeconds: bigint): Promise<bigint> {
    return (
      await this.#unaryCall("Lease/LeaseGrant", LeaseGrantRequest.encode({ TTL: ttlSeconds }), LeaseGrantResponse)
    ).ID;
  }

  /**
   * Adds the wait for another contender to the trace of a sampled call.
   * @param createRevision of the contender's key.
   * @returns the function to call afterwards, with the revision that has deleted that key, or else 0.
   */
  traceWait(createRevision: bigint): ((deleteRevision: bigint) => void) | undefined {
    const trace = ifSampled(this.#clientCall.span?.spanContext());
    if (trace === undefined) return undefined;
    const { ids, link } = this.#api;
    const serial = ids.next();
    link.send({ kind: "lock-wait", serial, revision: Number(createRevision), trace });
    return (deleteRevision) => link.send({ kind: "lock-wait-end", serial, revision: Number(deleteRevision) });
  }

  /** The call is never cancelled, because the caller must learn its outcome. @throws RejectedError. */
  #unaryCall<T>(method: string, request: Uint8Array, codec: MessageCodec<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const step = this.#steps.begin(`/etcdserverpb.${method}`);
      let response: Uint8Array | undefined;
      const call = this.#open(method, {
        message: (parts) => {
          response = joinBytes(parts); // A waiting call keeps parts of it.
          return true;
        },
        end: (status) => {
          step.end();
          if (status.code === Code.OK && response !== undefined) resolve(codec.decode(response));
          else reject(new RejectedError(status));
        },
      });
      call.request(request);
      // A local call is the same object for its caller and its handler.
      step.recordRequest((call as { context?: RequestSummary }).context);
    });
  }

  /** @param onResponse receives each response, and returns false to apply backpressure. */
  watch(create: Partial<WatchCreateRequest>, onResponse: (response: WatchResponse) => boolean): LocalWatch {
    let end: () => void = () => {};
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    void ended.then(this.#steps.begin("/etcdserverpb.Watch/Watch").end);
    let retryTimer: Timer | undefined;
    const call = this.#open("Watch/Watch", {
      message: (parts) => {
        const response = WatchResponse.decode(Buffer.concat(parts));
        if (!response.canceled) return onResponse(response);
        if (response.created) retryTimer = this.#api.clock.after(rejectedWatchMs, end);
        else end();
        return true;
      },
      end: () => {
        if (retryTimer === undefined) end();
      },
    });
    const value = WatchCreateRequest.create(create);
    call.request(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    const close = (): void => {
      retryTimer?.cancel();
      call.cancel();
      end();
    };
    void ended.then(() => call.cancel());
    return { ended, close, resume: () => call.resume() };
  }

  #open(method: string, responses: Parameters<LocalCaller["call"]>[2]): LocalCall {
    const { peer, span } = this.#clientCall;
    // Disable failover: the client must not retry at another member, because earlier steps have already taken effect.
    const metadata = Metadata.fromWire([[failoverHeader, "false"], ...this.#clientCall.metadata.wireFields]);
    return this.#caller.call(`/etcdserverpb.${method}`, { metadata, peer, span, timeoutMs: undefined }, responses);
  }
}
