import type { SpanContext } from "@opentelemetry/api";
import type { FromCore, ToCore } from "@quorate/core/contract";
import { isSampled, startPastWait, type WaitPorts } from "@quorate/core/tracing";

/** The most sampled requests that are remembered until their responses. Beyond this, the oldest are forgotten. */
const tracedMax = 10_000;

/** A sampled request or its response, and since when it has been on its way to the other thread, on the wall clock. */
export type ThreadWait = Readonly<{ serial: number; trace: SpanContext; sinceMs: number }>;

/** The message that precedes a batch with sampled requests or their responses. */
export type ThreadWaitsMessage = Readonly<{ kind: "waits"; waits: readonly ThreadWait[] }>;

/**
 * Traces the time that a message between an API thread and the main thread spends in the queue of a busy receiver. The
 * times travel in a separate message, so that the batches of unsampled requests do not change. Each side has one instance.
 */
export class ThreadWaits {
  readonly #ports: WaitPorts;
  readonly #unsent: ThreadWait[] = [];
  readonly #unhandled = new Map<number, ThreadWait>();
  /** On the main thread: the spans of the sampled requests that have no response yet, by serial. */
  readonly #unanswered = new Map<number, SpanContext>();

  constructor(ports: WaitPorts) {
    this.#ports = ports;
  }

  /** The API thread has added a request to its next batch. */
  sendingRequest(request: ToCore): void {
    const { trace } = request as { trace?: SpanContext };
    if (trace !== undefined && isSampled(trace) && "serial" in request) this.#sending(request.serial, trace);
  }

  /** The main thread is about to pass a request to the core. */
  handlingRequest(request: ToCore): void {
    // Neither a cancelled request nor the wait for a lock gets a response.
    if (this.#unanswered.size > 0 && request.kind === "cancel") this.#unanswered.delete(request.serial);
    const wait = this.#endWait(request);
    if (wait === undefined || request.kind === "lock-wait") return;
    this.#unanswered.set(wait.serial, wait.trace);
    if (this.#unanswered.size > tracedMax) this.#unanswered.delete(this.#unanswered.keys().next().value as number);
  }

  /** The main thread has added a response to its next batch. */
  sendingResponse(response: FromCore): void {
    if (this.#unanswered.size === 0 || !("serial" in response)) return;
    const trace = this.#unanswered.get(response.serial);
    if (trace === undefined) return;
    this.#unanswered.delete(response.serial);
    this.#sending(response.serial, trace);
  }

  /** The API thread is about to handle a response. */
  handlingResponse(response: FromCore): void {
    this.#endWait(response);
  }

  /** The message to post before the next batch, if any. */
  take(): ThreadWaitsMessage | undefined {
    return this.#unsent.length === 0 ? undefined : { kind: "waits", waits: this.#unsent.splice(0) };
  }

  /** These waits last until their messages, which are in the next batch, are handled. */
  received({ waits }: ThreadWaitsMessage): void {
    for (const wait of waits) this.#unhandled.set(wait.serial, wait);
  }

  #sending(serial: number, { traceId, spanId, traceFlags }: SpanContext): void {
    this.#unsent.push({ serial, trace: { traceId, spanId, traceFlags }, sinceMs: this.#ports.clock.wallMs() });
  }

  #endWait(message: ToCore | FromCore): ThreadWait | undefined {
    const wait = this.#unhandled.size > 0 && "serial" in message ? this.#unhandled.get(message.serial) : undefined;
    if (wait === undefined) return undefined;
    this.#unhandled.delete(wait.serial);
    startPastWait(this.#ports, "core.wait-thread", wait.trace, wait.sinceMs)?.end();
    return wait;
  }
}
