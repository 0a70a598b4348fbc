import {
  type CallFailure,
  type CallSettings,
  type DuplexStream,
  StatusCode,
  type StreamHandlers,
} from "@quorate/client";
import type { CallChannel, CallStream } from "@quorate/transport";
import { responseRefusal } from "../frame/shared-container.js";
import { machineClock } from "./machine-clock.js";

/** What is asked, and within which limits. */
export type CallTarget = Readonly<{ path: string; settings: CallSettings; requestBytesMax: number }>;

/** A call with its deadline, its signal and the limit on what it sends. It tells its end once, and never while it is being made. */
export class MemberCall implements DuplexStream {
  readonly #handlers: StreamHandlers;
  readonly #requestBytesMax: number;
  readonly #forget: () => void;
  readonly #signal: AbortSignal | undefined;
  readonly #timer: { cancel(): void } | undefined;
  readonly #abort = () => this.cancel();
  /** Absent when it was over before it began. */
  readonly #stream: CallStream | undefined;
  #hasSent = false;
  #isOver = false;

  constructor(channel: CallChannel, target: CallTarget, handlers: StreamHandlers, forget: () => void) {
    const { path, settings, requestBytesMax } = target;
    const { timeoutMs, signal } = settings;
    this.#handlers = handlers;
    this.#requestBytesMax = requestBytesMax;
    this.#forget = forget;
    this.#signal = signal;
    const late = () => this.#fail(StatusCode.DeadlineExceeded, "no response in time");
    const isLate = timeoutMs !== undefined && timeoutMs <= 0;
    if (signal?.aborted === true || isLate) {
      queueMicrotask(isLate ? late : this.#abort);
      return;
    }
    signal?.addEventListener("abort", this.#abort, { once: true });
    if (timeoutMs !== undefined) this.#timer = machineClock.after(timeoutMs, late);
    const stream: CallStream = channel.stream(
      { path, metadata: settings.metadata, timeoutMs },
      {
        message: (bytes) => handlers.onMessage(bytes),
        ended: ({ code, message }) => {
          this.#end(code === StatusCode.OK ? undefined : { status: code, message, wasSent: stream.wasSent });
        },
      },
    );
    this.#stream = stream;
  }

  send(message: Uint8Array): void {
    if (this.#isOver) return;
    if (message.length > this.#requestBytesMax) {
      const why = `trying to send message larger than max (${message.length} vs. ${this.#requestBytesMax})`;
      return queueMicrotask(() => this.#fail(StatusCode.ResourceExhausted, why));
    }
    this.#hasSent = true;
    this.#stream?.write(message);
  }

  endSending(): void {
    this.#stream?.end();
  }

  pause(): void {
    this.#stream?.pause();
  }

  resume(): void {
    this.#stream?.resume();
  }

  cancel(): void {
    this.#fail(StatusCode.Canceled, "the call was cancelled");
  }

  /** Ends the call because its response does not fit into the container. */
  refuse(): void {
    this.#fail(
      StatusCode.ResourceExhausted,
      responseRefusal("grpc: received message larger than max: too little memory is left"),
    );
  }

  #fail(status: number, message: string): void {
    // A member does nothing for a call without a message.
    const wasSent = this.#hasSent && this.#stream?.wasSent === true;
    this.#stream?.cancel();
    this.#end({ status, message, wasSent });
  }

  #end(failure: CallFailure | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#timer?.cancel();
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#forget();
    this.#handlers.onEnd(failure);
  }
}
