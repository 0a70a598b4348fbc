import type { Clock, Revision, Timer } from "@quorate/common";
import type { WatchHub } from "@quorate/mvcc";
import type { FileOwner, GracePeriod, HistoryRetention } from "@quorate/mvcc/internal";

/** The interval between reviews, each of which decides whether a compaction keeps waiting for its watchers. */
const reviewMs = 100;
/**
 * The delay is attributed to another client only if that one has stalled this much longer, so that two slow ones do not
 * alternate in the log.
 */
const reattributeAfterMs = 2000;

/** A `Handle` identifies a watcher. `watchHub` is the store's registry of watchers. */
type Dependencies<Handle> = Readonly<{
  watchHub: WatchHub<Handle>;
  owner: Pick<FileOwner, "beginGracePeriod">;
  /** For how long a watcher has been waiting for its client. */
  stalledMs(handle: Handle): number;
  describeClient(handle: Handle): string;
}>;

type Compaction<Handle> = {
  /** `grace` holds back the deletion of old revisions. `retention` lists the watchers that still need them. */
  readonly grace: GracePeriod;
  readonly retention: HistoryRetention<Handle>;
  /** The watcher whose client is named in the log as the cause of the delay. */
  slowest: Handle | undefined;
};

/**
 * Delays the physical compaction so that watchers receive the events that were due before it. etcd queues those in
 * memory, whereas this member postpones large revisions and deliveries to many watchers, and reads them from the
 * history later. The `FileOwner`, which coordinates all work on the database file, limits the delay.
 */
export class CompactionGrace<Handle> {
  readonly #dependencies: Dependencies<Handle>;
  readonly #clock: Clock;
  readonly #compactions = new Set<Compaction<Handle>>();
  #timer: Timer | undefined;

  constructor(dependencies: Dependencies<Handle>, clock: Clock) {
    this.#dependencies = dependencies;
    this.#clock = clock;
  }

  /** A compaction to this revision is about to be applied. */
  begin(revision: Revision): void {
    const { watchHub, owner } = this.#dependencies;
    // The first review is soon enough to decide, and a compaction without lagging watchers needs no grace period.
    const retention = watchHub.retain(revision, () => true);
    if (retention === undefined) return;
    this.#compactions.add({ grace: owner.beginGracePeriod(revision), retention, slowest: undefined });
    this.#timer ??= this.#clock.after(reviewMs, () => this.#reviewAll());
  }

  stop(): void {
    this.#timer?.cancel();
    for (const { retention, grace } of this.#compactions) {
      retention.review(() => false);
      grace.release();
    }
    this.#compactions.clear();
  }

  #reviewAll(): void {
    for (const compaction of this.#compactions) this.#review(compaction);
    this.#timer = this.#compactions.size === 0 ? undefined : this.#clock.after(reviewMs, () => this.#reviewAll());
  }

  #review(compaction: Compaction<Handle>): void {
    const { grace, retention, slowest: attributed } = compaction;
    const mayContinue = grace.decide();
    let slowest: Handle | undefined;
    let longestMs = 0;
    // The retention keeps the watchers for which the callback returns true, and reports whether any remain.
    const isRetaining = retention.review(({ handle }, revisions) => {
      const stalledMs = this.#dependencies.stalledMs(handle);
      if (!mayContinue({ revisions, stalledMs })) return false;
      const rankMs = stalledMs + (handle === attributed ? reattributeAfterMs : 0);
      if (rankMs > longestMs) [slowest, longestMs] = [handle, rankMs];
      return true;
    });
    compaction.slowest = slowest;
    grace.attribute(slowest === undefined ? undefined : this.#dependencies.describeClient(slowest));
    if (isRetaining) return;
    this.#compactions.delete(compaction);
    grace.release();
  }
}
