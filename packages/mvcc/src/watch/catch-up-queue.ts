import type { Revision } from "@quorate/common";
import type { WatcherState } from "./watcher-state.js";

/**
 * The round-robin queue of watchers that are catching up from the history. They are also indexed by sink, which is
 * their consumer, and by next revision. A queued watcher's `next` may change only through `move`.
 * `Handle` is the caller's own value for identifying a watcher.
 */
export class CatchUpQueue<Handle> {
  readonly all = new Set<WatcherState<Handle>>();
  readonly #byPosition = new Map<Revision, Set<WatcherState<Handle>>>();

  get size(): number {
    return this.all.size;
  }

  add(watcher: WatcherState<Handle>): void {
    this.all.add(watcher);
    watcher.sinkState.behind.add(watcher);
    this.#addPosition(watcher);
  }

  delete(watcher: WatcherState<Handle>): void {
    this.all.delete(watcher);
    watcher.sinkState.behind.delete(watcher);
    this.#deletePosition(watcher);
  }

  /** Changes a watcher's next revision without moving it in the queue. */
  move(watcher: WatcherState<Handle>, next: Revision): void {
    this.#deletePosition(watcher);
    watcher.next = next;
    this.#addPosition(watcher);
  }

  /** The watchers whose next revision is `position`. */
  at(position: Revision): Iterable<WatcherState<Handle>> {
    return this.#byPosition.get(position) ?? [];
  }

  /** `first`, and the watchers that are most likely to share a read with it. */
  readGroup(first: WatcherState<Handle>, sizeMax: number): Set<WatcherState<Handle>> {
    const readGroup = new Set([first]);
    for (const candidates of [this.at(first.next), first.sinkState.behind, this.all]) {
      for (const watcher of candidates) {
        if (readGroup.size >= sizeMax) return readGroup;
        readGroup.add(watcher);
      }
    }
    return readGroup;
  }

  #addPosition(watcher: WatcherState<Handle>): void {
    const group = this.#byPosition.get(watcher.next);
    if (group === undefined) this.#byPosition.set(watcher.next, new Set([watcher]));
    else group.add(watcher);
  }

  #deletePosition(watcher: WatcherState<Handle>): void {
    const group = this.#byPosition.get(watcher.next);
    group?.delete(watcher);
    if (group?.size === 0) this.#byPosition.delete(watcher.next);
  }
}
