import type { CompactionRequest } from "@quorate/proto";
import type { Clock, Revision, Timer } from "@quorate/common";
import type { Watcher, WatchHub } from "@quorate/mvcc";
import type { HistoryRetention } from "@quorate/mvcc/internal";

/**
 * For how long after a compaction a watcher can read its history, and so delay the removal, and for how long its
 * client may read nothing. The latter is below etcdctl's timeout for a physical compaction.
 */
const shortGrace = { totalMs: 10_000, stalledMs: 3000 };
/** For a watcher whose events would fit into etcd's queue, unless a client waits for the removal. */
const longGrace = { totalMs: 60_000, stalledMs: 60_000, revisionsMax: 128 };
const reviewMs = 100;

type Compaction = { readonly atMs: number; isAwaited: boolean };

/**
 * Lets watchers receive the events that were due before a compaction. etcd queues those in memory, whereas a
 * member postpones large revisions and deliveries to many watchers, and reads them from the history later.
 */
export class CompactionGrace<Handle> {
  readonly #hub: WatchHub<Handle>;
  readonly #clock: Clock;
  readonly #stalledMs: (handle: Handle) => number;
  readonly #compactions = new Map<HistoryRetention<Handle>, Compaction>();
  #timer: Timer | undefined;

  /** @param stalledMs for how long a watcher has been waiting for its client. */
  constructor(hub: WatchHub<Handle>, stalledMs: (handle: Handle) => number, clock: Clock) {
    this.#hub = hub;
    this.#clock = clock;
    this.#stalledMs = stalledMs;
  }

  /** The request is about to be applied. */
  begin({ revision, physical }: CompactionRequest): void {
    if (physical) for (const earlier of this.#compactions.values()) earlier.isAwaited = true;
    const compaction = { atMs: this.#clock.monotonicMs(), isAwaited: physical };
    const retention = this.#hub.retain(Number(revision) as Revision, this.#ruleOf(compaction));
    if (retention === undefined) return;
    this.#compactions.set(retention, compaction);
    this.#timer ??= this.#clock.after(reviewMs, () => this.#review());
  }

  stop(): void {
    this.#timer?.cancel();
    for (const retention of this.#compactions.keys()) retention.review(() => false);
    this.#compactions.clear();
  }

  #ruleOf({ atMs, isAwaited }: Compaction): (watcher: Watcher<Handle>, behind: number) => boolean {
    const elapsedMs = this.#clock.monotonicMs() - atMs;
    return ({ handle }, behind) => {
      const grace = isAwaited || behind > longGrace.revisionsMax ? shortGrace : longGrace;
      return elapsedMs < grace.totalMs && this.#stalledMs(handle) < grace.stalledMs;
    };
  }

  #review(): void {
    for (const [retention, compaction] of this.#compactions) {
      if (!retention.review(this.#ruleOf(compaction))) this.#compactions.delete(retention);
    }
    this.#timer = this.#compactions.size === 0 ? undefined : this.#clock.after(reviewMs, () => this.#review());
  }
}
