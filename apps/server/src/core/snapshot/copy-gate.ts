import type { Clock, Logger, Timer } from "@quorate/common";
import { type Backup, type CopyProgram, type LiveBackup, type Mvcc, MvccError, type StoreCopy } from "@quorate/mvcc";
import { checkSpaceForCopy, freeBytesMin, type MeasureFreeBytes, spaceForCopy } from "./copy-space.js";

/** Who gets a copy. A quorum may depend on a copy for a peer, so it takes precedence. */
export type CopyPurpose = "peer" | "backup" | "client";

type Parts = Readonly<{
  state: { readonly mvcc: Pick<Mvcc, "backup" | "liveBackup" | "copy" | "size" | "headBytes" | "uncompressedBytes"> };
}>;
type Ports = Readonly<{ clock: Clock; logger: Logger; measureFreeBytes?: MeasureFreeBytes | undefined }>;

/** A temporary file, from the request for it until it is closed. */
type Copy = {
  readonly purpose: CopyPurpose;
  readonly stopping: AbortController;
  /** Resolves when the file is complete, or has been removed. */
  readonly settled: Promise<void>;
  phase: "queued" | "writing" | "written";
  /** An estimate until it is written. */
  sizeBytes: number;
  close(): void;
};

/** How often the free space is measured while copies take some of it. */
const watchMs = 250;
/** etcd's format is not compressed, and leaves part of each page empty. */
const etcdFormatGrowth = 1.25;

/**
 * Admits every copy of the database that is written to this member's disk: snapshots and repairs
 * for peers, backup bases, and clients' snapshots.
 *
 * - A peer gets the database file itself where that is possible, which takes no copy. That too ends before the disk is full.
 * - A copy begins only if it fits, and is given up before the disk is full.
 * - Copies are written one at a time, except that one for a peer waits only for other peers' copies.
 * - A copy for a peer takes the space of the others if it needs that.
 */
export class CopyGate {
  readonly #parts: Parts;
  readonly #path: string;
  readonly #ports: Ports;
  /** In the order of the requests. */
  readonly #copies = new Set<Copy>();
  #timer: Timer | undefined;
  /** The last live backup. If it was not read to its end, the next peer gets a copy. */
  #live: LiveBackup | undefined;
  #hasFallenBack = false;
  #mayHoldFile = true;

  constructor(parts: Parts, options: Readonly<{ databasePath: string }>, ports: Ports) {
    this.#parts = parts;
    this.#path = options.databasePath;
    this.#ports = ports;
  }

