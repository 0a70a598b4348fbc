import { assert, type Clock } from "@quorate/common";
import type { MirrorPlace, MirrorState, RangeQuery, RangeResult } from "../mvcc.js";
import { FileGuard } from "../backend/file/file-guard.js";
import { ReplicaFile } from "./replica-file.js";
import { decodeUpdate } from "./replica-update.js";

/**
 * A read replica of a store, which lets another thread of the same process serve ranges. It reads the same database
 * file through its own connection, and keeps a copy of the unflushed changes. Before it reads, the thread sends `state`
 * to `Mvcc.news` and passes the resulting update to `applyUpdate`.
 */
export class Mirror {
  readonly #options: { path: string; cacheBytes: number };
  /** A mutex that keeps this thread from opening the database while the store replaces the file. */
  readonly #guard: FileGuard;
  readonly #clock: Clock;
  #file: ReplicaFile | undefined;
  #fileGeneration = -1;
  /** True while `#closeWhenReplaced` is running. */
  #isWatching = false;

  /** @param options `cacheBytes` is the memory for the replica's caches. */
  constructor(location: MirrorPlace, options: { cacheBytes: number }, ports: { clock: Clock }) {
    this.#options = { path: location.path, cacheBytes: options.cacheBytes };
    this.#guard = new FileGuard(location.guard);
    this.#clock = ports.clock;
  }

  /** The position from which the next update must continue. */
  get state(): MirrorState {
    if (this.#file === undefined) return { file: -1, flushedRowId: 0, lastRowId: 0 };
    return { file: this.#fileGeneration, flushedRowId: this.#file.flushedRowId, lastRowId: this.#file.lastRowId };
  }

  /**
   * Applies the update that the store has returned for `state`.
   * @returns true if the replica can be read now, until `releaseSnapshot`. Otherwise the caller must request another update.
   * @throws MvccError or SQLite's error if the file cannot be read. The replica remains usable.
   */
  applyUpdate(bytes: Uint8Array): boolean {
    const update = decodeUpdate(bytes);
    if (this.#file === undefined || this.#fileGeneration !== update.file || update.flushes === undefined) {
      this.#open();
      return false;
    }
    return this.#file.applyUpdate(update) && this.#file.openSnapshot();
  }

  /** Releases the SQLite snapshot. Call it before the thread waits for anything. */
  releaseSnapshot(): void {
    this.#file?.releaseSnapshot();
  }

  /** Whether a range probably reads more than `bytes`. */
  isLargerThan(query: RangeQuery, bytes: number): boolean {
    return this.#ready.isLargerThan(query, bytes);
  }

  /** @throws MvccError as `Mvcc.range`. */
  range(query: RangeQuery): RangeResult {
    return this.#ready.range(query);
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  /** The open file, which a read requires. */
  get #ready(): ReplicaFile {
    assert(this.#file !== undefined, "a mirror is read after it has taken news");
    return this.#file;
  }

  #open(): void {
    this.close();
    if (!this.#guard.tryHold()) return;
    try {
      this.#file = new ReplicaFile(this.#options, { clock: this.#clock });
      this.#fileGeneration = this.#guard.fileGeneration;
      if (!this.#isWatching) void this.#closeWhenReplaced();
    } finally {
      this.#guard.release();
    }
  }

  /** An idle replica would otherwise keep the disk space of the replaced file allocated. */
  async #closeWhenReplaced(): Promise<void> {
    this.#isWatching = true;
    while (this.#file !== undefined) {
      await this.#guard.whenReplaced();
      if (this.#fileGeneration !== this.#guard.fileGeneration) this.close();
    }
    this.#isWatching = false;
  }
}
