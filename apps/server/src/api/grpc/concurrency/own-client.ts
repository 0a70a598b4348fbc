import type { Clock, Timer } from "@quorate/common";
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
import type { CallSteps, RequestMark } from "../call-steps.js";
import { failoverHeader } from "../failover/retry-habit.js";

/**
 * A rejected watch ends after this time. Its caller then reads again, so it falls back to polling and stays in the
 * queue.
 */
const refusedWatchMs = 1000;

/** An error status from one of the member's own services. */
export class RefusedError extends Error {
  readonly status: Status;

  constructor(status: Status) {
    super(status.message);
    this.name = "RefusedError";
    this.status = status;
  }
}

/** An open watch. */
export interface OwnWatch {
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
export class OwnClient {
  readonly #caller: LocalCaller;
  readonly #client: CallInfo;
  readonly #steps: CallSteps;
  readonly #clock: Clock;

  constructor(caller: LocalCaller, client: CallInfo, steps: CallSteps, clock: Clock) {
    this.#clock = clock;
    this.#steps = steps;
    this.#caller = caller;
    this.#client = client;
  }

  range(request: Partial<RangeRequest>): Promise<RangeResponse> {
    return this.#ask("KV/Range", RangeRequest.encode(request), RangeResponse);
  }

  txn(request: Partial<TxnRequest>): Promise<TxnResponse> {
    return this.#ask("KV/Txn", TxnRequest.encode(request), TxnResponse);
  }

  async grantLease(ttlSeconds: bigint): Promise<bigint> {
    return (await this.#ask("Lease/LeaseGrant", LeaseGrantRequest.encode({ TTL: ttlSeconds }), LeaseGrantResponse)).ID;
  }

  /** The call is never cancelled, because the caller must learn its outcome. @throws RefusedError. */
  #ask<T>(method: string, request: Uint8Array, codec: MessageCodec<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const step = this.#steps.begin(`/etcdserverpb.${method}`);
      let answer: Uint8Array | undefined;
      const call = this.#open(method, {
        message: (parts) => {
          answer = Buffer.concat(parts);
          return true;
        },
        end: (status) => {
          step.end();
          if (status.code === Code.OK && answer !== undefined) resolve(codec.decode(answer));
          else reject(new RefusedError(status));
        },
      });
      call.request(request);
      // A local call is the same object for its caller and its handler.
      step.asked((call as { context?: RequestMark }).context);
    });
  }

  /** @param take receives each response, and returns false to apply backpressure. */
  watch(create: Partial<WatchCreateRequest>, take: (response: WatchResponse) => boolean): OwnWatch {
    let end: () => void = () => {};
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    void ended.then(this.#steps.begin("/etcdserverpb.Watch/Watch").end);
    let pause: Timer | undefined;
    const call = this.#open("Watch/Watch", {
      message: (parts) => {
        const response = WatchResponse.decode(Buffer.concat(parts));
        if (!response.canceled) return take(response);
        if (response.created) pause = this.#clock.after(refusedWatchMs, end);
        else end();
        return true;
      },
      end: () => {
        if (pause === undefined) end();
      },
    });
    const value = WatchCreateRequest.create(create);
    call.request(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    const close = (): void => {
      pause?.cancel();
      call.cancel();
      end();
    };
    void ended.then(() => call.cancel());
    return { ended, close, resume: () => call.resume() };
  }

  #open(method: string, replies: Parameters<LocalCaller["call"]>[2]): LocalCall {
    const { peer, span } = this.#client;
    // Disable failover: the client must not retry at another member, because earlier steps have already taken effect.
    const metadata = Metadata.fromWire([[failoverHeader, "false"], ...this.#client.metadata.wireFields]);
    return this.#caller.call(`/etcdserverpb.${method}`, { metadata, peer, span, timeoutMs: undefined }, replies);
  }
}
