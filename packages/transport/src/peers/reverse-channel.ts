import type { Clock } from "@quorate/common";
import type { CallOutcome, CallRequest, StreamRequest } from "../calls/call-outcome.js";
import type { CallStreamEvents } from "../calls/streaming-client-call.js";
import type { StreamCall } from "../grpc/call.js";
import { Code, type Status } from "../grpc/status.js";
import type { OutgoingStream } from "./peer-calls.js";
import type { PeerLimits } from "./peer-limits.js";
import { decodeReverseFrame, encodeReverseFrame, type ReverseFrame } from "./reverse-frames.js";

/**
 * The client side of a reverse stream. A peer opens that stream to this member, which multiplexes calls to the peer
 * over it. Requests and snapshots therefore work even if only the peer can connect. `ReverseCalls` is the other end.
 */
export class ReverseChannel {
  /** When the stream was opened, on the monotonic clock. */
  readonly sinceMs: number;
  readonly #stream: Pick<StreamCall, "send" | "queuedBytes">;
  readonly #limits: PeerLimits;
  readonly #clock: Clock;
  readonly #calls = new Map<number, CallStreamEvents>();
  /** The ID of the latest call. */
  #lastCall = 0;

  constructor(stream: Pick<StreamCall, "send" | "queuedBytes">, host: { limits: PeerLimits; clock: Clock }) {
    this.#stream = stream;
    this.#limits = host.limits;
    this.#clock = host.clock;
    this.sinceMs = host.clock.monotonicMs();
  }

  /** A call with one request and one response. Never rejects. */
  call(request: Omit<CallRequest, "signal">): Promise<CallOutcome> {
    const { message, timeoutMs } = request;
    // These limit the pending requests to one peer, and the unsent bytes.
    const { questionsMax, queueBytesMax } = this.#limits;
    if (this.#calls.size >= questionsMax || this.#stream.queuedBytes + message.length > queueBytesMax) {
      const failure = { status: Code.ResourceExhausted, message: "too many questions", wasSent: false };
      return Promise.resolve({ kind: "failed", failure });
    }
    return new Promise((resolve) => {
      let response: Uint8Array | undefined;
      const ended = (status: Status): void => {
        timer?.cancel();
        if (status.code === Code.OK && response !== undefined) return resolve({ kind: "answer", message: response });
        resolve({ kind: "failed", failure: { status: status.code, message: status.message, wasSent: true } });
      };
      const onTimeout = (): void => {
        stream.cancel();
        ended({ code: Code.DeadlineExceeded, message: "context deadline exceeded" });
      };
      const timer = timeoutMs === undefined ? undefined : this.#clock.after(timeoutMs, onTimeout);
      const stream = this.stream(request, {
        message: (bytes) => {
          response = bytes;
        },
        ended,
      });
      stream.write(message);
    });
  }

  /** A call with many messages. It has no flow control: the caller must wait for the other side's responses. */
  stream({ path, metadata }: StreamRequest, events: CallStreamEvents): OutgoingStream {
    this.#lastCall = (this.#lastCall + 1) >>> 0;
    const call = this.#lastCall;
    const send = (frame: ReverseFrame): void => {
      if (this.#calls.has(call)) this.#stream.send(encodeReverseFrame(frame));
    };
    this.#calls.set(call, events);
    send({ kind: "open", call, path, metadata: [...metadata] });
    return {
      write: (bytes) => send({ kind: "message", call, bytes }),
      end: () => send({ kind: "half-close", call }),
      cancel: () => {
        send({ kind: "cancel", call });
        this.#calls.delete(call);
      },
    };
  }

  /** Handles a frame. `bytes` is valid only during the call. @returns false if it is malformed. */
  receive(bytes: Uint8Array): boolean {
    const frame = decodeReverseFrame(bytes);
    if (frame?.kind !== "message" && frame?.kind !== "status") return false;
    const events = this.#calls.get(frame.call);
    if (frame.kind === "message") events?.message(Buffer.from(frame.bytes));
    else if (this.#calls.delete(frame.call)) events?.ended(frame.status);
    return true;
  }

  /** Fails all calls, because the stream has ended. */
  failAll(message: string): void {
    const calls = [...this.#calls.values()];
    this.#calls.clear();
    for (const events of calls) events.ended({ code: Code.Unavailable, message });
  }
}
