import { assert, type Revision } from "@quorate/common";
import { isCorruptionError } from "../backend/failures.js";
import type { Change, Committed, HistoryBatch, HistorySearch, LargeCommit, RevisionReader } from "../mvcc.js";
import type { KeyRange } from "../record/key-range.js";
import { CatchUpQueue } from "./catch-up-queue.js";
import type { EventList } from "./event-list.js";
import { batchRevisions, newBatchingPass } from "./batching.js";
import { MeasuredBatch, RevisionMeasurement } from "./large-revisions.js";
import { Retention } from "./retention.js";
import { Searches } from "./searches.js";
import type {
  HistoryRetention,
  Watcher,
  WatchProgress,
  WatchRequest,
  WatchSink,
  WatchSource,
  WatchStats,
} from "./watch-types.js";
import { isSameRange, rangeOf, WatcherIndex } from "./watcher-index.js";
import { nextRevision, isLagging, type EventExtent, type SinkState, WatcherState } from "./watcher-state.js";

/** Limits for watchers that catch up from the history. */
export type WatchHubOptions = Readonly<{
  /** Distinct revisions in one history read, so in one batch. Default 1000. */
  revisionsMax: number;
  /** Bytes of one history read. A single larger revision is read whole, up to `revisionBytesMax`. Default 1 MiB. */
  bytesMax: number;
  /** A revision with more bytes of changes or events goes to the sinks' `deliverLarge`. Default: none does. */
  revisionBytesMax?: number;
  /** Changes after which a history read begins no further revision. It sets the length of a step. Default 1000. */
  rowsMax?: number;
  /** Watchers that share one history read. Default 512. */
  watchersMax: number;
}>;

/** The same counts as in etcd, plus a limit in bytes. */
export const defaultWatchHubOptions: WatchHubOptions = { revisionsMax: 1000, bytesMax: 1 << 20, watchersMax: 512 };

/**
 * Delivers the changes of a store to its watchers. Each watcher receives every matching change from its start revision
 * on: in order, exactly once, and in whole revisions. Events go to the watcher's sink, which is its consumer and
 * usually one stream with many watchers.
 *
 * A slow or late watcher must not delay commits or hold memory. As in etcd, synced watchers therefore receive a
 * revision right after its commit (`publish`), while the others catch up from the history in bounded steps outside of
 * the commit path (`advance`). Many of them share one read; a watcher of few keys searches the indexes instead if that
 * is cheaper. For a full sink the hub buffers no events, but only keeps each watcher's next revision.
 *
 * The hub is synchronous and has no timers. Its owner calls `publish` after each commit. It calls `advance` while that
 * returns "more", about every 100 ms, and when a full sink has drained. An owner that schedules its consumers itself
 * uses `WatchSink.fellBehind` and `advanceSink` instead of `advance`.
 *
 * `Handle` is the caller's own value for identifying a watcher. The hub only passes it on.
 */
