import {
  checkType,
  type Clock,
  type LeaseId,
  type Logger,
  type LogIndex,
  type Random,
  RealClock,
  RealRandom,
  type SpanContext,
  type Timer,
  type Tracer,
} from "@quorate/common";
import {
  checkArray,
  checkNumber,
  checkOptionNames,
  consoleErrorLogger,
  invalidArgument,
  parseJsonText,
  toBytes,
  withCode,
} from "@quorate/common/internal";
import { OperationSpans } from "@quorate/common/internal/tracing";
import { LeaseError } from "./lease-error.js";
import type { EndedLease, LeaseHandle, Leases, LeasesOptions } from "./leases.js";
import { Lessor } from "./lessor.js";

type LeasesPorts = Readonly<{
  clock?: Pick<Clock, "monotonicMs" | "after">;
  random?: Pick<Random, "bytes">;
  logger?: Logger;
  tracer?: Tracer;
}>;
/** `ended` controls the handle's `signal`, which is aborted when the lease ends. */
type LiveLease = Readonly<{ handle: LeaseHandle; ended: AbortController; grantSpan: SpanContext | undefined }>;
type SavedLease = Readonly<{ id: string; ttlSeconds: number; keys: readonly string[] }>;

/**
 * Creates a table of leases that expire by themselves.
 * @throws SyntaxError, TypeError or RangeError if `options.saved` is not the result of `save`.
 */
export function createLeases(options: LeasesOptions = {}, ports: LeasesPorts = {}): Leases {
  checkOptionNames(options, ["onEnd", "saved"]);
  if (options.onEnd !== undefined) checkType(options.onEnd, "options.onEnd", "function");
  return new LocalLeases(options, ports);
}

