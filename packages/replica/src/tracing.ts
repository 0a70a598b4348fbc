import { context, ROOT_CONTEXT, type SpanContext, SpanStatusCode, type Tracer } from "@opentelemetry/api";
import { ReplicaError } from "./replica-error.js";

export type Operation =
  | "replica.open"
  | "replica.recover"
  | "replica.propose"
  | "replica.read"
  | "replica.add-member"
  | "replica.remove-member"
  | "replica.transfer-leadership"
  | "replica.adopt-state"
  | "replica.reset-comparison";

/**
 * Runs a call of the user in a span under the active context. The work runs outside that context,
 * because the timers, connections and batches that it starts also serve other calls.
 */
export function traceCall<Value>(
  tracer: Tracer,
  { operation, member }: Readonly<{ operation: Operation; member: string }>,
  work: (trace: SpanContext | undefined) => Promise<Value>,
): Promise<Value> {
  const span = tracer.startSpan(operation);
  if (!span.isRecording()) return context.with(ROOT_CONTEXT, work, undefined, undefined);
  span.setAttribute("replica.name", member);
  const promise = context.with(ROOT_CONTEXT, work, undefined, span.spanContext());
  promise.then(
    () => span.end(),
    (error: unknown) => {
      if (error instanceof ReplicaError)
        span.setAttributes({ "error.type": error.code, "replica.outcome": error.outcome });
      span.setStatus({ code: SpanStatusCode.ERROR }).end();
    },
  );
  return promise;
}
