import { thresholds } from "../../../core/contract/thresholds.js";

const { returnMs, degradedReturnMs, deadlineStepMs, retryGapMs, memoryMs, refusalsInRow } = thresholds.client;
/** With more refused requests to remember, further ones are accepted. */
const requestsMax = 16_384;

/** One attempt of a Go client's request. `content` is a checksum of its method and message. */
export type Attempt = Readonly<{
  content: number;
  deadlineMs: number | undefined;
  nowMs: number;
  isNewConnection?: boolean;
}>;

/** How well the member could serve it: a little late, very late, or not before its outage ends. */
export type Prospect = "degraded" | "late" | "none";

/** "returned" is accepted because it has come back for so long that its client has no other endpoint. */
export type Verdict = "accepted" | "returned" | "refused" | "refused-again";

type Series = { readonly firstMs: number; lastMs: number; count: number };

/**
 * Bounds how often a request of the Go client is refused. That client repeats a refused request, but does not say whether
 * it has another endpoint. Its attempts are recognized by their content, because a proxy may give each one a new
 * connection. Two requests that are taken for one are accepted sooner, which is what etcd would do at once.
 */
export class RefusedRequests {
  /** By content and deadline, and by content alone. The series that was used last comes last. */
  readonly #series = new Map<string, Series>();

  judge({ content, deadlineMs, nowMs, isNewConnection }: Attempt, prospect: Prospect): Verdict {
    const canComplete = prospect !== "none";
    // The refusals must leave time for the request: any time if it has to wait anyway, and else most of it.
    if (deadlineMs !== undefined && deadlineMs - nowMs < (canComplete ? 5 : 1) * returnMs) return "accepted";
    // Without a deadline, only the pause tells a retry from a poll. That matters only if the poll would fail here.
    const gapMs = deadlineMs === undefined && !canComplete ? retryGapMs : Number.POSITIVE_INFINITY;
    const request = this.#continue(`${content} ${Math.floor((deadlineMs ?? 0) / deadlineStepMs)}`, nowMs, gapMs);
    if (request === undefined) return "accepted";
    const hasReturned = (series: Series | undefined): boolean =>
      series === undefined || nowMs - series.firstMs >= (prospect === "degraded" ? degradedReturnMs : returnMs);
    if (hasReturned(request)) return "returned";
    // A proxy may give each attempt a new deadline. On one connection that looks like a poll, which must not fail here.
    if (canComplete || isNewConnection === true) {
      const alike = this.#continue(`${content}`, nowMs, retryGapMs);
      if (hasReturned(alike)) return "returned";
      if (deadlineMs !== undefined && (alike?.count ?? 0) % refusalsInRow === 0) return "accepted";
    }
    return request.count === 1 ? "refused" : "refused-again";
  }

  /** Counts an attempt. A pause of more than `gapMs` begins a new series. @returns undefined if there is no space. */
  #continue(key: string, nowMs: number, gapMs: number): Series | undefined {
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
