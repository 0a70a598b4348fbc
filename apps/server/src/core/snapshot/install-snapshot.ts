import type { Logger } from "@quorate/common";
import type { WatchHub } from "@quorate/mvcc";
import type { Snapshot } from "@quorate/raft";
import { type MemberState, reloadState } from "@quorate/state-machine";
import type { Applier } from "../apply/applier.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { Progress } from "../contract/progress.js";
import type { Peers } from "../peers/peers.js";
import type { Watch, WatchStreams } from "../watch/watch-streams.js";
import type { LogCompaction } from "./log-compaction.js";
import { receivedPath } from "./received-file.js";
import type { SnapshotReceiver } from "./snapshot-receiver.js";

/** Everything that has to change when another database takes the place of this member's own. */
type InstallParts = Readonly<{
  state: MemberState;
  progress: Progress;
  hub: WatchHub<Watch>;
  applier: Applier;
  watches: WatchStreams;
  peers: Peers;
  logCompaction: LogCompaction;
  snapshotReceiver: SnapshotReceiver;
  milestones: {
    /** Everything that the snapshot covers counts as applied. */
    snapshotInstalled(): void;
  };
}>;

/**
 * Puts a received snapshot in the place of the database, in three steps: `begin`, then the log's
 * record, then `install`.
 */
export class InstallSnapshot {
  readonly #parts: InstallParts;
  readonly #databasePath: string;
  readonly #logger: Logger;
  readonly #observe: Pick<CoreObserver, "snapshotInstalling">;
  readonly #fatal: (error: Error) => void;
  #installing: Promise<void> | undefined;

  constructor(
    parts: InstallParts,
    options: { databasePath: string },
    ports: { logger: Logger; observe: Pick<CoreObserver, "snapshotInstalling">; fatal: (error: Error) => void },
  ) {
    this.#parts = parts;
    this.#databasePath = options.databasePath;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#fatal = ports.fatal;
  }

  /**
   * The snapshot is on its way into the log. Entries that are committed and not applied yet are
   * covered by it. A caller that waits for one of them learns nothing, and is failed when its time
   * is over, as in etcd.
   */
  begin({ index }: Snapshot): void {
    this.#parts.applier.drop();
    this.#parts.snapshotReceiver.installing();
    this.#parts.logCompaction.restoring(index);
  }

  /**
   * The log has the snapshot's record, so that a start after a crash does the same: the received
   * file replaces the database.
   * @param done runs when it has.
   */
  install(snapshot: Snapshot, done: () => void): void {
    const { mvcc } = this.#parts.state;
    const fields = {
      "current-applied-index": mvcc.applied.index,
      "incoming-leader-snapshot-index": snapshot.index,
      "incoming-leader-snapshot-term": snapshot.term,
    };
    this.#logger.info("applying snapshot", fields);
    this.#observe.snapshotInstalling(true);
    this.#installing = mvcc
      .install(receivedPath(this.#databasePath, snapshot.index))
      .then(() => {
        this.#logger.info("applySnapshot: opened snapshot backend", fields);
        this.#reload(snapshot);
        done();
        this.#logger.info("applied snapshot", fields);
      })
      // Without the new database this member has no state to answer from: its log begins after the
      // snapshot.
      .catch((error: unknown) => this.#fatal(error instanceof Error ? error : new Error(String(error))))
      .finally(() => {
        this.#installing = undefined;
        this.#observe.snapshotInstalling(false);
      });
  }

  /** Waits until the snapshot that is being installed, if there is one, is in place. */
  async settled(): Promise<void> {
    await this.#installing;
  }

  #reload({ index, term }: Snapshot): void {
    const { state, progress, hub, watches, peers, logCompaction, snapshotReceiver, milestones } = this.#parts;
    snapshotReceiver.installed();
    reloadState(state);
    progress.applied = { index, term };
    if (index > progress.commit) progress.commit = index;
    watches.rightsChanged(); // before watchers are told anything of what the snapshot has brought
    hub.restore(state.mvcc);
    peers.membersChanged();
    logCompaction.restored(index);
    milestones.snapshotInstalled();
  }
}
