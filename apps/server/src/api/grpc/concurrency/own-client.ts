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

/** A refused watch ends after this time. Its caller then reads again, so it polls and keeps its place in the queue. */
const refusedWatchMs = 1000;

/** A question that the member's own services have refused. */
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
  /** Resolves when nothing more comes: it was closed, or the member has ended it. */
  readonly ended: Promise<void>;
  /** There is room again, after `take` has said that there was none. */
  resume(): void;
  close(): void;
}

/**
 * Calls the member's own services in the name of a client: with its token, so that it can do by way
 * of a lock only what it could do itself.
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

  /**
   * @throws RefusedError. A question is never taken back: whoever asks has to know what it has
   * done.
   */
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

  /** @param take gets each response, and says whether there is room for more. */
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
    // A step is never sent to another member, because the steps before it have had their effect.
    const metadata = Metadata.fromWire([[failoverHeader, "false"], ...this.#client.metadata.wireFields]);
    return this.#caller.call(`/etcdserverpb.${method}`, { metadata, peer, span, timeoutMs: undefined }, replies);
  }
}
