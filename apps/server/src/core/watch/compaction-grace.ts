import type { Clock, Revision, Timer } from "@quorate/common";
import type { HistoryRetention, Watcher, WatchHub } from "@quorate/mvcc";

/** The longest time for which lagging watchers can read compacted history, and so delay its removal. */
const graceMs = 10_000;
/** A client that has read nothing for this long gets no grace. It is below etcdctl's timeout for a physical compaction. */
const stalledMsMax = 3000;
const reviewMs = 100;

/**
 * Lets watchers receive the events that were due before a compaction. etcd queues those in memory, whereas a
 * member postpones large revisions and deliveries to many watchers, and reads them from the history later.
 */
export class CompactionGrace<Handle> {
  readonly #hub: WatchHub<Handle>;
  readonly #clock: Clock;
  readonly #isReading: (watcher: Watcher<Handle>) => boolean;
  readonly #deadlines = new Map<HistoryRetention<Handle>, number>();
  #timer: Timer | undefined;

  /** @param stalledMs for how long a watcher has been waiting for its client. */
  constructor(hub: WatchHub<Handle>, stalledMs: (handle: Handle) => number, clock: Clock) {
    this.#hub = hub;
    this.#clock = clock;
    this.#isReading = ({ handle }) => stalledMs(handle) < stalledMsMax;
  }

  /** The store is about to be compacted to `revision`. */
  begin(revision: Revision): void {
    const retention = this.#hub.retain(revision, this.#isReading);
    if (retention === undefined) return;
    this.#deadlines.set(retention, this.#clock.monotonicMs() + graceMs);
    this.#timer ??= this.#clock.after(reviewMs, () => this.#review());
  }

  stop(): void {
    this.#timer?.cancel();
    for (const retention of this.#deadlines.keys()) retention.review(() => false);
    this.#deadlines.clear();
  }

  #review(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [retention, deadlineMs] of this.#deadlines) {
      if (!retention.review(nowMs < deadlineMs ? this.#isReading : () => false)) this.#deadlines.delete(retention);
    }
    this.#timer = this.#deadlines.size === 0 ? undefined : this.#clock.after(reviewMs, () => this.#review());
  }
}
