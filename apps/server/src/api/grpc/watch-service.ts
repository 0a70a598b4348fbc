import { WatchRequest } from "@quorate/proto";
import type { ErrorDetail } from "@quorate/state-machine";
import type { StreamCall } from "@quorate/transport";
import { watchStreamBytesMin } from "../../core/contract/core-options.js";
import { callerOf, logsInForEachStream } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type Front } from "./front.js";
import type { Routes } from "./failover/refusable-routes.js";
import { tryAnother } from "./failover/refusals.js";
import { retryHabitOf } from "./failover/retry-habit.js";

/**
 * Registers the Watch service. The watchers live in the core; this side relays requests and responses in order. For
 * flow control it reports how many bytes it has written, and the core sends only a bounded amount beyond that.
 */
export function registerWatch(services: Routes, front: Front): void {
  services.bidi("/etcdserverpb.Watch/Watch", (call) => new WatchStream(front, call));
}

class WatchStream {
  readonly #front: Front;
  readonly #call: StreamCall;
  readonly #stream: number;
  /**
   * Written bytes are reported in steps of this size. It is below the core's smallest window, so the stream cannot
   * stall.
   */
  readonly #reportBytes: number;
  #unreported = 0;
  #isFull = false;
  #isNew = true;

  constructor(front: Front, call: StreamCall) {
    this.#front = front;
    this.#call = call;
    this.#stream = front.ids.next();
    this.#reportBytes = watchStreamBytesMin(front.bounds) / 2;
    front.openWatch(
      this.#stream,
      { caller: callerOf(front, call), reauthenticates: logsInForEachStream(call) },
      {
        message: (parts, restBytes) => this.#send(parts, restBytes),
        end: (fault) => {
          if (fault.code === tryAnother.code) front.failover.streams.moved(call);
          streamChunks.fail(call, fault);
        },
      },
    );
    const end = (fault: ErrorDetail): void => {
      front.closeWatch(this.#stream);
      streamChunks.fail(call, fault);
    };
    front.failover.streams.join(call, end, () =>
      front.link.send({ kind: "watch-move", stream: this.#stream, hasOptedIn: retryHabitOf(call) === "moves" }),
    );
    call.onMessage((message) => this.#take(message));
    // Events go on after the client has ended its side: only the end of the call ends the watchers.
    call.onCancel(() => front.closeWatch(this.#stream));
  }

  #take(message: Uint8Array): void {
    // The request is decoded here only to reject it or its stream. The core decodes it again.
    const request = decodeRequest(this.#call, WatchRequest, message);
    if (request === undefined || this.#refuseNew(request)) return this.#front.closeWatch(this.#stream);
    const trace = this.#call.span?.spanContext();
    this.#front.link.send({ kind: "watch-request", stream: this.#stream, request: new Uint8Array(message), trace });
  }

  #refuseNew({ requestUnion }: WatchRequest): boolean {
    const mayMove = this.#isNew && requestUnion?.kind === "createRequest" && requestUnion.value.progressNotify;
    this.#isNew = false;
    return mayMove && this.#front.failover.streams.refuseWatch(this.#call);
  }

  #send(parts: readonly Uint8Array[], restBytes: number | undefined): void {
    if (this.#call.isOver) return;
    for (const part of parts) this.#unreported += part.length;
    const hasRoom = restBytes === undefined ? this.#call.sendParts(parts) : this.#call.sendPiece(parts, restBytes);
    if (this.#isFull) return;
    if (hasRoom) {
      if (this.#unreported >= this.#reportBytes) this.#report();
      return;
    }
    // Stop reading requests from a client that does not read responses, or they would pile up. etcd's streams block
    // too.
    this.#isFull = true;
    this.#call.pauseReading();
    this.#call.onDrain(() => {
      this.#isFull = false;
      this.#call.resumeReading();
      this.#report();
    });
  }

  #report(): void {
    const bytes = this.#unreported;
    this.#unreported = 0;
    this.#front.link.send({ kind: "watch-drained", stream: this.#stream, bytes });
  }
}
