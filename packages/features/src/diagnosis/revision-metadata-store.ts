import type { Clock, Logger, Timer } from "@quorate/common";
import type { RotatingFile } from "@quorate/core/contract";
import { RevisionMetadataTable } from "./revision-metadata.js";
import { decodeBlocks } from "./revision-metadata-blocks.js";

const writeIntervalMs = 1_000;
/** The file's contents are cached this long, since one lookup of a key's history is usually followed by more. */
const readCacheMs = 10_000;

/**
 * Appends new revision metadata (when each revision was created, and by whom) to a file once a second, in the
 * background, and reads older metadata back from it.
 */
export class RevisionMetadataStore {
  readonly #metadata: RevisionMetadataTable;
  readonly #file: RotatingFile | undefined;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #timer: Timer | undefined;
  /** The result of a recent `read`. */
  #cachedFileContents: RevisionMetadataTable | undefined;
  /** The first revision in memory at that time. Once it is dropped from memory, the cache may end too early. */
  #firstWhenCached = 0;
  #cacheExpiry: Timer | undefined;
  #isWriting = false;
  #hasFailed = false;

  constructor(
    metadata: RevisionMetadataTable,
    ports: { clock: Clock; logger: Logger; revisionMetadataFile?: RotatingFile | undefined },
  ) {
    this.#metadata = metadata;
    this.#file = ports.revisionMetadataFile;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  start(): void {
    if (this.#file === undefined) return;
    const write = (): void => {
      void this.#write();
      this.start();
    };
    this.#timer = this.#clock.after(writeIntervalMs, write, "coarse");
  }

  stop(): void {
    this.#timer?.cancel();
    this.#cacheExpiry?.cancel();
    // Skip the last block if a write is in progress, since the two could be reordered. At most a second is lost.
    const block = this.#isWriting ? undefined : this.#file && this.#metadata.takeUnwritten();
    if (block === undefined) return;
    try {
      this.#file?.appendSync(block);
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Loads all metadata in the file. Lookups are rare, so the result is kept in memory only briefly. */
  read(): RevisionMetadataTable {
    const { first } = this.#metadata;
    if (this.#cachedFileContents !== undefined && this.#firstWhenCached === first) return this.#cachedFileContents;
    // The size of the file limits the number of runs.
    const cachedFileContents = new RevisionMetadataTable({ runsMax: Number.POSITIVE_INFINITY });
    try {
      for (const file of this.#file?.read() ?? [])
        for (const block of decodeBlocks(file)) cachedFileContents.restore(block);
    } catch (error) {
      this.#logger.warn("cannot read when revisions were made", { error: String(error) });
    }
    this.#cachedFileContents = cachedFileContents;
    this.#firstWhenCached = first;
    this.#cacheExpiry?.cancel();
    this.#cacheExpiry = this.#clock.after(readCacheMs, () => {
      this.#cachedFileContents = undefined;
    });
    return cachedFileContents;
  }

  async #write(): Promise<void> {
    const block = this.#isWriting ? undefined : this.#file && this.#metadata.takeUnwritten();
    if (block === undefined) return;
    this.#isWriting = true;
    try {
      await this.#file?.append(block);
      this.#hasFailed = false;
    } catch (error) {
      this.#failed(error);
    }
    this.#isWriting = false;
  }

  /**
   * After a failed write, as on a full disk, the metadata is kept until a restart. Repeated failures are logged once.
   */
  #failed(error: unknown): void {
    if (!this.#hasFailed) this.#logger.warn("cannot write down when revisions were made", { error: String(error) });
    this.#hasFailed = true;
  }
}
