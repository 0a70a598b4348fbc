import type { HistoryReader } from "../mvcc.js";
import type { HistoryRetention, Watcher, WatchSource } from "./watch-types.js";
import { isLagging, type WatcherState } from "./watcher-state.js";

/** The watchers that go on reading the history as it was before a compaction. */
export class Retention<Handle> implements HistoryRetention<Handle> {
  readonly #source: WatchSource;
  readonly #history: HistoryReader;
  readonly #watchers: Set<WatcherState<Handle>>;

  constructor(source: WatchSource, history: HistoryReader, watchers: readonly WatcherState<Handle>[]) {
    this.#source = source;
    this.#history = history;
    this.#watchers = new Set(watchers);
    for (const watcher of watchers) watcher.retained = history;
  }

  review(keeps: (watcher: Watcher<Handle>) => boolean): boolean {
    const compacted = this.#history.isOpen ? (this.#source.compactedRevision ?? 0) : 0;
    for (const watcher of this.#watchers) {
      if (isLagging(watcher) && watcher.next <= compacted && keeps(watcher)) continue;
      watcher.retained = undefined;
      this.#watchers.delete(watcher);
    }
    if (this.#watchers.size === 0) this.#history.close();
    return this.#watchers.size > 0;
  }
}
