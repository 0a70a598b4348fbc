import { type Attributes, ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import type { LeaseId, MemberId, SpanContext, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import { LeaseError } from "./lease-error.js";
import type { LeaseEvent } from "./lease-event.js";
import type { LeaseRecord } from "./lease-record.js";

/** Traced grants that are remembered for their expiry. With more, the oldest are forgotten. */
const grantsMax = 10_000;

/** The span of a request that may have to wait, or be forwarded to the primary. */
export interface LeaseRequestSpan {
  /** Starts a `lease.forward` span for one attempt to forward the request. It is the parent of the primary's spans. */
  forward(primary: MemberId): LeaseRequestSpan;
  readonly context: SpanContext;
  /** @param outcome `ttlSeconds` is 0 for an unknown or expired lease. `fault` is the error code of a rejection. */
  end(outcome?: Readonly<{ ttlSeconds?: number; fault?: string }>): void;
}

/** Turns the calls and events of a `Lessor` into spans. It changes no decision. */
export class LeaseSpans {
  readonly #tracer: Tracer;
  readonly #grants = new Map<LeaseId, SpanContext>();

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  /** `lease.grant` around `Lessor.grant`. The lease's expiry will appear in the same trace. */
  grant(parent: SpanContext, id: LeaseId, grant: () => LeaseRecord): LeaseRecord {
    const span = this.#start("lease.grant", parent, id);
    return run(span, () => {
      const record = grant();
      span.setAttribute("lease.ttl", record.ttlSeconds);
      if (this.#grants.size >= grantsMax) this.#grants.delete(this.#grants.keys().next().value as LeaseId);
      this.#grants.set(id, span.spanContext());
      return record;
    });
  }

  /** The `lease.grant` spans of those leases that have one, for the span of their expiry to link to. */
  grantsOf(ids: readonly LeaseId[]): SpanContext[] {
    return this.#grants.size === 0 ? [] : ids.flatMap((id) => this.#grants.get(id) ?? []);
  }

  /** `lease.revoke` around `Lessor.revoke`, with the same `keyCount`. */
  revoke<T extends { keys: readonly Uint8Array[] }>(
    parent: SpanContext,
    id: LeaseId,
    revoke: () => T,
    keyCount?: number,
  ): T {
    const span = this.#start("lease.revoke", parent, id);
    return run(span, () => {
      const revoked = revoke();
      span.setAttribute("lease.keys", keyCount ?? revoked.keys.length);
      return revoked;
    });
  }

  /** Starts `lease.renew` or `lease.time-to-live`. */
  request(operation: "renew" | "time-to-live", parent: SpanContext, id: LeaseId): LeaseRequestSpan {
    return this.#requestSpan(this.#start(`lease.${operation}`, parent, id), id);
  }

  /** For the `observe` port of the `Lessor`: adds `lease.expire` below the grant when the primary's expiry takes effect. */
  readonly observe = (event: LeaseEvent): void => {
    if (event.kind !== "revoked" || this.#grants.size === 0) return;
    const grant = this.#grants.get(event.id);
    this.#grants.delete(event.id);
    if (grant === undefined || !event.wasProposed) return;
    this.#start("lease.expire", grant, event.id, { "lease.keys": event.keyCount }).end();
  };

  #requestSpan(span: Span, id: LeaseId): LeaseRequestSpan {
    const context = span.spanContext();
    return {
      context,
      forward: (primary) =>
        this.#requestSpan(this.#start("lease.forward", context, id, { "raft.leader": primary.toString(16) }), id),
      end: ({ ttlSeconds, fault: errorType } = {}) => {
        const code = errorType ?? (ttlSeconds === 0 ? "lease/not-found" : undefined);
        span.setAttributes({ "lease.ttl": ttlSeconds, "error.type": code }).end();
      },
    };
  }

  #start(name: string, parent: SpanContext, id: LeaseId, more: Attributes = {}): Span {
    const attributes = { "lease.id": id.toString(16), ...more };
    return this.#tracer.startSpan(name, { attributes }, trace.setSpanContext(ROOT_CONTEXT, parent));
  }
}

function run<T>(span: Span, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof LeaseError) span.setAttribute("error.type", error.fault.code);
    else span.setStatus({ code: SpanStatusCode.ERROR });
    throw error;
  } finally {
    span.end();
  }
}
