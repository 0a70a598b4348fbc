import { type Clock, giveAway, type Revision } from "@quorate/common";
import { type Pacing, withCode } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import type { Runtime } from "../backend/threads/runtime.js";
import type { DatabaseFile } from "../backend/file/database-file.js";
import { journalModeAt } from "../backend/file/foreign-log.js";
import { checkedChunkBytes } from "../backend/file/files.js";
import { openReadSnapshot } from "../backend/verify/live-check.js";
import type { EntryId, LiveBackup } from "../mvcc.js";
import { databaseMetadataOf } from "../offline/inspect-database.js";

export type LiveFileParts = Readonly<{
  path: string;
  runtime: Runtime;
  file: () => DatabaseFile;
  clock: Clock;
  /** Determines the pauses between reads, which leave the disk to other work. */
  pacing: Pacing | undefined;
  /** Called when the verification of the file fails. */
  checkFailed: (cause: unknown) => void;
}>;

/**
 * The database file itself as a backup. An open read transaction keeps checkpoints from changing it. Another thread
 * verifies it meanwhile, and the checksums of both readings must agree before the last chunk is released.
 */
export class LiveFile implements LiveBackup {
  readonly applied: EntryId;
  readonly revision: Revision;
  readonly sizeBytes: number;
  readonly bucket: LiveBackup["bucket"];
  readonly verified: Promise<void>;
  readonly released: Promise<void>;
  readBytes = 0;
  readonly #parts: LiveFileParts;
  readonly #stopping: AbortController;
  readonly #verifiedChecksums: Promise<readonly number[]>;
  readonly #readChecksums: number[] = [];

  /**
   * SQLite's log must be empty, and stay so until `onCheckStarted` is called.
   * @param stopping aborting it closes the backup, and readers throw its reason.
   */
  constructor(parts: LiveFileParts, stopping: AbortController, onCheckStarted: () => void) {
    this.#parts = parts;
    this.#stopping = stopping;
    const { descriptor } = parts.file();
    const db = openReadSnapshot(parts.path);
    try {
      ({ applied: this.applied, revision: this.revision, bucket: this.bucket } = databaseMetadataOf(db));
      this.sizeBytes =
        Number(db.pragma("page_count", { simple: true })) * Number(db.pragma("page_size", { simple: true }));
    } catch (error) {
      db.close();
      throw error;
    }
    const closed = Promise.withResolvers<void>();
    stopping.signal.addEventListener("abort", () => {
      db.close();
      closed.resolve();
    });
    const request = { checked: parts.path, descriptor, sizeBytes: this.sizeBytes };
    this.#verifiedChecksums = parts.runtime
      .run("check", request, { signal: stopping.signal, receive: onCheckStarted })
      .finally(onCheckStarted);
    this.verified = this.#verifiedChecksums.then(() => {});
    const fail = (error: unknown): void => {
      if (error === stopping.signal.reason) return;
      stopping.abort(error);
      parts.checkFailed(error);
    };
    this.released = this.verified.catch(fail).then(() => closed.promise);
  }

  async *chunks(bytes: number, fromByte = 0): AsyncGenerator<Uint8Array> {
    for (let at = fromByte - (fromByte % checkedChunkBytes); at < this.sizeBytes; at += checkedChunkBytes) {
      const chunk = await this.#read(at);
      const end = at + chunk.length;
      if (end === this.sizeBytes) {
        const expected = await this.#verifiedChecksums;
        if (this.#readChecksums.some((checksum, number) => checksum !== expected[number])) throw changed();
      }
      // Mark the copy's header as not in WAL mode, so that it can be opened without SQLite's log.
      if (at === 0) chunk.fill(1, journalModeAt, journalModeAt + 2);
      this.readBytes = Math.max(this.readBytes, end);
      for (let from = Math.max(0, fromByte - at); from < chunk.length; from += bytes) {
        yield from === 0 && bytes >= chunk.length ? giveAway(chunk) : chunk.subarray(from, from + bytes);
      }
    }
  }

  close(): void {
    this.#stopping.abort(withCode("mvcc/copy-closed", new Error("the copy was closed while it was read")));
  }

  async #read(at: number): Promise<Uint8Array> {
    const { file, clock, pacing } = this.#parts;
    const { signal } = this.#stopping;
    signal.throwIfAborted();
    const startMs = clock.monotonicMs();
    const chunk = Buffer.allocUnsafeSlow(Math.min(checkedChunkBytes, this.sizeBytes - at));
    const found = await file().read(chunk, at);
    signal.throwIfAborted(); // The file may have been written since.
    const [number, checksum] = [at / checkedChunkBytes, crc32c(chunk)];
    this.#readChecksums[number] ??= checksum;
    if (found < chunk.length || this.#readChecksums[number] !== checksum) throw changed();
    await pacing?.rest(clock.monotonicMs() - startMs);
    return chunk;
  }
}

function changed(): Error {
  return withCode("mvcc/copy-corrupt", new Error("the database file has changed on disk while it was sent"));
}
