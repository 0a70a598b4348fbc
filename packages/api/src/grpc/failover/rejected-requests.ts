import { thresholds } from "@quorate/core/contract";

// A request counts as returned once it has been retried here for `returnMs`, or `degradedReturnMs` on a degraded
// member. Deadlines are compared in units of `deadlineStepMs`. Attempts more than `retryGapMs` apart are no retries,
// and a request may be forgotten after `memoryMs`.
const {
  returnMs,
  degradedReturnMs,
  deadlineStepMs,
  retryGapMs,
  memoryMs,
  consecutiveRejectionsMax: rejectionsInRow,
} = thresholds.client;
/** The limit on tracked requests. Beyond it, requests are accepted instead of rejected. */
const requestsMax = 16_384;

/** One attempt of a Go client's request. `checksum` is a checksum of its method and message. */
export type Attempt = Readonly<{
  checksum: number;
  deadlineMs: number | undefined;
  nowMs: number;
  isNewConnection?: boolean;
}>;

/** How well the member could serve a request: a little late, very late, or not before its outage ends. */
export type Outlook = "degraded" | "late" | "none";

/**
 * "returned" also accepts the request: it has been retried here for so long that its client must have no other
 * endpoint.
 */
export type Verdict = "accepted" | "returned" | "refused" | "refused-again";

/** The consecutive attempts of one request: when the first and the latest arrived, and how many there were. */
type AttemptSeries = { readonly firstMs: number; lastMs: number; count: number };

/**
 * Bounds how often a faulty member refuses a request of etcd's Go client to make it fail over. That client repeats a
 * refused request, but does not say whether it has another endpoint. Its attempts are recognized by their content,
 * because a proxy may give each one a new connection. If two requests are mistaken for one, they are only accepted
 * sooner, and etcd would accept them at once.
 */
export class RejectedRequests {
  /** Keyed by checksum and deadline, and also by checksum alone. Ordered from least to most recently used. */
  readonly #series = new Map<string, AttemptSeries>();

  decide({ checksum, deadlineMs, nowMs, isNewConnection }: Attempt, outlook: Outlook): Verdict {
    const canComplete = outlook !== "none";
    // Rejections must leave time to serve the request: any time if it has to wait anyway, and otherwise most of it.
    if (deadlineMs !== undefined && deadlineMs - nowMs < (canComplete ? 5 : 1) * returnMs) return "accepted";
    // Without a deadline, only the gap distinguishes a retry from polling. That matters only if the poll would fail
    // here.
    const gapMs = deadlineMs === undefined && !canComplete ? retryGapMs : Number.POSITIVE_INFINITY;
    const request = this.#recordAttempt(`${checksum} ${Math.floor((deadlineMs ?? 0) / deadlineStepMs)}`, nowMs, gapMs);
    if (request === undefined) return "accepted";
    const hasReturned = (series: AttemptSeries | undefined): boolean =>
      series === undefined || nowMs - series.firstMs >= (outlook === "degraded" ? degradedReturnMs : returnMs);
    if (hasReturned(request)) return "returned";
    // A proxy may give each attempt a new deadline. On one connection that looks like a poll, which must not fail here.
    if (canComplete || isNewConnection === true) {
      const sameContent = this.#recordAttempt(`${checksum}`, nowMs, retryGapMs);
      if (hasReturned(sameContent)) return "returned";
      if (deadlineMs !== undefined && (sameContent?.count ?? 0) % rejectionsInRow === 0) return "accepted";
    }
    return request.count === 1 ? "refused" : "refused-again";
  }

  /** Counts an attempt. A pause of more than `gapMs` begins a new series. @returns undefined if there is no space. */
  #recordAttempt(key: string, nowMs: number, gapMs: number): AttemptSeries | undefined {
    const known = this.#series.get(key);
    this.#series.delete(key);
    if (this.#series.size >= requestsMax && !this.#forgetOldest(nowMs)) return undefined;
    const series =
      known !== undefined && nowMs - known.lastMs <= gapMs ? known : { firstMs: nowMs, lastMs: 0, count: 0 };
    series.lastMs = nowMs;
    series.count++;
    this.#series.set(key, series);
    return series;
  }

  #forgetOldest(nowMs: number): boolean {
    const [oldest] = this.#series;
    return oldest !== undefined && nowMs - oldest[1].lastMs > memoryMs && this.#series.delete(oldest[0]);
  }
}
