import { dirname } from "node:path";
import type { Clock, Logger, LogIndex, MemberId } from "@quorate/common";
import { formatGoBytes, type Pacing, type SnapshotSink } from "@quorate/common/internal";
import { inspectDatabase, type Mvcc, MvccError, type MvccPorts } from "@quorate/mvcc";
import { findShortage } from "@quorate/mvcc/internal";
import type { CoreObserver, MemoryGauge } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import { CopyReceiver } from "./copy-receiver.js";
import { FileOperationQueue } from "./file-operation-queue.js";
import { isPartial, receivedPath } from "./received-file.js";
import { decodeSnapshotHeader, type SnapshotHeader } from "./snapshot-header.js";

type ReceiverDependencies = Readonly<{
  state: { readonly mvcc: Pick<Mvcc, "applied"> };
  progress: Pick<ApplyProgress, "commit">;
  inputQueue: Pick<InputQueue, "push">;
  /** `rest` pauses background work, so that it leaves the disk to the WAL's syncs. */
  pacing?: Pick<Pacing, "rest">;
}>;
type Options = Readonly<{ databasePath: string; hasStoreThread: boolean }>;

/**
 * Snapshots that may wait for their record in the log. While the log's disk is full or stalled, each
 * further one would be one more copy of the database on the disk.
 */
const uninstalledMax = 2;

/**
 * Receives snapshots into `<index>.snap.db` beside the database. Raft gets the snapshot message only when the file is
 * complete, verified and on disk.
 */
export class SnapshotReceiver {
  readonly #dependencies: ReceiverDependencies;
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #observe: Pick<CoreObserver, "snapshotSaved">;
  readonly #gauge: MemoryGauge | undefined;
  readonly #fileQueue: FileOperationQueue;
  readonly #receiver: CopyReceiver;
  readonly #measureFreeBytes: MvccPorts["measureFreeBytes"];
  /** The number of snapshots that Raft has accepted and that have not replaced the database yet. */
  #uninstalled = 0;
  /** Completely received snapshots that Raft may still ask to install, by path. */
  readonly #completed = new Map<string, LogIndex>();
  #isStopped = false;

  constructor(
    dependencies: ReceiverDependencies,
    options: Options,
    ports: {
      clock: Clock;
      logger: Logger;
      observe: Pick<CoreObserver, "snapshotSaved">;
      memoryGauge?: MemoryGauge | undefined;
      measureFreeBytes?: MvccPorts["measureFreeBytes"];
    },
  ) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#fileQueue = new FileOperationQueue(options);
    this.#receiver = new CopyReceiver(this.#fileQueue);
    this.#measureFreeBytes = ports.measureFreeBytes;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#gauge = ports.memoryGauge;
  }

  /** Another member begins or resumes sending a snapshot. @returns undefined to reject it. */
  begin(from: MemberId, header: Uint8Array, sizeBytes: number): SnapshotSink | undefined {
    if (this.#isStopped || this.#uninstalled >= uninstalledMax) return undefined;
    const decoded = decodeSnapshotHeader(header);
    const index = decoded?.message.snapshot.index;
    if (decoded === undefined || index === undefined || index <= this.#dependencies.progress.commit) {
      const fields = { "remote-snapshot-sender-id": from.toString(16), "incoming-snapshot-index": index };
      this.#logger.warn("rejected incoming database snapshot", fields);
      // The leader does not know this member's progress. Stepping the message without its data changes nothing here,
      // and makes Raft respond.
      if (decoded !== undefined)
        this.#dependencies.inputQueue.push({ kind: "message", from, message: decoded.message });
      return undefined;
    }
    const path = receivedPath(this.#options.databasePath, index);
    const sink = this.#receiver.accept(
      { from, header, sizeBytes, path },
      {
        ensureFreeSpace: () => this.#ensureFreeSpace(path, sizeBytes),
        check: (partialPath) => this.#check(decoded, { partialPath, path }),
      },
    );
    const fields = { "snapshot-index": index, bytes: sizeBytes, size: formatGoBytes(sizeBytes) };
    this.#logger.debug("a snapshot arrives", { ...fields, "received-bytes": sink.receivedBytes });
    const beganMs = this.#clock.monotonicMs();
    return {
      receivedBytes: sink.receivedBytes,
      write: async (chunk) => {
        this.#gauge?.receivingSnapshot?.();
        const fromMs = this.#clock.monotonicMs();
        await sink.write(chunk);
        if (this.#options.hasStoreThread) await this.#dependencies.pacing?.rest(this.#clock.monotonicMs() - fromMs);
      },
      moveFrom: sink.moveFrom,
      finish: async () => {
        const syncedFromMs = this.#clock.monotonicMs();
        await sink.finish();
        const nowMs = this.#clock.monotonicMs();
        this.#observe.snapshotSaved({
          totalSeconds: (nowMs - beganMs) / 1000,
          syncSeconds: (nowMs - syncedFromMs) / 1000,
        });
        this.#logger.debug("a snapshot has arrived", fields);
        this.#dependencies.inputQueue.push({ kind: "message", from, message: decoded.message });
      },
      abort: (options) => {
        this.#logger.debug("a snapshot has broken off", {
          ...fields,
          "received-bytes": this.#receiver.incoming?.bytes,
        });
        sink.abort(options);
      },
    };
  }

  /** Raft has accepted a snapshot; `installed` follows. */
  installing(): void {
    this.#uninstalled += 1;
  }

  /** A received file has replaced the database: files of earlier entries are of no use any more. */
  installed(): void {
    this.#uninstalled = Math.max(0, this.#uninstalled - 1);
    void this.#purge();
  }

  stop(): void {
    this.#isStopped = true;
    void this.#receiver.discard();
  }

  async #ensureFreeSpace(path: string, sizeBytes: number): Promise<void> {
    await this.#purge();
    const reason = findShortage("copy", sizeBytes, await this.#measureFreeBytes?.());
    if (reason !== undefined) throw new MvccError({ code: "mvcc/no-space", path, reason });
  }

  #check({ message }: SnapshotHeader, { partialPath, path }: Readonly<{ partialPath: string; path: string }>): void {
    const { index, term } = message.snapshot;
    const { applied } = inspectDatabase(partialPath);
    if (applied.index !== index || applied.term !== term) {
      throw new Error("the database is not of the entry that its message names");
    }
    // This precedes the rename, so that a snapshot that begins meanwhile does not remove the file.
    this.#completed.set(path, index);
  }

  async #purge(): Promise<void> {
    const { mvcc } = this.#dependencies.state;
    const outdated = [...this.#completed].filter(([, index]) => index <= mvcc.applied.index).map(([path]) => path);
    for (const path of outdated) this.#completed.delete(path);
    const isUnwanted = (path: string): boolean =>
      (outdated.includes(path) || isPartial(path)) &&
      !this.#completed.has(path) &&
      path !== this.#receiver.incoming?.partialPath;
    await this.#fileQueue.removeAll(dirname(this.#options.databasePath), isUnwanted).catch((error: unknown) => {
      this.#logger.warn("failed to remove received snapshot files", { error: String(error) });
    });
  }
}
