import type { HistorySearch } from "../mvcc.js";
import type { WatchSource } from "./watch-types.js";
import { isSameInterest, rangeOf } from "./watcher-index.js";
import type { WatcherState } from "./watcher-state.js";

/** The maximum number of searches in progress. A further search must finish in its first step, or its watcher scans. */
const keptMax = 128;
/** Searches that are abandoned add at most about this share to the cost of scanning. */
const wastedShare = 1 / 16;
/** Starting a search costs about this share of a scan step. */
const startShare = 1 / 32;
/** The minimum number of scan steps between an abandoned search and the watcher's next one. */
const scansMin = 8;

/**
 * A lagging watcher can catch up by a scan of the history, which all watchers share, or by an index search for its own
 * range, which is cheaper for a few keys. This class chooses between them, and holds the searches in progress.
 */
export class Searches<Handle> {
  readonly #rowsMax: number;
  readonly #kept = new Map<WatcherState<Handle>, HistorySearch>();

  /** @param rowsMax the rows in one scan step. */
  constructor(rowsMax: number) {
    this.#rowsMax = rowsMax;
  }

  has(watcher: WatcherState<Handle>): boolean {
    return this.#kept.has(watcher);
  }

  end(watcher: WatcherState<Handle>): void {
    this.#kept.delete(watcher);
  }

  clear(): void {
    this.#kept.clear();
  }

  /**
   * Does one step of the search for `first`.
   * @param round the watchers that could share a scan with it.
   * @returns the search when it can be read.
   */
  step(
    source: WatchSource,
    first: WatcherState<Handle>,
    round: readonly WatcherState<Handle>[],
  ): HistorySearch | "searching" | "scan" {
    const search = this.#kept.get(first) ?? this.#start(source, first, round);
    if (search === undefined) return "scan";
    const state = search.step();
    this.#kept.delete(first);
    if (state !== "abandoned" && this.#kept.size < keptMax) this.#kept.set(first, search);
    if (state === "found") return search;
    if (this.#kept.has(first)) return "searching";
    const scans = Math.floor(search.work / wastedShare / this.#rowsMax);
    for (const watcher of round) {
      if (isSameInterest(watcher.interest, first.interest)) watcher.scansDue = Math.max(scans, scansMin);
      else if (watcher.outlet === first.outlet) watcher.scansDue = Math.max(scans, watcher.scansDue);
    }
    return "scan";
  }

  #start(
    source: WatchSource,
    first: WatcherState<Handle>,
    round: readonly WatcherState<Handle>[],
  ): HistorySearch | undefined {
    if (first.scansDue > 0 || first.next === source.compactedRevision) return undefined;
    const rowsMax = this.#rowsMax;
    const ranges = new Set<string>();
    for (const { interest } of round) ranges.add(interest.kind === "key" ? interest.key : interest.start);
    // Each change that a search finds is read again, so a search may cost only half of its range's share of a scan.
    const share = Math.min(wastedShare, 1 / (2 * ranges.size));
    return source.searchHistory?.(rangeOf(first.interest), first.next, {
      stepRows: Math.ceil(rowsMax / 4),
      changesMax: rowsMax * 4,
      workMax: (rows) => (rows <= rowsMax ? 0 : rows * share - rowsMax * startShare),
    });
  }
}
