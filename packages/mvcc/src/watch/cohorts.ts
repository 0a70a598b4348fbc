import type { Revision } from "@quorate/common";
import type { WatcherState } from "./watcher-state.js";

/**
 * Watchers with the same range, options and next revision get the same events, and form a cohort. Only one of them, its
 * representative, is matched against the changes, so that the work grows with the sum of changes and watchers instead
 * of their product. `Handle` is the caller's own value for identifying a watcher.
 */
export class Cohorts<Handle> {
  readonly #firstRevision: Revision;
  readonly #representatives = new Map<readonly WatcherState<Handle>[], WatcherState<Handle>[]>();
  /** Each begins with its representative. */
  readonly #cohorts: WatcherState<Handle>[][] = [];

  /**
   * @param firstRevision the revision of the first change. All watchers at or before it count as having the same
   * position.
   */
  constructor(firstRevision: Revision) {
    this.#firstRevision = firstRevision;
  }

  /** @param members the watchers of one range; the same array each time. */
  representativesOf(members: readonly WatcherState<Handle>[]): readonly WatcherState<Handle>[] {
    if (members.length === 1) return members;
    let representatives = this.#representatives.get(members);
    if (representatives !== undefined) return representatives;
    representatives = [];
    // The options and the position are packed into one number. `previous` is etcd's prev_kv option.
    const byKind = Map.groupBy(members, ({ next, noPut, noDelete, previous }) => {
      const options = Number(noPut) + 2 * Number(noDelete) + 4 * Number(previous);
      return 8 * Math.max(next - this.#firstRevision, 0) + options;
    });
    for (const cohort of byKind.values()) {
      this.#cohorts.push(cohort);
      representatives.push(cohort[0] as WatcherState<Handle>);
    }
    this.#representatives.set(members, representatives);
    return representatives;
  }

  /** Copies each representative's events to the rest of its cohort, and adds the watchers with events to `touched`. */
  share(touched: WatcherState<Handle>[]): void {
    for (const cohort of this.#cohorts) {
      const { list, failure } = cohort[0] as WatcherState<Handle>;
      for (const watcher of cohort.slice(1)) {
        watcher.list = list;
        watcher.failure ??= failure;
        if (list !== undefined) touched.push(watcher);
      }
    }
  }
}
