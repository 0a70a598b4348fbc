import type { SpanContext } from "@opentelemetry/api";

/** The most entries that are remembered. Beyond this, the oldest tenth is forgotten. */
const entriesMax = 10_000;

/** The revisions that one sampled entry has made. */
export type TracedChange = {
  readonly first: number;
  readonly last: number;
  /** The span of the entry's apply, and when that ended on the wall clock. */
  readonly apply: SpanContext;
  readonly appliedMs: number;
  /** The spans that were added to its trace since then. */
  lateSpans: number;
};

/** Finds the trace of the request that made a recent revision. */
export class TracedRevisions {
  /** In the order of their revisions. */
  readonly #changes: TracedChange[] = [];
  #newest = 0;

  add(change: TracedChange): void {
    if (this.#changes.push(change) > entriesMax) this.#changes.splice(0, entriesMax / 10);
    this.#newest = change.last;
  }

  find(revision: number): TracedChange | undefined {
    const change = this.#changes[this.#positionOf(revision)];
    return change !== undefined && change.first <= revision ? change : undefined;
  }

  /** False if neither this revision nor a later one has a trace. This is all that unsampled changes cost. */
  hasAnyFrom(revision: number): boolean {
    return revision <= this.#newest;
  }

  between(first: number, last: number): TracedChange[] {
    const changes = this.#changes.slice(this.#positionOf(first), this.#positionOf(last) + 1);
    return changes.filter((change) => change.first <= last);
  }

  /** The position of the first change that ends at or after this revision. */
  #positionOf(revision: number): number {
    let [low, high] = [0, this.#changes.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#changes[middle] as TracedChange).last < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
