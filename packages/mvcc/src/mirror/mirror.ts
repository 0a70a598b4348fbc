import { assert, type Clock } from "@quorate/common";
import type { MirrorPlace, MirrorState, RangeQuery, RangeResult } from "../mvcc.js";
import { FileGuard } from "../body/file/file-guard.js";
import { MirroredFile } from "./mirrored-file.js";
import { readNews } from "./news.js";

/**
 * A read replica of a store, which lets another thread of the same process serve ranges. It reads the same database
 * file through its own connection, and keeps a copy of the unflushed changes. Before it reads, the thread sends `state`
 * to `Mvcc.news` and passes the resulting update to `take`.
 */
export class Mirror {
  readonly #options: { path: string; cacheBytes: number };
  readonly #guard: FileGuard;
  readonly #clock: Clock;
  #file: MirroredFile | undefined;
  #fileNumber = -1;
  #isWatching = false;

  /** @param options `cacheBytes` is the memory for the replica's caches. */
  constructor(place: MirrorPlace, options: { cacheBytes: number }, ports: { clock: Clock }) {
    this.#options = { path: place.path, cacheBytes: options.cacheBytes };
    this.#guard = new FileGuard(place.guard);
    this.#clock = ports.clock;
  }

  /** The position from which the next update must continue. */
  get state(): MirrorState {
    if (this.#file === undefined) return { file: -1, flushedSeq: 0, lastSeq: 0 };
    return { file: this.#fileNumber, flushedSeq: this.#file.flushedSeq, lastSeq: this.#file.lastSeq };
  }

  /**
   * Applies the update that the store has returned for `state`.
   * @returns true if the replica can be read now, until `rest`. Otherwise the caller must request another update.
   * @throws MvccError or SQLite's error if the file cannot be read. The replica remains usable.
   */
  take(bytes: Uint8Array): boolean {
    const news = readNews(bytes);
    if (this.#file === undefined || this.#fileNumber !== news.file || news.flushes === undefined) {
      this.#open();
      return false;
    }
    return this.#file.follow(news) && this.#file.wake();
  }

  /** Releases the SQLite snapshot. Call it before the thread waits for anything. */
  rest(): void {
    this.#file?.rest();
  }

  /** Whether a range probably reads more than `bytes`. */
  isLarger(query: RangeQuery, bytes: number): boolean {
    return this.#ready.isLarger(query, bytes);
  }

  /** @throws MvccError as `Mvcc.range`. */
  range(query: RangeQuery): RangeResult {
    return this.#ready.range(query);
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  get #ready(): MirroredFile {
    assert(this.#file !== undefined, "a mirror is read after it has taken news");
    return this.#file;
  }

  #open(): void {
    this.close();
    if (!this.#guard.tryHold()) return;
    try {
      this.#file = new MirroredFile(this.#options, { clock: this.#clock });
      this.#fileNumber = this.#guard.fileNumber;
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
      if (this.#fileNumber !== this.#guard.fileNumber) this.close();
    }
    this.#isWatching = false;
  }
}
