import { ROOT_CONTEXT, type Span, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import type { Clock } from "@quorate/common";

/** A shorter wait is just the rest of an event loop iteration. */
export const waitMsMin = 1;

export type WaitPorts = Readonly<{ clock: Pick<Clock, "wallMs">; tracer?: Tracer | undefined }>;

export type WaitName =
  | "core.queue"
  | "core.ask"
  | "core.respond"
  | "core.send"
  | "core.wait-applied"
  | "core.wait-backup"
  | "core.wait-compaction"
  | "core.wait-leader"
  | "core.wait-lock"
  | "core.wait-migration"
  | "core.wait-permissions"
  | "core.wait-thread"
  | "core.wait-token"
  | "core.wait-witness";

/**
 * Creates the span of a wait that is over, so that a request that did not have to wait gets none. The caller ends it.
 * @param sinceMs when the wait began, on the wall clock.
 */
export function startPastWait(
  ports: WaitPorts,
  name: WaitName,
  parent: SpanContext,
  sinceMs: number,
): Span | undefined {
  if (ports.clock.wallMs() - sinceMs < waitMsMin) return undefined;
  return ports.tracer?.startSpan(name, { startTime: sinceMs }, trace.setSpanContext(ROOT_CONTEXT, parent));
}
