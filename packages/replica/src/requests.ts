import type { Clock } from "@quorate/common";
import type { Settings } from "./options.js";
import { ReplicaError, type ReplicaErrorCode } from "./replica-error.js";

/** A pending call of the public API. */
export type Request = {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** What the request counts against `pendingBytesMax`: its payload and a fixed overhead. */
  readonly bytes: number;
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /** True once its command has been handed to Raft. A failure then has an unknown outcome. */
  isSent: boolean;
  /** Called when it ends in any way. */
  onEnd?: () => void;
  /** The reason to give in a timeout error, if the request knows a more specific one than the replica. */
  problem?: string | undefined;
};

/** The approximate memory of a request's promise and bookkeeping. */
const overheadBytes = 512;
const aborted = "the request was aborted";

/** Admits requests, and ends them at their deadline, on abort and when the replica stops. */
export class Requests {
  readonly #settings: Settings;
  readonly #clock: Clock;
  /** In order of their deadlines. */
  readonly #open = new Set<Request>();
  /** One listener for each signal, however many requests share it. */
  readonly #bySignal = new Map<AbortSignal, Set<Request>>();
  #bytes = 0;
  #stopReason: ReplicaError | undefined;

  constructor(settings: Settings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
  }

  /** Calls `begin` with the new request, unless it is refused. */
  open<Value>(
    payloadBytes: number,
    signal: AbortSignal | undefined,
    begin: (request: Request) => void,
  ): Promise<Value> {
    return new Promise<unknown>((resolve, reject) => {
      const { pendingBytesMax, requestTimeoutMs } = this.#settings;
      const bytes = payloadBytes + overheadBytes;
      if (this.#stopReason !== undefined) throw new ReplicaError(this.#stopReason.code, this.#stopReason.message);
      if (signal?.aborted) throw new ReplicaError("replica/aborted", aborted, { cause: signal.reason });
      if (this.#bytes > 0 && this.#bytes + bytes > pendingBytesMax) {
        const message = `${this.#open.size} unfinished requests leave no room within pendingBytesMax (${pendingBytesMax})`;
        throw new ReplicaError("replica/overloaded", message);
      }
      const deadlineMs = this.#clock.monotonicMs() + requestTimeoutMs;
      const request: Request = { resolve, reject, bytes, deadlineMs, signal, isSent: false };
      this.#open.add(request);
      this.#bytes += bytes;
      if (signal !== undefined) this.#watch(signal).add(request);
      begin(request);
    }) as Promise<Value>;
  }

  isOpen(request: Request): boolean {
    return this.#open.has(request);
  }

  resolve(request: Request, value: unknown): void {
    if (this.#end(request)) request.resolve(value);
  }

  reject(request: Request, error: unknown): void {
    if (this.#end(request)) request.reject(error);
  }

  /** @param explain says what the replica is waiting for. */
  expire(explain: () => string): void {
    const nowMs = this.#clock.monotonicMs();
    for (const request of this.#open) {
      if (request.deadlineMs > nowMs) return;
      const message = `timed out after ${this.#settings.requestTimeoutMs} ms: ${request.problem ?? explain()}`;
      this.#abandon(request, "replica/timeout", message);
    }
  }

  /** Ends all requests and refuses further ones. The first reason stays. */
  stop(reason: ReplicaError): void {
    this.#stopReason ??= reason;
    for (const request of this.#open) this.#abandon(request, reason.code, reason.message);
  }

  /** Rejects a request with an error that says whether its command may still be applied. */
  #abandon(request: Request, code: ReplicaErrorCode, message: string, cause?: unknown): void {
    const outcome = request.isSent ? "unknown" : "not-applied";
    const text = request.isSent ? `${message} (the command may or may not be applied)` : message;
    this.reject(request, new ReplicaError(code, text, { outcome, cause }));
  }

  /** Listens for the signal's abort. @returns the set of the requests that share the signal. */
  #watch(signal: AbortSignal): Set<Request> {
    let requests = this.#bySignal.get(signal);
    if (requests === undefined) {
      requests = new Set();
      this.#bySignal.set(signal, requests);
      signal.addEventListener("abort", this.#onAbort);
    }
    return requests;
  }

  readonly #onAbort = (event: Event): void => {
    const signal = event.target as AbortSignal;
    for (const request of this.#bySignal.get(signal) ?? []) {
      this.#abandon(request, "replica/aborted", aborted, signal.reason);
    }
  };

  /** Releases what the request holds. @returns false if it had already ended. */
  #end(request: Request): boolean {
    if (!this.#open.delete(request)) return false;
    this.#bytes -= request.bytes;
    const { signal } = request;
    const sharing = signal && this.#bySignal.get(signal);
    if (signal !== undefined && sharing?.delete(request) && sharing.size === 0) {
      this.#bySignal.delete(signal);
      signal.removeEventListener("abort", this.#onAbort);
    }
    request.onEnd?.();
    return true;
  }
}
