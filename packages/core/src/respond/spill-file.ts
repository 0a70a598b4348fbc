import { crc32 } from "node:zlib";
import type { MvccError } from "@quorate/mvcc";
import { type FileUse, type MemberStore, openScratch, SharedFile } from "@quorate/mvcc/internal";
import { lengthOf } from "@quorate/state-machine";

/** Dirty pages would count against a container's memory, and delay the syncs of the WAL. */
const syncEveryBytes = 4 * 1024 * 1024;

/** `bytes` is the disk space to reserve. `cancel` is called if the store revokes the reservation. */
export type SpillRequest = Readonly<{ bytes: number; cancel(error: MvccError): void }>;

/**
 * An unlinked temporary file for the rest of a response whose slow client would delay a compaction. It is written
 * completely and then read once, one call at a time.
 */
export class SpillFile {
  /** Resolves to false if the disk space is not granted, or the file cannot be opened. */
  readonly opened: Promise<boolean>;
  readonly #store: MemberStore;
  readonly #spaceReservation: FileUse;
  readonly #closing = new AbortController();
  readonly #chunks: Readonly<{ position: number; length: number; checksum: number }>[] = [];
  #file: SharedFile | undefined;
  #writtenBytes = 0;
  #syncedBytes = 0;
  #readChunks = 0;

  constructor(mvcc: MemberStore, request: SpillRequest & Readonly<{ client: string }>) {
    this.#store = mvcc;
    this.#spaceReservation = { ...request, kind: "spill", purpose: "client" };
    this.opened = this.#open();
  }

  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  async append(parts: readonly Uint8Array[], { isLast }: { isLast: boolean }): Promise<void> {
    const [position, length] = [this.#writtenBytes, lengthOf(parts)];
    const bytes = Buffer.concat(parts, length);
    this.#chunks.push({ position, length, checksum: crc32(bytes) });
    this.#writtenBytes += length;
    await this.#file?.use(async (files, file) => {
      if ((await files.write(file, [bytes], position)) < length) throw new Error("the disk is full");
      if (this.#writtenBytes - this.#syncedBytes < syncEveryBytes) return;
      this.#syncedBytes = this.#writtenBytes;
      await files.sync(file);
    });
    if (isLast) this.#store.owner.written(this.#spaceReservation);
  }

  /** Reads and verifies the next chunk. Each chunk is what one call of `append` has written. */
  async read(): Promise<Uint8Array> {
    const { position = 0, length = 0, checksum } = this.#chunks[this.#readChunks++] ?? {};
    const bytes = Buffer.allocUnsafeSlow(length);
    if ((await this.#file?.read(bytes, position)) === length && crc32(bytes) === checksum) return bytes;
    throw new Error("the file has been corrupted on disk");
  }

  close(): void {
    this.#closing.abort();
    void this.opened.then(() => this.#file?.close()).then(() => this.#store.owner.release(this.#spaceReservation));
  }

  async #open(): Promise<boolean> {
    const { owner, files } = this.#store;
    try {
      await owner.acquire(this.#spaceReservation, this.#closing.signal);
      const opening = openScratch(files, this.#store.temporaryPath());
      this.#file = new SharedFile(files, opening);
      await opening;
      return true;
    } catch {
      owner.release(this.#spaceReservation);
      return false;
    }
  }
}
