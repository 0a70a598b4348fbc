import { assert, type Clock } from "@quorate/common";
import type { MirrorPlace, MirrorState, RangeQuery, RangeResult } from "../mvcc.js";
import { FileGuard } from "../body/file/file-guard.js";
import { MirroredFile } from "./mirrored-file.js";
import { readNews } from "./news.js";

/**
 * A store as another thread of its process sees it: the same file, and what the store has told of its memory. It is read like the store itself, which
 * has to be asked for `news` before.
 */
export class Mirror {
  readonly #options: { path: string; cacheBytes: number };
  readonly #guard: FileGuard;
  readonly #clock: Clock;
  #file: MirroredFile | undefined;
  #fileNumber = -1;
  #isWatching = false;

  /** @param options `cacheBytes`: memory for what is read often. */
  constructor(place: MirrorPlace, options: { cacheBytes: number }, ports: { clock: Clock }) {
    this.#options = { path: place.path, cacheBytes: options.cacheBytes };
    this.#guard = new FileGuard(place.guard);
    this.#clock = ports.clock;
  }

  /** What the next news have to follow. */
  get state(): MirrorState {
    if (this.#file === undefined) return { file: -1, flushedSeq: 0, lastSeq: 0 };
    return { file: this.#fileNumber, flushedSeq: this.#file.flushedSeq, lastSeq: this.#file.lastSeq };
  }

  /**
   * Takes the store's answer to `state`.
   * @returns whether it can be read now, until `rest`. Otherwise there are more news to ask for.
   * @throws MvccError or SQLite's error when the file can not be read. The mirror can go on after it.
   */
  take(bytes: Uint8Array): boolean {
    const news = readNews(bytes);
    if (this.#file === undefined || this.#fileNumber !== news.file || news.flushes === undefined) {
      this.#open();
      return false;
    }
    return this.#file.follow(news) && this.#file.wake();
  }

  /** Lets go of the file's present state: to be called before the thread waits for anything. */
  rest(): void {
    this.#file?.rest();
  }

  /** Whether a range has probably more to read than so many bytes. */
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

  /** An idle mirror would keep the disk space of the old file. */
  async #closeWhenReplaced(): Promise<void> {
    this.#isWatching = true;
    while (this.#file !== undefined) {
      await this.#guard.whenReplaced();
      if (this.#fileNumber !== this.#guard.fileNumber) this.close();
    }
    this.#isWatching = false;
  }
}
