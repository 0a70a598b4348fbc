import type { Logger } from "@quorate/common";
import { toError } from "@quorate/common/internal";
import type { WatchHub } from "@quorate/mvcc";
import type { Snapshot } from "@quorate/raft";
import { type MemberState, reloadState } from "@quorate/state-machine";
import type { Applier } from "../apply/applier.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { Peers } from "../peers/peers.js";
import type { Watch, WatchStreams } from "../watch/watch-streams.js";
import type { LogCompaction } from "./log-compaction.js";
import { receivedPath } from "./received-file.js";
import type { SnapshotReceiver } from "./snapshot-receiver.js";

/** The components that have to react when a snapshot replaces the database. */
type InstallDependencies = Readonly<{
  state: MemberState;
  /** This member's commit and applied indexes. */
  progress: ApplyProgress;
  watchHub: WatchHub<Watch>;
  applier: Applier;
  watches: WatchStreams;
  peers: Peers;
  logCompaction: LogCompaction;
  snapshotReceiver: SnapshotReceiver;
  hooks: {
    /** Everything that the snapshot covers counts as applied. */
    snapshotInstalled(): void;
  };
}>;

/**
 * Replaces the database with a received snapshot, in three steps: `begin`, then the driver writes the snapshot record
 * to the WAL, then `install`.
 */
export class InstallSnapshot {
  readonly #dependencies: InstallDependencies;
  readonly #databasePath: string;
  readonly #logger: Logger;
  readonly #observe: Pick<CoreObserver, "snapshotInstalling">;
  readonly #fatal: (error: Error) => void;
  #installing: Promise<void> | undefined;

  constructor(
    dependencies: InstallDependencies,
    options: { databasePath: string },
    ports: { logger: Logger; observe: Pick<CoreObserver, "snapshotInstalling">; fatal: (error: Error) => void },
  ) {
    this.#dependencies = dependencies;
    this.#databasePath = options.databasePath;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#fatal = ports.fatal;
  }

  /**
   * Called before the snapshot record is written. The snapshot covers the committed entries that are not applied yet,
   * so they are discarded. As in etcd, a client that waits for one of them times out.
   */
  begin({ index }: Snapshot): void {
    this.#dependencies.applier.discardPending();
    this.#dependencies.snapshotReceiver.installing();
    this.#dependencies.logCompaction.restoring(index);
  }

  /**
   * Replaces the database with the received file, and then calls `done`. The snapshot record is already durable, so a
   * start after a crash completes the installation.
   */
  install(snapshot: Snapshot, done: () => void): void {
    const { mvcc } = this.#dependencies.state;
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
      // Without the new database this member has no usable state, because its log begins after the snapshot.
      .catch((error: unknown) => this.#fatal(toError(error)))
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
    const { state, progress, watchHub, watches, peers, logCompaction, snapshotReceiver, hooks } = this.#dependencies;
    snapshotReceiver.installed();
    reloadState(state);
    progress.applied = { index, term };
    if (index > progress.commit) progress.commit = index;
    watches.permissionsChanged(); // This must precede the delivery of the snapshot's changes to watchers.
    watchHub.restore(state.mvcc);
    peers.membersChanged();
    logCompaction.restored(index);
    hooks.snapshotInstalled();
  }
}
