import { assert, type Clock, type Pacing, type Revision, withCode } from "@quorate/common";
import { CopyThread, ownCopy } from "../body/threads/copy-thread.js";
import {
  backupPath,
  createEmptyAside,
  createPrivateFile,
  fileBytes,
  PieceFile,
  removeAside,
  removeFile,
} from "../body/file/files.js";
import { failureFault, isDamage } from "../body/failures.js";
import { scrubDatabase } from "../body/verify/scrub.js";
import { MvccError } from "../mvcc-error.js";
import { type DatabaseFacts, inspectDatabase } from "../offline/inspect-database.js";
import type { Backup, CopyProgram, CopyRequest, EntryId, ScrubOptions, ScrubResult, StoreCopy } from "../mvcc.js";
import { StreamedCopy } from "./streamed-copy.js";
import type { MvccTelemetry } from "./telemetry.js";

/**
 * Keeps the rows of the history as they are, from when it resolves until its result is called.
 * @param signal ends the wait for a compaction that has to come first.
 * @param awaited is called when a compaction has to wait.
 */
export type FreezeHistory = (signal: AbortSignal, awaited?: () => void) => Promise<() => void>;

type Parts = Readonly<{
  path: string;
  usesThread: boolean;
  telemetry: MvccTelemetry;
  clock: Clock;
  pacing: Pacing | undefined;
}>;

/** Work that reads the whole database through a connection of its own while it is written to: copies and scrubs. */
export class Backups {
  readonly #parts: Parts;
  readonly #running = new Map<Promise<unknown>, AbortController>();
  #count = 0;
  #transactions = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether a copy may be holding an older state of the database. */
  get isCopying(): boolean {
    return this.#transactions > 0;
  }

