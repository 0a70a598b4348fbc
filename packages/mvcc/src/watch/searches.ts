import type { HistorySearch } from "../mvcc.js";
import type { WatchSource } from "./watch-types.js";
import { isSameInterest, rangeOf } from "./watcher-index.js";
import type { WatcherState } from "./watcher-state.js";

/** Searches that are kept between steps. Further ones must end in their first step, or their watchers scan. */
const keptMax = 128;
/** Searches that are abandoned add at most about this share to the cost of scanning. */
const wastedShare = 1 / 16;
/** Starting a search costs about this share of a scan step. */
const startShare = 1 / 32;
/** Scan steps of a watcher before it searches again, at least. */
const scansMin = 8;

/** Chooses between a search of the indexes for one range and a scan that all ranges share, and keeps the searches in progress. */
export class Searches<Handle> {
  readonly #rowsMax: number;
  readonly #kept = new Map<WatcherState<Handle>, HistorySearch>();

  /** @param rowsMax of one scan step. */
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
    // A change that is found is read a second time, so a search may take half of its range's share of a scan.
    const share = Math.min(wastedShare, 1 / (2 * ranges.size));
    return source.searchHistory?.(rangeOf(first.interest), first.next, {
      stepRows: Math.ceil(rowsMax / 4),
      changesMax: rowsMax * 4,
      workMax: (rows) => (rows <= rowsMax ? 0 : rows * share - rowsMax * startShare),
    });
  }
}
