/** The Go client pauses 25 ms after each quorum of its endpoints, so by then it would have found another one. */
const returnMs = 100;
/** Two pauses. A member that can still serve accepts sooner, for clients that are set to make few attempts. */
const degradedReturnMs = 40;
/** The attempts of one request have the same deadline, apart from jitter. */
const deadlineStepMs = 50;
/** A later request is a new one. Without a deadline, only this tells a retry from a poll. */
const forgetMs = { withDeadline: 1000, withoutDeadline: 150 };
/** How long a connection whose requests came back is served without a test. */
const pinnedMs = 3000;
/** Departed requests that are still recognized, for a client with long pauses between its attempts. */
const departedMax = 256;
const departuresMin = 3;
/** With more refused requests to remember, further ones are accepted. */
const requestsMax = 16_384;
/** New streams that are refused in a row, and the pause that begins a new row. */
const streams = { refusals: 8, pauseMs: 1000 };

type Request = { readonly firstMs: number; untilMs: number; hasReturned: boolean };

/**
 * Finds out whether the Go client of one connection has another endpoint, which it does not say: a request that
 * keeps coming back has nowhere else to go. That one is accepted, and waits as it would on etcd.
 */
export class RefusedConnection {
  readonly #requests = new Map<string, Request>();
  readonly #departedKeys = new Set<string>();
  #returned = 0;
  #departed = 0;
  #pinnedUntilMs = Number.NEGATIVE_INFINITY;
  #streamRefusals = 0;
  #streamRefusedAtMs = Number.NEGATIVE_INFINITY;

  /**
   * @param content a checksum of the request.
   * @param canServe the member is only degraded, so it does little harm to mistake a poll for a retry.
   */
  refusesRequest(content: number, deadlineMs: number | undefined, nowMs: number, canServe = false): boolean {
    if (this.isPinned(nowMs)) return false;
    // It could not come back often enough to be accepted.
    if (deadlineMs !== undefined && deadlineMs - nowMs < returnMs) return false;
    this.#forget(nowMs);
    const key = `${content} ${Math.floor((deadlineMs ?? 0) / deadlineStepMs)}`;
    const untilMs = nowMs + (deadlineMs === undefined ? forgetMs.withoutDeadline : forgetMs.withDeadline);
    const known = this.#requests.get(key);
    const request =
      known !== undefined && known.untilMs > nowMs ? known : { firstMs: nowMs, untilMs, hasReturned: false };
    if (known !== undefined) this.#remove(key, known);
    if (this.#requests.size >= requestsMax) return false;
    request.untilMs = untilMs;
    const isLateRetry = (deadlineMs !== undefined || canServe) && this.#departedKeys.has(key);
    request.hasReturned = isLateRetry || nowMs - request.firstMs >= (canServe ? degradedReturnMs : returnMs);
    this.#requests.set(key, request);
    if (!request.hasReturned) return true;
    this.#returned++;
    this.#departed -= departuresMin;
    if (2 * this.#returned > this.#requests.size) {
      this.#pinnedUntilMs = nowMs + pinnedMs;
      this.#returned = 0;
      this.#requests.clear();
    }
    return false;
  }

  /** Most of its requests have come back. */
  isPinned(nowMs: number): boolean {
    return nowMs < this.#pinnedUntilMs;
  }

  /** Far more refused requests have stayed away than come back. A single one may have been cancelled. */
  hasOtherEndpoint(nowMs: number): boolean {
    this.#forget(nowMs);
    return this.#departed >= departuresMin;
  }

  /** An open stream was ended, and may come back a few times before it finds another member. */
  streamEnded(nowMs: number): void {
    this.refusesStream(nowMs);
    this.#streamRefusals -= 2;
  }

  refusesStream(nowMs: number): boolean {
    if (nowMs - this.#streamRefusedAtMs > streams.pauseMs) this.#streamRefusals = 0;
    if (this.isPinned(nowMs) || this.#streamRefusals >= streams.refusals) return false;
    this.#streamRefusals++;
    this.#streamRefusedAtMs = nowMs;
    return true;
  }

  #forget(nowMs: number): void {
    for (const [key, request] of this.#requests) {
      if (request.untilMs > nowMs) return;
      this.#remove(key, request);
      if (request.hasReturned) continue;
      this.#departed++;
      if (this.#departedKeys.size >= departedMax) this.#departedKeys.clear();
      this.#departedKeys.add(key);
    }
  }

  #remove(key: string, request: Request): void {
    this.#requests.delete(key);
    if (request.hasReturned) this.#returned--;
  }
}
