import type { HistorySearch } from "../mvcc.js";
import type { WatchSource } from "./watch-types.js";
import { isSameRange, rangeOf } from "./watcher-index.js";
import type { WatcherState } from "./watcher-state.js";

/** The maximum number of searches in progress. A further search must finish in its first step, or its watcher scans. */
const inProgressMax = 128;
/** Searches that are abandoned add at most about this share to the cost of scanning. */
const wastedShare = 1 / 16;
/** Starting a search costs about this share of a scan step. */
const startShare = 1 / 32;
/** The minimum number of scan steps between an abandoned search and the watcher's next one. */
const scansMin = 8;

/**
 * A lagging watcher can catch up by a scan of the history, which all watchers share, or by an index search for its own
 * range, which is cheaper for a few keys. This class chooses between them, and holds the searches in progress.
 * `Handle` is the caller's own value for identifying a watcher.
 */
export class Searches<Handle> {
  readonly #rowsMax: number;
  readonly #inProgress = new Map<WatcherState<Handle>, HistorySearch>();

  /** @param rowsMax the rows in one scan step. */
  constructor(rowsMax: number) {
    this.#rowsMax = rowsMax;
  }

  has(watcher: WatcherState<Handle>): boolean {
    return this.#inProgress.has(watcher);
  }

  end(watcher: WatcherState<Handle>): void {
    this.#inProgress.delete(watcher);
  }

  clear(): void {
    this.#inProgress.clear();
  }

  /**
   * Does one step of the search for `first`.
   * @param readGroup the watchers that could share a scan with it.
   * @returns the search when it can be read.
   */
  step(
    source: WatchSource,
    first: WatcherState<Handle>,
    readGroup: readonly WatcherState<Handle>[],
  ): HistorySearch | "searching" | "scan" {
    const search = this.#inProgress.get(first) ?? this.#start(source, first, readGroup);
    if (search === undefined) return "scan";
    const state = search.step();
    this.#inProgress.delete(first);
    if (state !== "abandoned" && this.#inProgress.size < inProgressMax) this.#inProgress.set(first, search);
    if (state === "found") return search;
    if (this.#inProgress.has(first)) return "searching";
    // The search is abandoned. The more work it has wasted, the longer these watchers scan before they try another.
    const scans = Math.floor(search.work / wastedShare / this.#rowsMax);
    for (const watcher of readGroup) {
      if (isSameRange(watcher.watchedRange, first.watchedRange)) watcher.scansBeforeSearch = Math.max(scans, scansMin);
      // Watchers with the same consumer (sink) back off too.
      else if (watcher.sinkState === first.sinkState)
        watcher.scansBeforeSearch = Math.max(scans, watcher.scansBeforeSearch);
    }
    return "scan";
  }

  #start(
    source: WatchSource,
    first: WatcherState<Handle>,
    readGroup: readonly WatcherState<Handle>[],
  ): HistorySearch | undefined {
    if (first.scansBeforeSearch > 0 || first.next === source.compactedRevision) return undefined;
    const rowsMax = this.#rowsMax;
    const ranges = new Set<string>();
    for (const { watchedRange } of readGroup)
      ranges.add(watchedRange.kind === "key" ? watchedRange.key : watchedRange.start);
    // Each change that a search finds is read again, so a search may cost only half of its range's share of a scan.
    const share = Math.min(wastedShare, 1 / (2 * ranges.size));
    return source.searchHistory?.(rangeOf(first.watchedRange), first.next, {
      stepRows: Math.ceil(rowsMax / 4),
      changesMax: rowsMax * 4,
      workMax: (rows) => (rows <= rowsMax ? 0 : rows * share - rowsMax * startShare),
    });
  }
}