  /** The number of clients' copies that wait or are being written. */
  get pendingClients(): number {
    return [...this.#copies].filter(({ purpose, phase }) => purpose === "client" && phase !== "written").length;
  }

  /** @throws MvccError "mvcc/no-space", the signal's reason, and what `Mvcc.backup` throws. */
  backup(purpose: CopyPurpose, signal: AbortSignal): Promise<Backup> {
    const write = (either: AbortSignal) => this.#parts.state.mvcc.backup(either, { mayWait: purpose === "client" });
    return this.#make(purpose, signal, { estimate: () => this.#databaseBytes(), write });
  }

  /**
   * A live backup, or else a copy. A copy is slower, but it survives any write rate and link speed,
   * and its failure reports a corrupt database.
   * @param options `isVerifiedFirst`: no byte may leave before the verification has ended.
   * @throws as `backup`.
   */
  async forPeer(signal: AbortSignal, { isVerifiedFirst }: { isVerifiedFirst: boolean }): Promise<Backup | LiveBackup> {
    const live = await this.#openLive();
    try {
      if (isVerifiedFirst) await live?.verified;
      if (live !== undefined) return live;
    } catch (error) {
      this.#ports.logger.warn("cannot send the database file itself; making a copy", { error: String(error) });
    }
    return this.backup("peer", signal);
  }

  /** The member is about to stop, and its last checkpoint must not wait for a transfer. */
  releaseFile(): void {
    this.#mayHoldFile = false;
    this.#live?.close();
  }

  /** A client's copy in etcd's format. @throws as `backup`. */
  convert(program: CopyProgram, signal: AbortSignal): Promise<StoreCopy> {
    const { state } = this.#parts;
    const estimate = (): number => etcdFormatGrowth * (state.mvcc.uncompressedBytes() + state.mvcc.headBytes());
    return this.#make("client", signal, { estimate, write: (either) => state.mvcc.copy(program, either) });
  }

  /** @throws MvccError "mvcc/no-space" if a copy for a peer would not fit, even in the place of all others. */
  async checkSpaceForPeer(): Promise<void> {
    const copies = this.#onDisk();
    const freeBytes = (await this.#freeBytes()) + bytesOf(copies, "writing") + bytesOf(copies, "written");
    checkSpaceForCopy(this.#path, { sizeBytes: this.#databaseBytes(), freeBytes });
  }

  async #openLive(): Promise<LiveBackup | undefined> {
    const last = this.#live;
    if (last !== undefined && last.readBytes < last.sizeBytes && !this.#hasFallenBack) {
      this.#hasFallenBack = true;
      return undefined;
    }
    const live = this.#mayHoldFile ? await this.#parts.state.mvcc.liveBackup() : undefined;
    if (live === undefined || !this.#mayHoldFile) return void live?.close();
    this.#live = live;
    this.#hasFallenBack = false;
    if (this.#ports.measureFreeBytes !== undefined) this.#watchLive(live);
    return live;
  }

  /**
   * While the file is held, new pages pile up in SQLite's log, and the next checkpoint needs their space once more.
   * If that fails, the log can never be emptied. As much again is left for further writes.
   */
  #watchLive(live: LiveBackup): void {
    const { clock, logger } = this.#ports;
    const check = async (): Promise<void> => {
      const freeBytes = await this.#freeBytes();
      if (timer === undefined) return;
      const { mvcc } = this.#parts.state;
      const grownBytes = mvcc.size().totalBytes + mvcc.headBytes() - live.sizeBytes;
      if (grownBytes <= 0 || freeBytes >= freeBytesMin + 2 * grownBytes) timer = clock.after(watchMs, check);
      else {
        logger.warn("gave up sending the database file itself", { cause: "the disk is nearly full" });
        live.close();
      }
    };
    let timer: Timer | undefined = clock.after(watchMs, check);
    void live.released.then(() => {
      timer?.cancel();
      timer = undefined;
    });
  }

  async #make<Made extends StoreCopy>(
    purpose: CopyPurpose,
    signal: AbortSignal,
    work: Readonly<{ estimate(): number; write(signal: AbortSignal): Promise<Made> }>,
  ): Promise<Made> {
    const { promise: settled, resolve: settle } = Promise.withResolvers<void>();
    const stopping = new AbortController();
    const copy: Copy = { purpose, stopping, settled, phase: "queued", sizeBytes: 0, close: () => {} };
    const either = AbortSignal.any([signal, stopping.signal]);
    this.#copies.add(copy);
    try {
      await this.#awaitTurn(copy, either);
      copy.sizeBytes = work.estimate();
      await this.#findSpace(copy);
      either.throwIfAborted();
      copy.phase = "writing";
      this.#watchSpace();
      const made = await work.write(either);
      const close = made.close.bind(made);
      copy.phase = "written";
      copy.sizeBytes = made.sizeBytes;
      copy.close = () => {
        this.#forget(copy);
        close();
      };
      return Object.assign(made, { close: copy.close });
    } catch (error) {
      this.#forget(copy);
      throw error;
    } finally {
      settle();
    }
  }

  async #awaitTurn(copy: Copy, signal: AbortSignal): Promise<void> {
    const aborted = Promise.withResolvers<void>();
    const abort = (): void => aborted.resolve();
    signal.addEventListener("abort", abort);
    for (let next = this.#blockerOf(copy); next !== undefined && !signal.aborted; next = this.#blockerOf(copy)) {
      await Promise.race([next.settled, aborted.promise]);
    }
    signal.removeEventListener("abort", abort);
    signal.throwIfAborted();
  }

  #blockerOf(copy: Copy): Copy | undefined {
    const pending = [...this.#copies].filter(({ phase }) => phase !== "written");
    const peers = pending.filter(({ purpose }) => purpose === "peer");
    const [first] = peers.length > 0 ? peers : pending;
    return first === copy ? undefined : first;
  }

  async #findSpace({ purpose, sizeBytes }: Copy): Promise<void> {
    let freeBytes = await this.#freeBytes();
    const others = this.#onDisk().filter((other) => purpose === "peer" && other.purpose !== "peer");
    const [writingBytes, writtenBytes] = [bytesOf(others, "writing"), bytesOf(others, "written")];
    if (freeBytes - writingBytes >= spaceForCopy(sizeBytes)) return;
    checkSpaceForCopy(this.#path, { sizeBytes, freeBytes: freeBytes + writingBytes + writtenBytes });
    await Promise.all(others.map((other) => this.#giveUp(other, "another member needs a copy of the database")));
    // Complete files are removed in the background, so the measurement may not show their space yet.
    freeBytes = Math.max(freeBytes + writtenBytes, await this.#freeBytes());
    checkSpaceForCopy(this.#path, { sizeBytes, freeBytes });
  }

  /** An estimate may be too low, and the database, the WAL and other programs take space as well. */
  #watchSpace(): void {
    if (this.#ports.measureFreeBytes === undefined || this.#onDisk().length === 0) return;
    this.#timer ??= this.#ports.clock.after(watchMs, async () => {
      if ((await this.#freeBytes()) < freeBytesMin) {
        const copies = this.#onDisk();
        const copy = copies.findLast(({ purpose }) => purpose !== "peer") ?? copies.at(-1);
        if (copy !== undefined) await this.#giveUp(copy, "the disk is nearly full");
      }
      this.#timer = undefined;
      this.#watchSpace();
    });
  }

  async #giveUp(copy: Copy, cause: string): Promise<void> {
    const reason = `the copy was given up to free its space, because ${cause}`;
    this.#ports.logger.warn("gave up a copy of the database to free its space", { purpose: copy.purpose, cause });
    copy.stopping.abort(new MvccError({ code: "mvcc/no-space", path: this.#path, reason }));
    await copy.settled;
    copy.close();
  }

  #forget(copy: Copy): void {
    this.#copies.delete(copy);
    if (this.#onDisk().length > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #onDisk(): Copy[] {
    return [...this.#copies].filter(({ phase }) => phase !== "queued");
  }

  #databaseBytes(): number {
    const { mvcc } = this.#parts.state;
    return mvcc.size().inUseBytes + mvcc.headBytes();
  }

  async #freeBytes(): Promise<number> {
    return (await this.#ports.measureFreeBytes?.()) ?? Number.POSITIVE_INFINITY;
  }
}

function bytesOf(copies: readonly Copy[], phase: Copy["phase"]): number {
  return copies.reduce((sum, copy) => sum + (copy.phase === phase ? copy.sizeBytes : 0), 0);
}
