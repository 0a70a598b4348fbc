// This module has its own subpath, so that worker threads that import this package do not load OpenTelemetry.
import { context, type Span, type SpanOptions, SpanStatusCode, type Tracer, trace } from "@opentelemetry/api";
import { productVersion } from "./product-version.js";

/** The tracer of the application's OpenTelemetry SDK. It does nothing until an SDK is registered. */
export function globalTracer(packageName: string): Tracer {
  return trace.getTracer(packageName, productVersion);
}

/** Runs the operations of a package as spans under the active context. */
export class OperationSpans {
  readonly #tracer: Tracer;

  constructor(packageName: string, tracer: Tracer = globalTracer(packageName)) {
    this.#tracer = tracer;
  }

  /**
   * The span ends when `work` returns or throws, or when its promise settles.
   * @param work receives the span only if it is recorded.
   */
  run<T>(name: string, work: (span: Span | undefined) => T, options?: SpanOptions): T {
    const span = this.#tracer.startSpan(name, options);
    if (!span.isRecording()) return work(undefined);
    const succeed = <Result>(result: Result): Result => {
      span.end();
      return result;
    };
    const fail = (error: unknown): never => {
      // The message is left out, because it can contain the application's data.
      const { code, name: type } = Object(error);
      span.setAttribute("error.type", String(code ?? type ?? "_OTHER"));
      span.setStatus({ code: SpanStatusCode.ERROR }).end();
      throw error;
    };
    try {
      const result = context.with(trace.setSpan(context.active(), span), work, undefined, span);
      return result instanceof Promise ? (result.then(succeed, fail) as T) : succeed(result);
    } catch (error) {
      return fail(error);
    }
  }
}