  /**
   * @throws the signal's reason, what `stop` was told, or an MvccError that says why there is no
   * copy, such as "mvcc/no-space". The temporary file is gone then.
   */
  make(freeze: FreezeHistory, signal: AbortSignal | undefined): Promise<Backup> {
    return this.#copy(freeze, [signal], (to, either) =>
      this.#write(ownCopy, to, either, (copy) => new DatabaseBackup(copy)),
    );
  }

  /** As `make`, in the form that a program writes. */
  async copy(program: CopyProgram, freeze: FreezeHistory, signal: AbortSignal | undefined): Promise<StoreCopy> {
    this.#transactions++;
    try {
      return await this.#copy(freeze, [signal], (to, either) => this.#write(program, to, either, (copy) => copy));
    } finally {
      this.#transactions--;
    }
  }

  /** @see Mvcc.stream. Without threads it is a file. */
  async stream(program: CopyProgram, freeze: FreezeHistory, signal: AbortSignal | undefined): Promise<StoreCopy> {
    if (!this.#parts.usesThread) return this.copy(program, freeze, signal);
    const to = backupPath(this.#parts.path, ++this.#count);
    const copy = new StreamedCopy(to);
    const request = { ...this.#requestFor(to), ring: copy.memory };
    const making = this.#copy(
      (either) => freeze(either, () => copy.hurry()),
      [signal, copy.signal],
      (_, either) => new CopyThread(program.thread, request, (message) => copy.receive(message)).finished(either),
      to,
    );
    await copy.start(making);
    return copy;
  }

  /** @see Mvcc.scrub */
  scrub({ signal, onProgress = () => {} }: ScrubOptions): Promise<ScrubResult> {
    const { path, usesThread, pacing } = this.#parts;
    return this.#whileRunning([signal], async (either) => {
      try {
        if (!usesThread) return scrubDatabase({ scrubbed: path, pacing: undefined }, onProgress);
        let result: ScrubResult | undefined;
        const receive = (message: number | ScrubResult): void => {
          if (typeof message === "number") onProgress(message);
          else result = message;
        };
        await new CopyThread(ownCopy.thread, { scrubbed: path, pacing: pacing?.memory }, receive).finished(either);
        assert(result !== undefined, "a scrub that ends has a result");
        return result;
      } catch (cause) {
        throw either.aborted ? cause : new MvccError(failureFault(path, cause), { cause });
      }
    });
  }

  /**
   * Ends the copies that are being made and the scrubs, and waits until nothing reads the database for
   * them any more. Copies that are made stay.
   */
  async stop(error: Error): Promise<void> {
    for (const stopping of this.#running.values()) stopping.abort(error);
    await Promise.allSettled([...this.#running.keys()]);
  }

  async #whileRunning<T>(
    signals: readonly (AbortSignal | undefined)[],
    run: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const stopping = new AbortController();
    const either = AbortSignal.any([...signals.filter((signal) => signal !== undefined), stopping.signal]);
    either.throwIfAborted();
    const running = run(either);
    this.#running.set(running, stopping);
    try {
      return await running;
    } finally {
      this.#running.delete(running);
    }
  }

  /** What all copies have in common: the frozen history, the span, and the removal of `to` after a failure. */
  #copy<T>(
    freeze: FreezeHistory,
    signals: readonly (AbortSignal | undefined)[],
    write: (to: string, signal: AbortSignal) => Promise<T>,
    to = backupPath(this.#parts.path, ++this.#count),
  ): Promise<T> {
    const { path, usesThread, telemetry, clock } = this.#parts;
    return this.#whileRunning(signals, async (signal) => {
      const span = telemetry.start("mvcc.backup", {});
      const startMs = clock.monotonicMs();
      let thaw: (() => void) | undefined;
      try {
        // Without threads, nothing else runs while the copy is made.
        if (usesThread) thaw = await freeze(signal);
        signal.throwIfAborted();
        const made = await write(to, signal);
        telemetry.end(span, undefined);
        telemetry.countBackup((clock.monotonicMs() - startMs) / 1000);
        return made;
      } catch (cause) {
        if (usesThread) await removeAside(to);
        else removeFile(to);
        // The copy is verified, but what is wrong with it comes from the original.
        const isKnown = signal.aborted || (cause instanceof MvccError && !isDamage(cause));
        const error = isKnown ? cause : new MvccError(failureFault(isDamage(cause) ? path : to, cause), { cause });
        telemetry.fail(span, error as Error);
        throw error;
      } finally {
        thaw?.();
      }
    });
  }

  async #write<T>(program: CopyProgram, to: string, signal: AbortSignal, finish: (copy: CopiedFile) => T): Promise<T> {
    const { path, usesThread } = this.#parts;
    let checksums: readonly number[] | undefined;
    const receive = (message: readonly number[]): void => {
      if (program === ownCopy) checksums = message;
    };
    if (usesThread) {
      await createEmptyAside(to);
      signal.throwIfAborted();
      await new CopyThread(program.thread, this.#requestFor(to), receive).finished(signal);
      if (program === ownCopy && checksums === undefined)
        throw withCode("mvcc/thread-ended", new Error("the thread ended before the copy was verified"));
    } else {
      removeFile(to);
      createPrivateFile(to);
      program.write({ from: path, to });
    }
    signal.throwIfAborted();
    return finish(new CopiedFile(to, checksums, this.#parts));
  }

  #requestFor(to: string): CopyRequest {
    return { from: this.#parts.path, to, pacing: this.#parts.pacing?.memory };
  }
}

class CopiedFile implements StoreCopy {
  readonly path: string;
  readonly sizeBytes: number;
  readonly #readsAside: boolean;
  readonly #checksums: readonly number[] | undefined;
  readonly #ports: Pick<Parts, "clock" | "pacing">;
  /** Opened by the first reader: SQLite may look into the file before. */
  #file: PieceFile | undefined;
  #isClosed = false;

  constructor(
    path: string,
    checksums: readonly number[] | undefined,
    parts: Pick<Parts, "usesThread" | "clock" | "pacing">,
  ) {
    this.#checksums = checksums;
    this.#ports = parts;
    this.path = path;
    this.#readsAside = parts.usesThread;
    this.sizeBytes = fileBytes(path);
  }

  async *chunks(bytes: number, fromByte = 0): AsyncGenerator<Uint8Array> {
    if (this.#isClosed) throw withCode("mvcc/copy-closed", new Error("the copy is closed"));
    this.#file ??= new PieceFile(this.path, { readsAside: this.#readsAside, checksums: this.#checksums });
    const { clock, pacing } = this.#ports;
    let fromMs = clock.monotonicMs();
    for await (const piece of this.#file.pieces(bytes, fromByte)) {
      await pacing?.rest(clock.monotonicMs() - fromMs);
      yield piece;
      fromMs = clock.monotonicMs();
    }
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