export class WatchHub<Handle> {
  #source: WatchSource;
  readonly #options: Required<WatchHubOptions>;
  /** The last published revision. Synced watchers have received all events up to it. */
  #published: Revision;
  readonly #synced = new WatcherIndex<WatcherState<Handle>>();
  /** The watchers that are catching up, in round-robin order. */
  readonly #behind = new CatchUpQueue<Handle>();
  readonly #searches: Searches<Handle>;
  /**
   * The watchers whose next revision is too large for memory, by revision, and the pass that measures the size of their
   * events before delivery.
   */
  readonly #byLargeRevision = new Map<Revision, Set<WatcherState<Handle>>>();
  #measurement: RevisionMeasurement<Handle> | undefined;
  /** While the parts of a large transaction are announced, the synced watchers that it may affect. */
  #affected: Set<WatcherState<Handle>> | undefined;
  readonly #sinkStates = new Map<WatchSink<Handle>, SinkState<Handle>>();
  readonly #blockedSinks = new Set<SinkState<Handle>>();
  readonly #sinksToFlush: SinkState<Handle>[] = [];
  #lastRetention: Retention<Handle> | undefined;
  /** True while the hub may be calling sinks, which can call back into it. */
  #isBusy = false;
  #watchers = 0;
  /** The numbers of watchers that wait for a full sink, wait for a large revision, and were compacted. */
  #blocked = 0;
  #largeWaiters = 0;
  #compacted = 0;
  #pendingEvents = 0;
  #eventsTotal = 0;
  #previousValuesTotal = 0;
  #encodedTotal = 0;
  readonly #countEncoding = (): void => {
    this.#encodedTotal += 1;
  };

  /** @param source the store. From now on the caller must `publish` each of its commits. */
  constructor(source: WatchSource, options: Partial<WatchHubOptions> = {}) {
    this.#source = source;
    this.#published = source.revision;
    this.#options = {
      revisionBytesMax: Number.POSITIVE_INFINITY,
      rowsMax: 1000,
      ...defaultWatchHubOptions,
      ...options,
    };
    this.#searches = new Searches(this.#options.rowsMax);
  }

  /** Adds a watcher. Nothing is delivered before this returns, so the caller can confirm the creation first. */
  add(request: WatchRequest<Handle>): Watcher<Handle> {
    const { revision } = this.#source;
    const watcher = new WatcherState(request, this.#sinkStateOf(request.sink), revision);
    this.#watchers += 1;
    watcher.sinkState.watchers += 1;
    this.#attach(watcher, revision);
    if (watcher.status === "behind") watcher.sink.fellBehind?.();
    return watcher;
  }

  /** Removes a watcher, which receives nothing further. Calling it again has no effect. */
  remove(watcher: Watcher<Handle>): void {
    const state = watcher as WatcherState<Handle>;
    if (state.status === "removed") return;
    this.#detach(state);
    this.#setPending(state, 0);
    state.status = "removed";
    this.#watchers -= 1;
    state.sinkState.watchers -= 1;
    if (state.sinkState.watchers === 0) this.#sinkStates.delete(state.sink);
    if (!this.#isBusy && this.#byLargeRevision.size === 0) this.#endMeasurement();
  }

  /** A copy of the watcher's range, so that the caller need not keep one. */
  rangeOf(watcher: Watcher<Handle>): KeyRange {
    return rangeOf((watcher as WatcherState<Handle>).watchedRange);
  }

  /**
   * True if the watcher has received all events up to the current revision, and its start revision is not in the
   * future.
   */
  isSynced(watcher: Watcher<Handle>): boolean {
    const state = watcher as WatcherState<Handle>;
    if (state.status !== "synced" || this.#published < this.#source.revision) return false;
    return !state.isStartGiven || state.startRevision <= this.#source.revision;
  }

  /** True if the watcher may still be owed events up to the current revision. */
  isCatchingUp(watcher: Watcher<Handle>): boolean {
    const state = watcher as WatcherState<Handle>;
    return isLagging(state) || (state.status === "synced" && this.#published < this.#source.revision);
  }

  /**
   * Call it just before the store is compacted to `revision`. The watchers that would miss events or previous
   * values, and that `keeps` accepts, continue as if there had been no compaction. Watchers added later do not.
   * @param keeps is given a watcher and the number of revisions by which it lags behind `revision`.
   * @returns undefined when there are no such watchers. Otherwise the caller calls its `review` until that returns
   * false. Only for the server; it can change in any release.
   */
  retain(
    revision: Revision,
    keeps: (watcher: Watcher<Handle>, behind: number) => boolean,
  ): HistoryRetention<Handle> | undefined {
    const blocked = Array.from(this.#blockedSinks, (sinkState) => sinkState.blocked);
    const oldest = this.#source.compactedRevision ?? 0;
    // The store will reject this compaction.
    if (revision <= oldest || revision > this.#source.revision) return undefined;
    const watchers = [this.#behind.all, ...blocked, ...this.#byLargeRevision.values()]
      .flatMap((group) => [...group])
      .filter(({ next, retained }) => retained === undefined && next >= oldest && next <= revision)
      .filter((watcher) => keeps(watcher, revision - watcher.next));
    const previous = this.#lastRetention?.isOpen === true ? this.#lastRetention : undefined;
    const history = watchers.length === 0 && previous === undefined ? undefined : this.#source.openHistory?.();
    this.#lastRetention = history && new Retention(revision, history, previous);
    for (const watcher of watchers) this.#lastRetention?.add(watcher);
    return this.#lastRetention;
  }

  #sourceOf({ retained }: WatcherState<Handle>): WatchSource {
    return retained?.isOpen === true ? retained : this.#source;
  }

  /** Previous values delivered, each counted for every watcher that got it. Those of large revisions are left out. */
  get previousValuesTotal(): number {
    return this.#previousValuesTotal;
  }

  stats(): WatchStats {
    return {
      watchers: this.#watchers,
      slowWatchers: this.#behind.size + this.#blocked + this.#largeWaiters,
      compactedWatchers: this.#compacted,
      pendingEvents: this.#pendingEvents,
      eventsTotal: this.#eventsTotal,
      encodedTotal: this.#encodedTotal,
    };
  }

  /**
   * The number of revisions that the slowest watcher is behind. It visits all lagging watchers, so use it only for
   * metrics.
   */
  lag(): number {
    let oldest = this.#published + 1;
    for (const { next } of this.#behind.all) oldest = Math.min(oldest, next);
    for (const { blocked } of this.#blockedSinks) for (const { next } of blocked) oldest = Math.min(oldest, next);
    for (const revision of this.#byLargeRevision.keys()) oldest = Math.min(oldest, revision);
    return this.#published + 1 - oldest;
  }

  /**
   * Announces a part of a large transaction before its commit. The caller must announce either all parts or none.
   * Watchers that no part affects stay synced, instead of reading the revision from the history.
   */
  announce(changes: readonly Change[]): void {
    this.#affected ??= new Set();
    if (this.#synced.size === 0) return;
    for (const watcher of this.#syncedWatchersOf(changes)) this.#affected.add(watcher);
  }

  /** Delivers a transaction's changes to the synced watchers. Call it right after each commit, in order. */
  publish(committed: Committed | LargeCommit): void {
    const affected = this.#affected;
    this.#affected = undefined;
    if (!("changes" in committed)) return this.#readFromHistory(affected ?? this.#synced.members());
    const { changes } = committed;
    if (changes.length === 0) return;
    this.#enter();
    for (let from = 0; from < changes.length;) {
      const { revision } = changes[from] as Change;
      let to = from + 1;
      while (to < changes.length && changes[to]?.revision === revision) to += 1;
      assert(revision === this.#published + 1, "every revision is published once, in order");
      this.#published = revision;
      if (this.#synced.size > 0)
        this.#publishRevision(to - from === changes.length ? changes : changes.slice(from, to));
      from = to;
    }
    this.#exit();
  }

  /**
   * Call it after a snapshot from the leader has replaced the store. Watchers read the revisions since the last
   * published one from the new history. A watcher that needs revisions which it lacks is notified that they are
   * compacted.
   */
  restore(source: WatchSource): void {
    this.#source = source;
    // Row IDs are valid only within one database file.
    this.#endMeasurement();
    this.#searches.clear();
    for (const watcher of this.#behind.all) watcher.measured = undefined;
    for (const { blocked } of this.#blockedSinks) for (const watcher of blocked) watcher.measured = undefined;
    this.#affected = undefined;
    this.#readFromHistory(this.#synced.members());
  }

  /** The store has revisions that were not published, so these synced watchers must read them from the history. */
  #readFromHistory(synced: Iterable<WatcherState<Handle>>): void {
    this.#fallBehind(synced, nextRevision(this.#published));
    this.#published = this.#source.revision;
  }

  #fallBehind(synced: Iterable<WatcherState<Handle>>, from: Revision): void {
    for (const watcher of synced) {
      this.#synced.remove(watcher);
      watcher.next = Math.max(watcher.next, from) as Revision;
      this.#attach(watcher, this.#source.revision);
      if (watcher.status === "behind") watcher.sink.fellBehind?.();
    }
  }

  /**
   * Advances the lagging watchers by at most `slices` history reads.
   * @param bytesMax overrides the size of each read, for a host that is short of memory.
   * @returns "more": call it again soon; "waiting": call it when a full sink has drained; "idle": all watchers are
   * synced.
   */
  advance(slices = 1, bytesMax: number = this.#options.bytesMax): WatchProgress {
    if (this.#isBusy) return "more";
    this.#enter();
    for (const sinkState of this.#blockedSinks) this.#unblock(sinkState);
    for (let i = 0; i < slices && this.#behind.size + this.#byLargeRevision.size > 0; i++) {
      this.#advanceFirst(this.#behind.all, bytesMax);
      if (this.#byLargeRevision.size > 0) this.#advanceMeasurement(bytesMax);
    }
    if (this.#byLargeRevision.size === 0) this.#endMeasurement();
    this.#exit();
    return this.progress;
  }

  /**
   * Does one catch-up step for the watchers of one sink, in round-robin order: at most one history read of `rowsMax`
   * changes or one search step, and one step through a large revision. The number of other sinks' watchers does not
   * delay it. Watchers of other sinks that need the same read receive its events too, so a sink may receive events, or
   * become idle, in another sink's step.
   *
   * Start calling it when `WatchSink.fellBehind` is called. It may be mixed with `advance`.
   * @param bytesMax as in `advance`.
   * @returns for this sink, "more": call it again; "waiting": call it when the sink has drained; "idle": wait for
   * `fellBehind`.
   */
  advanceSink(sink: WatchSink<Handle>, bytesMax: number = this.#options.bytesMax): WatchProgress {
    const sinkState = this.#sinkStates.get(sink);
    if (sinkState === undefined) return "idle";
    if (this.#isBusy) return "more";
    this.#enter();
    this.#unblock(sinkState);
    this.#advanceFirst(sinkState.behind, bytesMax);
    if (sinkState.largeWaiters > 0) this.#advanceMeasurement(bytesMax);
    if (this.#byLargeRevision.size === 0) this.#endMeasurement();
    this.#exit();
    return this.progressOf(sink);
  }

  /** What `advanceSink` has left to do. */
  progressOf(sink: WatchSink<Handle>): WatchProgress {
    const sinkState = this.#sinkStates.get(sink);
    if (sinkState === undefined) return "idle";
    if (sinkState.behind.size + sinkState.largeWaiters > 0) return "more";
    return sinkState.blocked.size > 0 ? "waiting" : "idle";
  }

  /** What `advance` has left to do. A `publish` of a large revision leaves "more". */
  get progress(): WatchProgress {
    if (this.#behind.size + this.#byLargeRevision.size > 0) return "more";
    return this.#blocked > 0 ? "waiting" : "idle";
  }

  #publishRevision(changes: readonly Change[]): void {
    const { revision } = changes[0] as Change;
    const batching = newBatchingPass(this.#synced, revision, this.#countEncoding);
    if (batchRevisions(batching, changes, this.#options) !== undefined) {
      return this.#fallBehind(this.#syncedWatchersOf(changes), revision);
    }
    for (const watcher of batching.touched) {
      const list = watcher.list as EventList;
      watcher.list = undefined;
      if (watcher.status !== "synced") continue; // A sink removed it meanwhile.
      if (watcher.failure !== undefined) this.#fail([watcher], watcher.failure);
      else if (this.#deliver(watcher, list)) watcher.next = nextRevision(revision);
      else {
        this.#block(watcher, list.firstRevision, list.count);
        watcher.sink.fellBehind?.();
      }
    }
  }

  #syncedWatchersOf(changes: readonly Change[]): WatcherState<Handle>[] {
    const groups = new Set<readonly WatcherState<Handle>[]>();
    for (const { keyLatin1 } of changes) this.#synced.match(keyLatin1, (members) => groups.add(members));
    return [...groups].flat();
  }

  /** Does one step for the first watcher of a queue. It stays first until it has read the results of its search. */
  #advanceFirst(queue: Iterable<WatcherState<Handle>>, bytesMax: number): void {
    const first = this.#firstReader(queue);
    if (first === undefined) return;
    const readGroup = [...this.#behind.readGroup(first, this.#options.watchersMax)]
      .filter((watcher) => watcher.retained === first.retained)
      .filter((watcher) => watcher === first || (!this.#searches.has(watcher) && this.#needsRead(watcher)))
      .filter((watcher) => watcher.status === "behind");
    if (first.status !== "behind") return; // A sink removed it meanwhile.
    let search: ReturnType<Searches<Handle>["step"]>;
    try {
      search = this.#searches.step(this.#sourceOf(first), first, readGroup);
    } catch (error) {
      return this.#fail([first], error);
    }
    if (search === "scan") this.#scan(first, readGroup, bytesMax);
    else if (search !== "searching") {
      const sameRangeWatchers = readGroup.filter((watcher) => isSameRange(watcher.watchedRange, first.watchedRange));
      this.#read(this.#sourceOf(first), first.next, sameRangeWatchers, bytesMax, search);
    }
  }

  #scan(first: WatcherState<Handle>, readGroup: readonly WatcherState<Handle>[], bytesMax: number): void {
    const { next } = first;
    // Start a little earlier if that includes watchers just behind the first one, so that they share later reads. New
    // ones may keep arriving there, so the first watcher never waits for them twice in a row.
    const reach = first.hasWaited ? 1 : this.#options.revisionsMax;
    const nearby = readGroup.map((watcher) => watcher.next).filter((position) => position > next - reach);
    this.#read(this.#sourceOf(first), Math.min(...nearby) as Revision, readGroup, bytesMax, undefined);
    first.hasWaited = first.next === next;
    // Requeue it behind the watchers that shared the read, so that each of them gets to try a search.
    if (first.status === "behind") this.#continueFrom(first, first.next);
  }

  /** Does one history read, and delivers it to every watcher in `readGroup` whose next revision lies within it. */
  #read(
    source: WatchSource,
    from: Revision,
    readGroup: readonly WatcherState<Handle>[],
    bytesMax: number,
    search: HistorySearch | undefined,
  ): void {
    const { revision } = this.#source;
    const { revisionsMax, revisionBytesMax, rowsMax } = this.#options;
    // Previous values double the events, and what does not fit into the batch would be read again in the next step.
    const readBytesMax = readGroup.some((watcher) => watcher.previous) ? Math.ceil(bytesMax / 2) : bytesMax;
    const limits = { revisionsMax, bytesMax: readBytesMax, revisionBytesMax, rowsMax };
    let read: HistoryBatch;
    try {
      read = search?.read(from, limits) ?? source.history(from, limits);
    } catch (error) {
      // The other watchers may start after the corrupt record, so they do not fail.
      return this.#fail(
        readGroup.filter((watcher) => watcher.next === from),
        error,
      );
    }
    const index = new WatcherIndex<WatcherState<Handle>>();
    const readers = readGroup.filter((watcher) => watcher.next >= from && watcher.next < read.next);
    for (const reader of readers) index.add(reader);
    const batching = newBatchingPass(index, revision, this.#countEncoding);
    const next = batchRevisions(batching, read.changes, { bytesMax, revisionBytesMax }) ?? read.next;
    for (const reader of readers) {
      index.remove(reader);
      const { list } = reader;
      reader.list = undefined;
      if (reader.failure !== undefined) this.#fail([reader], reader.failure);
      if (reader.status !== "behind" || reader.next >= next) continue; // A sink may have removed it meanwhile.
      if (reader.scansBeforeSearch > 0) reader.scansBeforeSearch -= 1;
      if (list !== undefined && !this.#deliver(reader, list)) this.#block(reader, list.firstRevision, list.count);
      else if (search !== undefined && next < search.end && this.#searches.has(reader)) this.#behind.move(reader, next);
      else this.#continueFrom(reader, next);
    }
    if (next === from) this.#awaitMeasurement(from);
  }

  /** Makes all watchers whose next revision is too large for memory wait for one shared measurement of it. */
  #awaitMeasurement(revision: Revision): void {
    const waiting = this.#byLargeRevision.get(revision) ?? new Set();
    for (const watcher of this.#behind.at(revision)) {
      if (watcher.measured !== undefined) continue;
      this.#detach(watcher);
      watcher.status = "large";
      this.#largeWaiters += 1;
      watcher.sinkState.largeWaiters += 1;
      waiting.add(watcher);
      this.#byLargeRevision.set(revision, waiting);
    }
  }

  #advanceMeasurement(bytesMax: number): void {
    try {
      this.#stepMeasurement(bytesMax);
    } catch (error) {
      const [first] = this.#byLargeRevision.values();
      this.#fail(
        [...((this.#measurement === undefined ? first : this.#byLargeRevision.get(this.#measurement.revision)) ?? [])],
        error,
      );
      this.#endMeasurement();
    }
  }

  /** Ends watchers that have met corruption. @throws any other error. */
  #fail(watchers: readonly WatcherState<Handle>[], error: unknown): void {
    if (!isCorruptionError(error)) throw error;
    for (const watcher of watchers) {
      if (watcher.status === "removed") continue;
      if (watcher.sink.failed === undefined) throw error;
      this.#markForFlush(watcher.sinkState);
      this.remove(watcher);
      watcher.sink.failed(watcher, error as Error);
    }
  }

  #stepMeasurement(bytesMax: number): void {
    if (this.#measurement !== undefined && !this.#byLargeRevision.has(this.#measurement.revision))
      this.#endMeasurement();
    if (this.#measurement === undefined) {
      const [revision, watchers] = this.#byLargeRevision.entries().next().value as [
        Revision,
        Set<WatcherState<Handle>>,
      ];
      const source = Array.from(watchers, (watcher) => this.#sourceOf(watcher)).reduce(withLongerHistory);
      if (revision < (source.compactedRevision ?? 0)) {
        // Their next step reports the compaction.
        for (const watcher of watchers) this.#continueFrom(watcher, revision);
        return;
      }
      this.#measurement = new RevisionMeasurement(revision, openRevision(source, revision), watchers);
    }
    const { revision, reader, entries } = this.#measurement;
    if (!this.#measurement.advance(bytesMax)) return;
    for (const { watcher, measured } of entries) {
      if (watcher.status !== "large") continue; // It was removed meanwhile.
      if (measured === undefined) this.#continueFrom(watcher, nextRevision(revision));
      else this.#deliverLarge(watcher, measured, reader.copy());
    }
    this.#endMeasurement();
  }

  #endMeasurement(): void {
    this.#measurement?.reader.close();
    this.#measurement = undefined;
  }

  #deliverLarge(watcher: WatcherState<Handle>, measured: EventExtent, reader: RevisionReader): void {
    const { sink } = watcher;
    assert(sink.deliverLarge !== undefined, "a hub with `revisionBytesMax` has sinks with `deliverLarge`");
    if (!sink.deliverLarge(watcher, new MeasuredBatch(reader, watcher, measured, this.#source.revision))) {
      reader.close();
      watcher.measured = measured;
      return this.#block(watcher, watcher.next, measured.count);
    }
    this.#recordDelivery(watcher, measured.count);
    this.#continueFrom(watcher, nextRevision(watcher.next));
  }

  /**
   * Redelivers a large revision that a full sink rejected. @returns false if a compaction has invalidated the
   * measurement.
   */
  #deliverMeasured(watcher: WatcherState<Handle>, measured: EventExtent): boolean {
    const reader = openRevision(this.#sourceOf(watcher), watcher.next);
    watcher.measured = undefined;
    if (reader.hasPrevious === measured.hasPrevious) this.#deliverLarge(watcher, measured, reader);
    else reader.close();
    return reader.hasPrevious === measured.hasPrevious;
  }

  /** The first watcher of the queue that needs a history read. Those before it are handled on the way. */
  #firstReader(queue: Iterable<WatcherState<Handle>>): WatcherState<Handle> | undefined {
    let looked = 0;
    for (const watcher of queue) {
      if (this.#needsRead(watcher)) return watcher;
      if (++looked === this.#options.watchersMax) break;
    }
    return undefined;
  }

  /**
   * Handles a watcher that needs no history read, because its next revision is compacted or already measured, and
   * returns false for it.
   */
  #needsRead(watcher: WatcherState<Handle>): boolean {
    if (watcher.status !== "behind") return false;
    const { compactedRevision } = this.#sourceOf(watcher);
    if (compactedRevision === undefined || watcher.next >= compactedRevision) {
      return watcher.measured === undefined || !this.#deliverMeasured(watcher, watcher.measured);
    }
    this.#detach(watcher);
    this.#setPending(watcher, 0);
    watcher.status = "compacted";
    this.#compacted += 1;
    this.#markForFlush(watcher.sinkState);
    watcher.sink.compacted(watcher, compactedRevision);
    return false;
  }

  #deliver(watcher: WatcherState<Handle>, list: EventList): boolean {
    if (!watcher.sink.deliver(watcher, list)) return false;
    this.#previousValuesTotal += list.previousValues;
    this.#recordDelivery(watcher, list.count);
    return true;
  }

  #recordDelivery(watcher: WatcherState<Handle>, events: number): void {
    this.#markForFlush(watcher.sinkState);
    this.#eventsTotal += events;
    this.#setPending(watcher, 0);
  }

  #continueFrom(watcher: WatcherState<Handle>, next: Revision): void {
    if (watcher.status === "removed") return; // Its sink removed it during the delivery.
    // It goes to the end of the queue, so that a watcher with a long backlog does not delay the others.
    this.#detach(watcher);
    watcher.next = next;
    this.#attach(watcher, this.#source.revision);
  }

  #block(watcher: WatcherState<Handle>, next: Revision, events: number): void {
    if (watcher.status === "removed") return; // Its sink removed it instead of taking the events.
    this.#detach(watcher);
    this.#setPending(watcher, events);
    watcher.status = "blocked";
    watcher.next = next;
    this.#blocked += 1;
    watcher.sinkState.blocked.add(watcher);
    this.#blockedSinks.add(watcher.sinkState);
  }

  /** Requeues the blocked watchers of a sink that is no longer full. */
  #unblock(sinkState: SinkState<Handle>): void {
    if (sinkState.sink.isFull) return;
    for (const watcher of sinkState.blocked) {
      this.#detach(watcher);
      watcher.status = "behind";
      this.#behind.add(watcher);
    }
  }

  /** Adds a watcher to the synced ones if it needs nothing up to `revision`, and otherwise to the catch-up queue. */
  #attach(watcher: WatcherState<Handle>, revision: Revision): void {
    if (watcher.next > revision) {
      watcher.status = "synced";
      watcher.scansBeforeSearch = 0;
      this.#synced.add(watcher);
      this.#affected?.add(watcher); // It has missed the earlier parts of the large transaction.
    } else {
      watcher.status = "behind";
      this.#behind.add(watcher);
    }
  }

  #setPending(watcher: WatcherState<Handle>, events: number): void {
    this.#pendingEvents += events - watcher.pendingEvents;
    watcher.pendingEvents = events;
  }

  /** Removes a watcher from the collection that belongs to its status. The caller sets the new status. */
  #detach(watcher: WatcherState<Handle>): void {
    switch (watcher.status) {
      case "synced":
        this.#synced.remove(watcher);
        this.#affected?.delete(watcher);
        break;
      case "behind":
        this.#behind.delete(watcher);
        this.#searches.end(watcher);
        break;
      case "blocked":
        this.#blocked -= 1;
        watcher.sinkState.blocked.delete(watcher);
        if (watcher.sinkState.blocked.size === 0) this.#blockedSinks.delete(watcher.sinkState);
        break;
      case "large": {
        const waiting = this.#byLargeRevision.get(watcher.next);
        waiting?.delete(watcher);
        if (waiting?.size === 0) this.#byLargeRevision.delete(watcher.next);
        this.#largeWaiters -= 1;
        watcher.sinkState.largeWaiters -= 1;
        break;
      }
      case "compacted":
        this.#compacted -= 1;
        break;
      case "removed":
    }
  }

  #sinkStateOf(sink: WatchSink<Handle>): SinkState<Handle> {
    const known = this.#sinkStates.get(sink);
    if (known !== undefined) return known;
    const sinkState: SinkState<Handle> = {
      sink,
      watchers: 0,
      behind: new Set(),
      largeWaiters: 0,
      blocked: new Set(),
      needsFlush: false,
    };
    this.#sinkStates.set(sink, sinkState);
    return sinkState;
  }

  #markForFlush(sinkState: SinkState<Handle>): void {
    if (sinkState.needsFlush) return;
    sinkState.needsFlush = true;
    this.#sinksToFlush.push(sinkState);
  }

  /** `#enter` and `#exit` enclose each call that may deliver events. `#exit` flushes the sinks that received any. */
  #enter(): void {
    assert(!this.#isBusy, "a sink does not call publish");
    this.#isBusy = true;
  }

  #exit(): void {
    if (this.#sinksToFlush.length > 0) this.#flushSinks();
    this.#isBusy = false;
  }

  #flushSinks(): void {
    for (const sinkState of this.#sinksToFlush) {
      sinkState.needsFlush = false;
      sinkState.sink.flush?.();
    }
    this.#sinksToFlush.length = 0;
  }
}

function withLongerHistory(a: WatchSource, b: WatchSource): WatchSource {
  return (b.compactedRevision ?? 0) < (a.compactedRevision ?? 0) ? b : a;
}

function openRevision(source: WatchSource, revision: Revision): RevisionReader {
  assert(source.openRevision !== undefined, "a hub with `revisionBytesMax` has a source with `openRevision`");
  return source.openRevision(revision);
}
