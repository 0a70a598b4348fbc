import type { SpanContext } from "@opentelemetry/api";
import type { FromCore, ToCore } from "../../core/contract/core-link.js";
import { startPastWait, type WaitPorts } from "../../core/tracing/wait-span.js";

/** A sampled request or its response, and since when it has been on its way to the other thread, on the wall clock. */
export type ThreadWait = Readonly<{ serial: number; trace: SpanContext; sinceMs: number }>;

/** The message that precedes a batch with sampled requests or their responses. */
export type ThreadWaitsMessage = Readonly<{ kind: "waits"; waits: readonly ThreadWait[] }>;

/**
 * Traces the time that a message between an API thread and the main thread spends in the queue of a busy receiver. The
 * times travel in a separate message, so that the batches of unsampled requests do not change.
 */
export class ThreadWaits {
  readonly #ports: WaitPorts;
  readonly #unsent: ThreadWait[] = [];
  readonly #unhandled = new Map<number, ThreadWait>();

  constructor(ports: WaitPorts) {
    this.#ports = ports;
  }

  /** A message of a sampled request was added to the next batch. */
  sending(serial: number, { traceId, spanId, traceFlags }: SpanContext): void {
    this.#unsent.push({ serial, trace: { traceId, spanId, traceFlags }, sinceMs: this.#ports.clock.wallMs() });
  }

  /** The message to post before the next batch, if any. */
  take(): ThreadWaitsMessage | undefined {
    return this.#unsent.length === 0 ? undefined : { kind: "waits", waits: this.#unsent.splice(0) };
  }

  /** These waits last until their messages, which are in the next batch, are handled. */
  received({ waits }: ThreadWaitsMessage): void {
    for (const wait of waits) this.#unhandled.set(wait.serial, wait);
  }

  /** A message of a batch is about to be handled. @returns the span of its request, if that is sampled. */
  handling(message: ToCore | FromCore): SpanContext | undefined {
    const wait = this.#unhandled.size > 0 && "serial" in message ? this.#unhandled.get(message.serial) : undefined;
    if (wait === undefined) return undefined;
    this.#unhandled.delete(wait.serial);
    startPastWait(this.#ports, "core.wait-thread", wait.trace, wait.sinceMs)?.end();
    return wait.trace;
  }
}
