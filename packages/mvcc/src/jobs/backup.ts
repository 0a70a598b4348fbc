import type { Clock, Revision } from "@quorate/common";
import { CopyThread, ownCopy } from "../body/copy-thread.js";
import {
  backupPath,
  createEmptyAside,
  createPrivateFile,
  fileBytes,
  PieceFile,
  removeAside,
  removeFile,
} from "../body/files.js";
import { failureFault } from "../body/failures.js";
import { MvccError } from "../mvcc-error.js";
import { type DatabaseFacts, inspectDatabase } from "../offline/inspect-database.js";
import type { Backup, CopyProgram, EntryId, StoreCopy } from "../mvcc.js";
import type { MvccTelemetry } from "./telemetry.js";

/**
 * Makes consistent copies of the database beside it while it is written to. The copy is a compact
 * file of its own.
 */
export class Backups {
  readonly #path: string;
  readonly #usesThread: boolean;
  readonly #telemetry: MvccTelemetry;
  readonly #clock: Clock;
  readonly #running = new Map<Promise<unknown>, AbortController>();
  #count = 0;

  constructor(parts: { path: string; usesThread: boolean; telemetry: MvccTelemetry; clock: Clock }) {
    this.#path = parts.path;
    this.#usesThread = parts.usesThread;
    this.#telemetry = parts.telemetry;
    this.#clock = parts.clock;
  }

  /** Whether a copy is reading the database. */
  get isCopying(): boolean {
    return this.#running.size > 0;
  }

  /**
   * @throws the signal's reason, what `stop` was told, or an MvccError that says why there is no
   * copy, such as "mvcc/no-space". The temporary file is gone then.
   */
  make(signal: AbortSignal | undefined): Promise<Backup> {
    return this.#whileRunning(ownCopy, signal, (copy) => new DatabaseBackup(copy));
  }

  /** As `make`, in the form that a program writes. */
  copy(program: CopyProgram, signal: AbortSignal | undefined): Promise<StoreCopy> {
    return this.#whileRunning(program, signal, (copy) => copy);
  }

  async #whileRunning<T>(
    program: CopyProgram,
    signal: AbortSignal | undefined,
    finish: (copy: CopiedFile) => T,
  ): Promise<T> {
    const stopping = new AbortController();
    const either = signal === undefined ? stopping.signal : AbortSignal.any([signal, stopping.signal]);
    const making = this.#write(program, either, finish);
    this.#running.set(making, stopping);
    try {
      return await making;
    } finally {
      this.#running.delete(making);
    }
  }

  /**
   * Ends the copies that are being made, and waits until nothing reads the database for them any
   * more. Those that are made stay.
   */
  async stop(error: Error): Promise<void> {
    for (const stopping of this.#running.values()) stopping.abort(error);
    await Promise.allSettled([...this.#running.keys()]);
  }

  async #write<T>(program: CopyProgram, signal: AbortSignal, finish: (copy: CopiedFile) => T): Promise<T> {
    signal.throwIfAborted();
    const to = backupPath(this.#path, ++this.#count);
    const span = this.#telemetry.start("mvcc.backup", {});
    const startMs = this.#clock.monotonicMs();
    try {
      if (this.#usesThread) {
        await createEmptyAside(to);
        signal.throwIfAborted();
        await new CopyThread(program.thread, { from: this.#path, to }).finished(signal);
      } else {
        removeFile(to);
        createPrivateFile(to);
        program.write({ from: this.#path, to });
      }
      signal.throwIfAborted();
      const made = finish(new CopiedFile(to, this.#usesThread));
      this.#telemetry.end(span, undefined);
      this.#telemetry.countBackup((this.#clock.monotonicMs() - startMs) / 1000);
      return made;
    } catch (cause) {
      for (const file of [to, `${to}-journal`]) {
        if (this.#usesThread) await removeAside(file);
        else removeFile(file);
      }
      const error =
        signal.aborted || cause instanceof MvccError ? cause : new MvccError(failureFault(to, cause), { cause });
      this.#telemetry.fail(span, error as Error);
      throw error;
    }
  }
}

class CopiedFile implements StoreCopy {
  readonly path: string;
  readonly sizeBytes: number;
  readonly #readsAside: boolean;
  /** Opened by the first reader: SQLite may look into the file before. */
  #file: PieceFile | undefined;
  #isClosed = false;

  constructor(path: string, readsAside: boolean) {
    this.path = path;
    this.#readsAside = readsAside;
    this.sizeBytes = fileBytes(path);
  }

  async *chunks(bytes: number, fromByte = 0): AsyncGenerator<Uint8Array> {
    if (this.#isClosed) throw new Error("the copy is closed");
    this.#file ??= new PieceFile(this.path, { readsAside: this.#readsAside });
    yield* this.#file.pieces(bytes, fromByte);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#readsAside) void removeAside(this.path);
    else removeFile(this.path);
    this.#file?.close();
  }
}

class DatabaseBackup implements Backup {
  readonly #copy: CopiedFile;
  readonly #facts: DatabaseFacts;

  constructor(copy: CopiedFile) {
    this.#copy = copy;
    this.#facts = inspectDatabase(copy.path);
  }

  get sizeBytes(): number {
    return this.#copy.sizeBytes;
  }

  get path(): string {
    return this.#copy.path;
  }

  get applied(): EntryId {
    return this.#facts.applied;
  }

  get revision(): Revision {
    return this.#facts.revision;
  }

  bucket(name: string): ReadonlyMap<string, Uint8Array> {
    return this.#facts.bucket(name);
  }

  chunks(bytes: number, fromByte?: number): AsyncIterable<Uint8Array> {
    return this.#copy.chunks(bytes, fromByte);
  }

  close(): void {
    this.#copy.close();
  }
}
