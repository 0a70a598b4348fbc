import { ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import type { SpanContext, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import { AuthError } from "./auth-error.js";
import type { Decision } from "./decision.js";
import type { Identity } from "./records.js";

/**
 * Runs password, token and permission work under a span each. The spans carry outcomes, never user names, keys,
 * passwords or tokens. A rejection sets `error.type` and does not fail the span.
 */
export class AuthSpans {
  readonly #tracer: Tracer;

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  /** `auth.password` around `Passwords.hash` or `Passwords.matches`, the wait for a free thread included. */
  async password<T extends string | boolean>(
    parent: SpanContext,
    operation: "hash" | "compare",
    work: () => Promise<T>,
  ): Promise<T> {
    const span = this.#start("auth.password", parent).setAttribute("auth.operation", operation);
    try {
      const result = await work();
      if (result === false) span.setAttribute("error.type", "auth/login-failed");
      return result;
    } catch (error) {
      throw recordError(span, error);
    } finally {
      span.end();
    }
  }

  /** `auth.token` around `AuthStore.login`. */
  issue(parent: SpanContext, work: () => string): string {
    return run(this.#start("auth.token", parent).setAttribute("auth.operation", "issue"), work);
  }

  /** `auth.token` around `AuthStore.identify`. */
  identify(parent: SpanContext, work: () => Identity | undefined): Identity | undefined {
    const span = this.#start("auth.token", parent).setAttribute("auth.operation", "verify");
    return run(span, () => {
      const identity = work();
      if (identity === undefined) span.setAttribute("error.type", "auth/invalid-token");
      else span.setAttribute("auth.revision", identity.revision);
      return identity;
    });
  }

  /**
   * `auth.permission` around a check. The check returns a `Decision`, or an error detail that is undefined if access is
   * allowed.
   */
  permission<T extends Decision | Readonly<{ code: string }> | undefined>(parent: SpanContext, check: () => T): T {
    const span = this.#start("auth.permission", parent);
    return run(span, () => {
      const outcome = check();
      const code = codeOf(outcome);
      span.setAttribute("auth.allowed", code === undefined);
      if (code !== undefined) span.setAttribute("error.type", code);
      return outcome;
    });
  }

  #start(name: string, parent: SpanContext): Span {
    return this.#tracer.startSpan(name, {}, trace.setSpanContext(ROOT_CONTEXT, parent));
  }
}

function codeOf(outcome: Decision | Readonly<{ code: string }> | undefined): string | undefined {
  if (outcome === undefined || "code" in outcome) return outcome?.code;
  return outcome.kind === "refused" ? outcome.fault.code : undefined;
}

function run<T>(span: Span, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw recordError(span, error);
  } finally {
    span.end();
  }
}

function recordError(span: Span, error: unknown): unknown {
  if (error instanceof AuthError) span.setAttribute("error.type", error.fault.code);
  else span.setStatus({ code: SpanStatusCode.ERROR });
  return error;
}
