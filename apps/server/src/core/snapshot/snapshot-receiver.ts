import { dirname } from "node:path";
import {
  type Clock,
  equalBytes,
  type Logger,
  type LogIndex,
  type MemberId,
  type Pacing,
  type SnapshotSink,
  formatGoBytes,
} from "@quorate/common";
import { inspectDatabase, type Mvcc } from "@quorate/mvcc";
import type { CoreObserver, MemoryGauge } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import type { Progress } from "../contract/progress.js";
import { backgroundFileWork, blockingFileWork, type FileWork } from "./file-work.js";
import { isReceived, ReceivedFile, receivedPath } from "./received-file.js";
import { decodeSnapshotHeader, type SnapshotHeader } from "./snapshot-header.js";

type ReceiverParts = Readonly<{
  state: { readonly mvcc: Pick<Mvcc, "applied"> };
  progress: Pick<Progress, "commit">;
  inbox: Pick<Inbox, "push">;
  pacing?: Pick<Pacing, "rest">;
}>;
type Options = Readonly<{ databasePath: string; hasStoreThread: boolean }>;

/**
 * Snapshots that may wait for their record in the log. While the log's disk is full or stalled, each
 * further one would be one more copy of the database on the disk.
 */
const uninstalledMax = 2;

/** A snapshot of which some bytes are here. */
type Arriving = Readonly<{ from: MemberId; header: Uint8Array; read: SnapshotHeader; file: ReceivedFile }>;

/**
 * Receives snapshots into `<index>.snap.db` beside the database. The consensus core is told of a
 * snapshot when its file is complete, verified and on disk. There is one at a time: a newer one
 * ends the one before it, and one that broke off continues where it was.
 */
export class SnapshotReceiver {
  readonly #parts: ReceiverParts;
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #observe: Pick<CoreObserver, "snapshotSaved">;
  readonly #gauge: MemoryGauge | undefined;
  readonly #work: FileWork;
  #uninstalled = 0;
  #arriving: Arriving | undefined;
  /** Completely received snapshots that the consensus core may still have installed, by path. */
  readonly #completed = new Map<string, LogIndex>();
  #isStopped = false;

  /**
   * @param options without a store thread files are written in this one, as a simulation needs it.
   */
  constructor(
    parts: ReceiverParts,
    options: Options,
    ports: {
      clock: Clock;
      logger: Logger;
      observe: Pick<CoreObserver, "snapshotSaved">;
      memoryGauge?: MemoryGauge | undefined;
    },
  ) {
    this.#parts = parts;
    this.#options = options;
    this.#work = options.hasStoreThread ? backgroundFileWork() : blockingFileWork;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#gauge = ports.memoryGauge;
  }

  /**
   * Another member begins to send a snapshot, or continues it.
   * @returns undefined when it is of no use here.
   */
  begin(from: MemberId, header: Uint8Array, sizeBytes: number): SnapshotSink | undefined {
    if (this.#isStopped || this.#uninstalled >= uninstalledMax) return undefined;
    const read = decodeSnapshotHeader(header);
    const index = read?.message.snapshot.index;
    if (read === undefined || index === undefined || index <= this.#parts.progress.commit) {
      const fields = { "remote-snapshot-sender-id": from.toString(16), "incoming-snapshot-index": index };
      this.#logger.warn("rejected incoming database snapshot", fields);
      // The leader does not know how far this member is. Stepping the message alone changes nothing
      // here, and is answered.
      if (read !== undefined) this.#parts.inbox.push({ kind: "message", from, message: read.message });
      return undefined;
    }
    const arriving = this.#resume(from, header) ?? this.#open(from, header, read);
    const fields = { "snapshot-index": index, bytes: sizeBytes, size: formatGoBytes(sizeBytes) };
    this.#logger.debug("a snapshot arrives", { ...fields, "received-bytes": arriving.file.bytes });
    const beganMs = this.#clock.monotonicMs();
    return {
      receivedBytes: arriving.file.bytes,
      write: async (chunk) => {
        if (arriving.file.bytes + chunk.length > sizeBytes) throw new Error("more bytes than were announced");
        await this.#append(arriving, chunk);
      },
      finish: async () => {
        if (arriving.file.bytes !== sizeBytes) throw new Error("fewer bytes than were announced");
        const syncedFromMs = this.#clock.monotonicMs();
        await this.#finish(arriving);
        const nowMs = this.#clock.monotonicMs();
        this.#observe.snapshotSaved({
          totalSeconds: (nowMs - beganMs) / 1000,
          syncSeconds: (nowMs - syncedFromMs) / 1000,
        });
        this.#logger.debug("a snapshot has arrived", fields);
        this.#parts.inbox.push({ kind: "message", from, message: read.message });
      },
      abort: () => {
        this.#logger.debug("a snapshot has broken off", { ...fields, "received-bytes": arriving.file.bytes });
      },
    };
  }

  /** The consensus core has accepted a snapshot; `installed` follows. */
  installing(): void {
    this.#uninstalled += 1;
  }

  /** A received file has replaced the database: files of earlier entries are of no use any more. */
  installed(): void {
    this.#uninstalled = Math.max(0, this.#uninstalled - 1);
    this.#purge();
  }

  stop(): void {
    this.#isStopped = true;
    void this.#arriving?.file.discard();
    this.#arriving = undefined;
  }

  #resume(from: MemberId, header: Uint8Array): Arriving | undefined {
    const known = this.#arriving;
    return known !== undefined && known.from === from && equalBytes(known.header, header) ? known : undefined;
  }

  #open(from: MemberId, header: Uint8Array, read: SnapshotHeader): Arriving {
    void this.#arriving?.file.discard();
    this.#arriving = undefined;
    this.#purge();
    const path = receivedPath(this.#options.databasePath, read.message.snapshot.index);
    const file = new ReceivedFile(path, this.#work);
    this.#arriving = { from, header: header.slice(), read, file };
    return this.#arriving;
  }

  /**
   * A file that cannot be written, as on a full disk, is removed at once, so that it does not take
   * the last space.
   */
  async #append(arriving: Arriving, chunk: Uint8Array): Promise<void> {
    try {
      this.#gauge?.receivingSnapshot?.();
      const fromMs = this.#clock.monotonicMs();
      await arriving.file.append(chunk);
      if (this.#options.hasStoreThread) await this.#parts.pacing?.rest(this.#clock.monotonicMs() - fromMs);
    } catch (error) {
      if (this.#arriving === arriving) this.#arriving = undefined;
      await arriving.file.discard();
      throw error;
    }
  }

  async #finish(arriving: Arriving): Promise<void> {
    const { file, read } = arriving;
    const { index, term } = read.message.snapshot;
    try {
      await file.finish((part) => {
        const { applied } = inspectDatabase(part);
        if (applied.index !== index || applied.term !== term) {
          throw new Error("the database is not of the entry that its message names");
        }
        // Before it gets its name, so that a snapshot that begins meanwhile does not remove it.
        this.#completed.set(file.path, index);
      });
    } finally {
      if (this.#arriving === arriving) this.#arriving = undefined;
    }
  }

  #purge(): void {
    const { mvcc } = this.#parts.state;
    for (const [path, index] of this.#completed) if (index <= mvcc.applied.index) this.#completed.delete(path);
    const isUnwanted = (path: string): boolean =>
      isReceived(path) && !this.#completed.has(path) && path !== this.#arriving?.file.part;
    this.#work.removeAll(dirname(this.#options.databasePath), isUnwanted).catch((error: unknown) => {
      this.#logger.warn("failed to remove received snapshot files", { error: String(error) });
    });
  }
}