/** Drives a `Lessor` that is always the primary and has no log. */
class LocalLeases implements Leases {
  readonly #lessor = new Lessor({
    minTtlSeconds: 0,
    // The lessor may scan for expired leases at every tick, because the timer fires only when one is due.
    lookIntervalMs: 0,
    checkpointIntervalSeconds: Number.POSITIVE_INFINITY,
  });
  readonly #live = new Map<LeaseId, LiveLease>();
  readonly #leaseIdByKey = new Map<string, LeaseId>();
  readonly #ports: Required<Omit<LeasesPorts, "tracer">>;
  readonly #spans: OperationSpans;
  readonly #onEnd: LeasesOptions["onEnd"];
  #timer: Timer | undefined;
  #isClosed = false;
  /** The number of `onEnd` calls that are on the stack. */
  #notificationDepth = 0;

  constructor({ onEnd, saved = "[]" }: LeasesOptions, ports: LeasesPorts) {
    const { clock = new RealClock(), random = new RealRandom(), logger = consoleErrorLogger() } = ports;
    this.#ports = { clock, random, logger };
    this.#spans = new OperationSpans("@quorate/lease", ports.tracer);
    this.#onEnd = onEnd;
    // Only a primary lessor tracks deadlines. The 0 means that existing leases get no extra time.
    this.#lessor.promote(this.#nowMs(), 0);
    this.#restore(saved);
    this.#schedule();
  }

  grant(options: Readonly<{ ttlSeconds: number }>): LeaseHandle {
    return this.#spans.run("lease.grant", (span) => {
      this.#checkOpen();
      checkOptionNames(options, ["ttlSeconds"]);
      const id = (Buffer.from(this.#ports.random.bytes(8)).readBigUInt64BE() >> 1n || 1n) as LeaseId;
      const handle = this.#add(id, options.ttlSeconds, span?.spanContext());
      span?.setAttributes({ "lease.id": id.toString(16), "lease.ttl": options.ttlSeconds });
      this.#schedule();
      return handle;
    });
  }

  get(id: bigint): LeaseHandle | undefined {
    this.#checkOpen();
    return this.#isLive(id as LeaseId) ? this.#live.get(id as LeaseId)?.handle : undefined;
  }

  leaseOf(key: string): LeaseHandle | undefined {
    checkType(key, "key", "string");
    const id = this.#leaseIdByKey.get(key);
    const handle = this.get(id ?? 0n);
    // The lookup may have ended an overdue lease, whose `onEnd` can attach the key to another.
    return this.#leaseIdByKey.get(key) === id ? handle : this.leaseOf(key);
  }

  list(): LeaseHandle[] {
    this.#checkOpen();
    return this.#lessor.list().flatMap((id) => this.get(id) ?? []);
  }

  save(): string {
    const leases = this.#lessor
      .records()
      .map(({ id, ttlSeconds }): SavedLease => ({ id: String(id), ttlSeconds, keys: this.#keysOf(id) }));
    return JSON.stringify(leases);
  }

  close(): void {
    this.#isClosed = true;
    this.#schedule();
    const reason = closedError();
    for (const { ended } of this.#live.values()) ended.abort(reason);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #restore(saved: string): void {
    checkType(saved, "options.saved", "string");
    const leases = parseJsonText(saved) as SavedLease[];
    checkArray(leases, "the content of options.saved");
    for (const lease of leases) {
      if (typeof lease?.id !== "string" || !/^[1-9]\d*$/.test(lease.id))
        invalidArgument("a saved ID", "decimal text", lease?.id);
      checkArray(lease.keys, "the keys of a saved lease");
      const id = BigInt(lease.id) as LeaseId;
      this.#add(id, lease.ttlSeconds, undefined);
      for (const key of lease.keys) this.#attach(id, key);
    }
  }

  #add(id: LeaseId, ttlSeconds: number, grantSpan: SpanContext | undefined): LeaseHandle {
    checkNumber(ttlSeconds, "ttlSeconds", 0.001);
    this.#lessor.grant({ id, ttlSeconds, grantedAt: 0 as LogIndex }, this.#nowMs());
    const ended = new AbortController();
    const handle: LeaseHandle = {
      id,
      ttlSeconds,
      signal: ended.signal,
      remainingMs: () => (this.#isLive(id) ? (this.#lessor.msUntilExpiry(this.#nowMs(), id) ?? 0) : 0),
      renew: () => this.#renew(id),
      attach: (key) => {
        if (this.get(id) === undefined) throw notFoundError(id);
        this.#attach(id, key);
      },
      detach: (key) => {
        this.#lessor.detach(id, [encodeKey(key)]);
        if (this.#leaseIdByKey.get(key) === id) this.#leaseIdByKey.delete(key);
      },
      keys: () => (this.#isLive(id) ? this.#keysOf(id) : []),
      revoke: () => {
        if (this.#isLive(id)) this.#end(id, "revoked");
      },
    };
    this.#live.set(id, { handle, ended, grantSpan });
    return handle;
  }

  #renew(id: LeaseId): void {
    this.#spans.run("lease.renew", (span) => {
      span?.setAttribute("lease.id", id.toString(16));
      this.#checkOpen();
      if (this.#lessor.renew(id, this.#nowMs()).kind === "renewed") return;
      this.#expireNow(id);
      throw notFoundError(id);
    });
  }

  #attach(id: LeaseId, key: string): void {
    const keys = [encodeKey(key)];
    const owner = this.#leaseIdByKey.get(key);
    if (owner !== undefined) this.#lessor.detach(owner, keys);
    this.#lessor.attach(id, keys);
    this.#leaseIdByKey.set(key, id);
  }

  #keysOf(id: LeaseId): string[] {
    return (this.#lessor.keysOf(id) ?? []).map((key) => Buffer.from(key).toString());
  }

  /** Ends an overdue lease first, because the timer can be late. */
  #isLive(id: LeaseId): boolean {
    if (!this.#lessor.isOverdue(id, this.#nowMs())) return !this.#isClosed && this.#live.has(id);
    this.#expireNow(id);
    return false;
  }

  /**
   * Inside `onEnd`, expiry is left to the timer. Otherwise a lookup there would recurse once for each overdue lease.
   */
  #expireNow(id: LeaseId): void {
    if (this.#notificationDepth === 0) this.#end(id, "expired");
  }

  #end(id: LeaseId, reason: EndedLease["reason"]): void {
    const lease = this.#live.get(id);
    if (lease === undefined || this.#isClosed) return;
    const keys = this.#keysOf(id);
    this.#lessor.revoke(id);
    this.#live.delete(id);
    for (const key of keys) this.#leaseIdByKey.delete(key);
    this.#schedule();
    const notify = async (): Promise<void> => {
      lease.ended.abort(notFoundError(id));
      await this.#onEnd?.({ id, reason, keys });
    };
    // An expiry belongs to no request, and would stretch the trace of its grant to the lease's lifetime.
    const isExpired = reason === "expired";
    const links = lease.grantSpan === undefined ? [] : [{ context: lease.grantSpan }];
    const attributes = { "lease.id": id.toString(16), "lease.keys": keys.length };
    this.#notificationDepth++;
    this.#spans
      .run(isExpired ? "lease.expire" : "lease.revoke", notify, { root: isExpired, links, attributes })
      .catch((error) => this.#ports.logger.error("onEnd of a lease failed", { ...attributes, error }));
    this.#notificationDepth--;
  }

  #schedule(): void {
    this.#timer?.cancel();
    const delayMs = this.#lessor.msUntilExpiry(this.#nowMs());
    if (delayMs === undefined || this.#isClosed) return;
    this.#timer = this.#ports.clock.after(delayMs, () => {
      for (const id of this.#lessor.tick(this.#nowMs()).expired) this.#end(id, "expired");
      this.#schedule();
    });
  }

  #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  #checkOpen(): void {
    if (this.#isClosed) throw closedError();
  }
}

function encodeKey(key: string): Uint8Array {
  checkType(key, "key", "string");
  return toBytes(key, "key");
}

function notFoundError(id: LeaseId): LeaseError {
  return new LeaseError({ code: "lease/not-found", id });
}

function closedError(): Error {
  return withCode("lease/closed", new Error("the table of leases is closed"));
}
