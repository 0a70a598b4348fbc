import type { Span, SpanContext } from "@opentelemetry/api";
import { ifSampled, startPastWait, type WaitPorts } from "@quorate/core/tracing";

/** The `core.send` span of a response that is sent in chunks, with the time for which its client did not read. */
export class SendSpan {
  readonly #ports: WaitPorts;
  readonly #parent: SpanContext;
  readonly #sinceMs: number;
  #blockedSinceMs: number | undefined;
  #blockedMs = 0;

  private constructor(ports: WaitPorts, parent: SpanContext) {
    this.#ports = ports;
    this.#parent = parent;
    this.#sinceMs = ports.clock.wallMs();
  }

  /** @returns undefined if the call is not sampled. */
  static start(ports: WaitPorts, call: Readonly<{ span: Span | undefined }>): SendSpan | undefined {
    const parent = ifSampled(call.span?.spanContext());
    return parent && new SendSpan(ports, parent);
  }

  /** The connection takes no more until the client has read. */
  blocked(): void {
    this.#blockedSinceMs ??= this.#ports.clock.wallMs();
  }

  resumed(): void {
    if (this.#blockedSinceMs !== undefined) this.#blockedMs += this.#ports.clock.wallMs() - this.#blockedSinceMs;
    this.#blockedSinceMs = undefined;
  }

  end(): void {
    this.resumed();
    const span = startPastWait(this.#ports, "core.send", this.#parent, this.#sinceMs);
    span?.setAttribute("wait.client_ms", this.#blockedMs).end();
  }
}
