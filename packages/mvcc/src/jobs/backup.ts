import { withCode } from "@quorate/common";
import { SharedFile } from "../body/file/file-calls.js";
import { backupPath, fileBytes, readChunks } from "../body/file/files.js";
import { failureFault, isDamage } from "../body/failures.js";
import type { Runtime } from "../body/threads/runtime.js";
import { MvccError } from "../mvcc-error.js";
import { inspectDatabase } from "../offline/inspect-database.js";
import type { Backup, CopyProgram, MvccPorts, ScrubOptions, ScrubResult, StoreCopy } from "../mvcc.js";
import { StreamedCopy } from "./streamed-copy.js";
import type { MvccTelemetry } from "./telemetry.js";

/**
 * Keeps the rows of the history as they are, from when it resolves until its result is called.
 * @param signal ends the wait for a compaction that has to come first.
 * @param awaited is called when a compaction has to wait.
 */
export type FreezeHistory = (signal: AbortSignal, awaited?: () => void) => Promise<() => void>;

type Parts = Readonly<{ path: string; runtime: Runtime; telemetry: MvccTelemetry; ports: MvccPorts }>;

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
    return this.#copy(freeze, [signal], async (to, either) => {
      const checksums = await this.#parts.runtime.run("copy", await this.#prepare(to), { signal: either });
      const { applied, revision, bucket } = inspectDatabase(to);
      return { ...this.#copiedFile(to, checksums), path: to, applied, revision, bucket };
    });
  }

  /** As `make`, in the form that a program writes. */
  async copy(program: CopyProgram, freeze: FreezeHistory, signal: AbortSignal | undefined): Promise<StoreCopy> {
    this.#transactions++;
    try {
      return await this.#copy(freeze, [signal], async (to, either) => {
        await this.#parts.runtime.runProgram(program, await this.#prepare(to), { signal: either });
        return this.#copiedFile(to, undefined);
      });
    } finally {
      this.#transactions--;
    }
  }

  /** @see Mvcc.stream. Without threads it is a file. */
  async stream(program: CopyProgram, freeze: FreezeHistory, signal: AbortSignal | undefined): Promise<StoreCopy> {
    if (this.#parts.runtime.kind !== "threaded") return this.copy(program, freeze, signal);
    const to = backupPath(this.#parts.path, ++this.#count);
    const copy = new StreamedCopy(to);
    const request = { from: this.#parts.path, to, ring: copy.memory };
    const making = this.#copy(
      (either) => freeze(either, () => copy.hurry()),
      [signal, copy.signal],
      (_, either) =>
        this.#parts.runtime.runProgram(program, request, { signal: either, receive: copy.receive.bind(copy) }),
      to,
    );
    await copy.start(making);
    return copy;
  }

  /** @see Mvcc.scrub */
  scrub({ signal, onProgress }: ScrubOptions): Promise<ScrubResult> {
    const { path, runtime } = this.#parts;
    return this.#whileRunning([signal], async (either) => {
      try {
        return await runtime.run("scrub", path, { signal: either, receive: onProgress });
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
    const { path, runtime, telemetry } = this.#parts;
    const { clock } = this.#parts.ports;
    return this.#whileRunning(signals, async (signal) => {
      const span = telemetry.start("mvcc.backup", {});
      const startMs = clock.monotonicMs();
      let thaw: (() => void) | undefined;
      try {
        thaw = await freeze(signal);
        signal.throwIfAborted();
        const made = await write(to, signal);
        telemetry.end(span, undefined);
        telemetry.countBackup((clock.monotonicMs() - startMs) / 1000);
        return made;
      } catch (cause) {
        await runtime.files.remove(to);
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

  /** Creates the empty file of a copy. */
  async #prepare(to: string): Promise<Readonly<{ from: string; to: string }>> {
    const { files } = this.#parts.runtime;
    await files.remove(to);
    await files.close(await files.open(to, "wx"));
    return { from: this.#parts.path, to };
  }

  #copiedFile(path: string, checksums: readonly number[] | undefined): StoreCopy {
    const [{ files }, { clock, pacing }] = [this.#parts.runtime, this.#parts.ports];
    /** Opened by the first reader: SQLite may look into the file before. */
    let file: SharedFile | undefined;
    let closing: Promise<unknown> | undefined;
    const checkOpen = (): void => {
      if (closing !== undefined) throw withCode("mvcc/copy-closed", new Error("the copy is closed"));
    };
    return {
      sizeBytes: fileBytes(path),
      async *chunks(bytes, fromByte = 0) {
        checkOpen();
        file ??= new SharedFile(files, files.open(path, "r"));
        let fromMs = clock.monotonicMs();
        for await (const chunk of readChunks(file, { bytes, fromByte, checksums })) {
          await pacing?.rest(clock.monotonicMs() - fromMs);
          yield chunk;
          checkOpen();
          fromMs = clock.monotonicMs();
        }
      },
      close() {
        closing ??= Promise.all([files.remove(path), file?.close()]);
      },
    };
  }
}
