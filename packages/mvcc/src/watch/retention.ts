import type { Revision } from "@quorate/common";
import type { HistoryReader } from "../mvcc.js";
import type { HistoryRetention, Watcher } from "./watch-types.js";
import { isLagging, type WatcherState } from "./watcher-state.js";

/**
 * Lets lagging watchers survive one compaction, by pinning the history as it was before. A watcher that has caught up
 * past this compaction moves to the retention of the next one, so that it delays no compaction longer than necessary.
 * `Handle` is the caller's own value for identifying a watcher.
 */
export class Retention<Handle> implements HistoryRetention<Handle> {
  readonly #revision: Revision;
  readonly #history: HistoryReader;
  readonly #watchers = new Set<WatcherState<Handle>>();
  #previous: Retention<Handle> | undefined;
  #next: Retention<Handle> | undefined;

  /** @param revision the revision of the compaction. */
  constructor(revision: Revision, history: HistoryReader, previous: Retention<Handle> | undefined) {
    this.#revision = revision;
    this.#history = history;
    this.#previous = previous;
    if (previous !== undefined) previous.#next = this;
  }

  get isOpen(): boolean {
    return this.#history.isOpen;
  }

  add(watcher: WatcherState<Handle>): void {
    watcher.retained = this.#history;
    this.#watchers.add(watcher);
  }

  /**
   * Releases the watchers that no longer lag behind this compaction, or that `keeps` rejects given the number of
   * revisions by which they do. Closes the history once no watcher and no earlier retention needs it. Returns true
   * while the history is still open.
   */
  review(keeps: (watcher: Watcher<Handle>, behind: number) => boolean): boolean {
    const { isOpen } = this;
    for (const watcher of this.#watchers) {
      const isReading = isOpen && isLagging(watcher);
      const behind = this.#revision - watcher.next;
      if (isReading && behind >= 0 && keeps(watcher, behind)) continue;
      watcher.retained = undefined;
      this.#watchers.delete(watcher);
      if (isReading && behind < 0) this.#next?.add(watcher);
    }
    if (this.#previous?.isOpen === false) this.#previous = undefined;
    if (this.#watchers.size === 0 && this.#previous === undefined) this.#history.close();
    return this.isOpen;
  }
}
