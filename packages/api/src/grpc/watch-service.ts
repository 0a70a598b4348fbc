import { watchStreamBytesMin } from "@quorate/core/contract";
import { WatchRequest } from "@quorate/proto";
import type { Fault } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import { callerOf, reauthenticatesPerStream } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type ApiLayer } from "./api-layer.js";
import type { Routes } from "./failover/rejectable-routes.js";
import { tryAnotherMember } from "./failover/rejections.js";
import { retryBehaviorOf } from "./failover/retry-behavior.js";

/** With this metadata key, a client asks for a `quoratepb.WatchTraces` in the responses of its stream. */
const watchTracesKey = "quorate-watch-traces";

/**
 * Registers the Watch service. The watchers live in the core, the part of a member that runs Raft and apply; this side
 * relays requests and responses in order. For flow control it reports how many bytes it has written, and the core sends
 * only a bounded amount beyond that (its window).
 */
export function registerWatch(services: Routes, api: ApiLayer): void {
  services.bidi("/etcdserverpb.Watch/Watch", (call) => new WatchStream(api, call));
}

class WatchStream {
  readonly #api: ApiLayer;
  readonly #call: StreamCall;
  readonly #streamId: number;
  /**
   * Written bytes are reported in steps of this size. It is below the core's smallest window, so the stream cannot
   * stall.
   */
  readonly #reportBytes: number;
  #unreportedBytes = 0;
  #isSendBufferFull = false;
  #awaitsFirstRequest = true;

  constructor(api: ApiLayer, call: StreamCall) {
    this.#api = api;
    this.#call = call;
    this.#streamId = api.ids.next();
    this.#reportBytes = watchStreamBytesMin(api.responseBounds) / 2;
    api.openWatch(
      this.#streamId,
      {
        caller: callerOf(api, call),
        reauthenticates: reauthenticatesPerStream(call),
        wantsTraces: call.metadata.get(watchTracesKey) !== undefined,
      },
      {
        message: (parts, remainingBytes) => this.#send(parts, remainingBytes),
        end: (fault) => {
          if (fault.code === tryAnotherMember.code) api.failover.streams.moved(call);
          streamChunks.fail(call, fault);
        },
      },
    );
    const end = (fault: Fault): void => {
      api.closeWatch(this.#streamId);
      streamChunks.fail(call, fault);
    };
    // During an outage, the core is asked to end the stream so that its client moves to another member.
    api.failover.streams.track(call, end, () =>
      api.link.send({ kind: "watch-move", stream: this.#streamId, hasOptedIn: retryBehaviorOf(call) === "moves" }),
    );
    call.onMessage((message) => this.#onRequest(message));
    // Events go on after the client has ended its side: only the end of the call ends the watchers.
    call.onCancel(() => api.closeWatch(this.#streamId));
  }

  #onRequest(message: Uint8Array): void {
    // The request is decoded here only to reject it or its stream. The core decodes it again.
    const request = decodeRequest(this.#call, WatchRequest, message);
    if (request === undefined || this.#rejectIfFirst(request)) return this.#api.closeWatch(this.#streamId);
    const trace = this.#call.span?.spanContext();
    this.#api.link.send({ kind: "watch-request", stream: this.#streamId, request: new Uint8Array(message), trace });
  }

  /**
   * A faulty member may reject a new stream whose first watch wants progress notifications, so that its client fails
   * over.
   */
  #rejectIfFirst({ requestUnion }: WatchRequest): boolean {
    const mayMove =
      this.#awaitsFirstRequest && requestUnion?.kind === "createRequest" && requestUnion.value.progressNotify;
    this.#awaitsFirstRequest = false;
    return mayMove && this.#api.failover.streams.rejectWatch(this.#call);
  }

  #send(parts: readonly Uint8Array[], remainingBytes: number | undefined): void {
    if (this.#call.isOver) return;
    for (const part of parts) this.#unreportedBytes += part.length;
    const isWritable =
      remainingBytes === undefined ? this.#call.sendParts(parts) : this.#call.sendPiece(parts, remainingBytes);
    if (this.#isSendBufferFull) return;
    if (isWritable) {
      if (this.#unreportedBytes >= this.#reportBytes) this.#reportDrained();
      return;
    }
    // Stop reading requests from a client that does not read responses, or they would pile up. etcd's streams block
    // too.
    this.#isSendBufferFull = true;
    this.#call.pauseReading();
    this.#call.onDrain(() => {
      this.#isSendBufferFull = false;
      this.#call.resumeReading();
      this.#reportDrained();
    });
  }

  #reportDrained(): void {
    const bytes = this.#unreportedBytes;
    this.#unreportedBytes = 0;
    this.#api.link.send({ kind: "watch-drained", stream: this.#streamId, bytes });
  }
}
