import {
  type CallFailure,
  type CallSettings,
  type DuplexStream,
  StatusCode,
  type StreamHandlers,
} from "@quorate/client/internal";
import type { CallChannel } from "@quorate/transport";
import type { CallStream } from "@quorate/transport/internal";
import { responseTooLargeMessage } from "../cli/shared-container.js";
import { systemClock } from "./system-clock.js";

/** The gRPC method path, settings and request size limit of a call. */
export type CallTarget = Readonly<{ path: string; settings: CallSettings; requestBytesMax: number }>;

/**
 * One gRPC call, with a deadline, an abort signal and a request size limit. It calls `onEnd` exactly once, and never
 * from the constructor.
 */
export class MemberCall implements DuplexStream {
  readonly #handlers: StreamHandlers;
  readonly #requestBytesMax: number;
  /** Removes this call from the transport's set of active calls. */
  readonly #unregister: () => void;
  readonly #signal: AbortSignal | undefined;
  readonly #timer: { cancel(): void } | undefined;
  readonly #abort = () => this.cancel();
  /** Undefined if the call was already aborted or past its deadline when it was created. */
  readonly #stream: CallStream | undefined;
  #hasSent = false;
  #hasEnded = false;

  constructor(channel: CallChannel, target: CallTarget, handlers: StreamHandlers, unregister: () => void) {
    const { path, settings, requestBytesMax } = target;
    const { timeoutMs, signal } = settings;
    this.#handlers = handlers;
    this.#requestBytesMax = requestBytesMax;
    this.#unregister = unregister;
    this.#signal = signal;
    const onDeadline = () => this.#fail(StatusCode.DeadlineExceeded, "no response in time");
    const isExpired = timeoutMs !== undefined && timeoutMs <= 0;
    if (signal?.aborted === true || isExpired) {
      queueMicrotask(isExpired ? onDeadline : this.#abort);
      return;
    }
    signal?.addEventListener("abort", this.#abort, { once: true });
    if (timeoutMs !== undefined) this.#timer = systemClock.after(timeoutMs, onDeadline);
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
    if (this.#hasEnded) return;
    if (message.length > this.#requestBytesMax) {
      const reason = `trying to send message larger than max (${message.length} vs. ${this.#requestBytesMax})`;
      return queueMicrotask(() => this.#fail(StatusCode.ResourceExhausted, reason));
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

  /** Fails the call because its response would exceed the container's memory limit. */
  failTooLarge(): void {
    this.#fail(
      StatusCode.ResourceExhausted,
      responseTooLargeMessage("grpc: received message larger than max: too little memory is left"),
    );
  }

  #fail(status: number, message: string): void {
    // A call that has sent no request message cannot have had an effect.
    const wasSent = this.#hasSent && this.#stream?.wasSent === true;
    this.#stream?.cancel();
    this.#end({ status, message, wasSent });
  }

  #end(failure: CallFailure | undefined): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#timer?.cancel();
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#unregister();
    this.#handlers.onEnd(failure);
  }
}
