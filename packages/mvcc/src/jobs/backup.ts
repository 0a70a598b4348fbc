import { withCode } from "@quorate/common/internal";
import { SharedFile } from "../backend/file/file-calls.js";
import { backupPath, fileBytes, readChunks } from "../backend/file/files.js";
import { freeInSteps, reopenRemoved } from "../backend/file/free-in-steps.js";
import { faultOfFailure, isCorruptionError } from "../backend/failures.js";
import type { Runtime } from "../backend/threads/runtime.js";
import { MvccError } from "../mvcc-error.js";
import { inspectDatabase } from "../offline/inspect-database.js";
import type { Backup, CopyProgram, CopyRequest, MvccPorts, ScrubOptions, ScrubResult, StoreCopy } from "../mvcc.js";
import type { FileUse, FileOwner } from "../owner/file-owner.js";
import { StreamedCopy } from "./streamed-copy.js";
import type { MvccTelemetry } from "./telemetry.js";

/** `bytes` is an estimate. `afterRunningJob` resolves when the job that may still be changing rows has ended. */
export type CopyJobOptions = Pick<FileUse, "purpose" | "client" | "bytes"> &
  Readonly<{ signal: AbortSignal | undefined; afterRunningJob(): Promise<void> }>;

type Parts = Readonly<{ path: string; owner: FileOwner; runtime: Runtime; telemetry: MvccTelemetry; ports: MvccPorts }>;

/**
 * Work that reads the whole database through a connection of its own while it is written to: copies, and scrubs, which
 * verify the file. Each first acquires a `FileUse` from the `owner`, the lock manager for the file and its disk space.
 */
export class Backups {
  readonly #parts: Parts;
  readonly #running = new Map<Promise<unknown>, AbortController>();
  /** The number of temporary paths handed out, which makes each one unique. */
  #count = 0;
  /** The number of running copy programs, each of which may hold a read transaction. */
  #transactions = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether a copy may be holding an older state of the database. */
  get isCopying(): boolean {
    return this.#transactions > 0;
  }

  /**
   * @throws the signal's reason, the error passed to `stop`, or an MvccError such as "mvcc/no-space".
   * The temporary file has been removed then.
   */
  make(copyOptions: CopyJobOptions): Promise<Backup> {
    return this.#write("copy", copyOptions, async (request, signal) => {
      const checksums = await this.#parts.runtime.run("copy", request, { signal });
      const { applied, revision, bucket } = inspectDatabase(request.to);
      return { checksums, applied, revision, bucket };
    });
  }

  /** Like `make`, but `program` writes the copy in its own format. */
  copy(program: CopyProgram, copyOptions: CopyJobOptions, kind: "copy" | "stream" = "copy"): Promise<StoreCopy> {
    return this.#write(kind, copyOptions, async (request, signal) => {
      this.#transactions++;
      await this.#parts.runtime.runProgram(program, request, { signal }).finally(() => this.#transactions--);
      return { checksums: undefined };
    });
  }

  /** @see Mvcc.stream. Without threads, it falls back to a temporary file. */
  async stream(program: CopyProgram, copyOptions: CopyJobOptions): Promise<StoreCopy> {
    const { path: from, runtime, owner } = this.#parts;
    if (runtime.kind !== "threaded") return this.copy(program, copyOptions, "stream");
    const to = this.temporaryPath();
    const copy = new StreamedCopy(to, owner, copyOptions.client);
    const fileUse: FileUse = {
      ...copyOptions,
      kind: "stream",
      applyPressure: copy.applyPressure.bind(copy),
      cancel: copy.stop.bind(copy),
    };
    const writing = this.#copy({ ...copyOptions, fileUse, to, stopped: copy.signal }, (signal) =>
      runtime.runProgram(program, { from, to, ring: copy.memory }, { signal, receive: copy.receive.bind(copy) }),
    );
    await copy.start(writing.then(() => owner.release(fileUse)));
    return copy;
  }

  /** @see Mvcc.scrub */
  scrub(options: ScrubOptions, afterRunningJob: CopyJobOptions["afterRunningJob"]): Promise<ScrubResult> {
    const { path, runtime, owner } = this.#parts;
    const stopping = new AbortController();
    const fileUse: FileUse = { kind: "scrub", cancel: (error) => stopping.abort(error) };
    return this.#whileRunning([options.signal, stopping.signal], async (signal) => {
      try {
        await owner.acquire(fileUse, signal);
        // The running job may be replacing the file.
        if (owner.fileUses.some(({ kind }) => kind === "rewrite")) await afterRunningJob();
        return await runtime.run("scrub", path, { signal, receive: options.onProgress });
      } catch (cause) {
        throw signal.aborted ? cause : new MvccError(faultOfFailure(path, cause), { cause });
      } finally {
        owner.release(fileUse);
      }
    });
  }

  temporaryPath(): string {
    return backupPath(this.#parts.path, ++this.#count);
  }

  /**
   * Aborts the running copies and scrubs, and waits until they no longer read the database. Finished copies remain.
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

  /**
   * The steps that all copies share: the tracing span, and acquiring the file. `fileUse` stays held unless the copy
   * fails.
   */
  #copy<T>(
    {
      fileUse,
      to,
      stopped,
      ...copyOptions
    }: CopyJobOptions & Readonly<{ fileUse: FileUse; to: string; stopped: AbortSignal }>,
    write: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { path, runtime, owner, telemetry } = this.#parts;
    const { clock } = this.#parts.ports;
    return this.#whileRunning([copyOptions.signal, stopped], async (signal) => {
      const span = telemetry.start("mvcc.backup", {});
      const startMs = clock.monotonicMs();
      try {
        // Checked first, because `acquire` may cancel other copies.
        if (fileUse.purpose === "peer") await owner.checkSpaceForPeer(fileUse.bytes ?? 0);
        await owner.acquire(fileUse, signal);
        await copyOptions.afterRunningJob();
        signal.throwIfAborted();
        const made = await write(signal);
        telemetry.end(span, undefined);
        telemetry.countBackup((clock.monotonicMs() - startMs) / 1000);
        return made;
      } catch (cause) {
        await runtime.files.remove(to);
        owner.release(fileUse);
        // Corruption is found in the copy, but it comes from the original, so the error names the original.
        const isKnown = signal.aborted || (cause instanceof MvccError && !isCorruptionError(cause));
        const error = isKnown
          ? cause
          : new MvccError(faultOfFailure(isCorruptionError(cause) ? path : to, cause), { cause });
        telemetry.fail(span, error as Error);
        throw error;
      }
    });
  }

  #write<Metadata extends { checksums: readonly number[] | undefined }>(
    kind: "copy" | "stream",
    copyOptions: CopyJobOptions,
    write: (request: CopyRequest, signal: AbortSignal) => Promise<Metadata>,
  ): Promise<StoreCopy & Metadata> {
    const { path: from, runtime, owner } = this.#parts;
    const [to, stopping] = [this.temporaryPath(), new AbortController()];
    const fileUse: FileUse = { ...copyOptions, kind, cancel: (error) => stopping.abort(error) };
    return this.#copy({ ...copyOptions, fileUse, to, stopped: stopping.signal }, async (signal) => {
      await runtime.files.remove(to);
      await runtime.files.close(await runtime.files.open(to, "wx"));
      const metadata = await write({ from, to }, signal);
      signal.throwIfAborted();
      const copy = this.#copiedFile(to, metadata.checksums, { fileUse, cancelled: stopping.signal });
      stopping.signal.addEventListener("abort", copy.close);
      owner.written(fileUse, copy.sizeBytes);
      return { ...metadata, ...copy, path: to };
    });
  }

  #copiedFile(
    path: string,
    checksums: readonly number[] | undefined,
    { fileUse, cancelled }: Readonly<{ fileUse: FileUse; cancelled: AbortSignal }>,
  ): StoreCopy {
    const [{ files }, { clock, pacing }, { owner }] = [this.#parts.runtime, this.#parts.ports, this.#parts];
    const sizeBytes = fileBytes(path);
    /** Opened only by the first reader, because SQLite may inspect the file before that. */
    let file: SharedFile | undefined;
    let closing: Promise<unknown> | undefined;
    const checkOpen = (): void => {
      if (closing !== undefined) throw withCode("mvcc/copy-closed", new Error("the copy is closed"));
    };
    const remove = async (): Promise<void> => {
      // With `pacing`, a large file is freed in small steps, unless the next copy may need its space.
      const isPaced = pacing !== undefined && !cancelled.aborted && (await owner.hasSpaceBeside(sizeBytes));
      if (!isPaced) return void (await Promise.all([files.remove(path), file?.close()]));
      // The copy is no longer needed, so a peer's next copy may cancel this slow removal and take the space.
      Object.assign(fileUse, { purpose: undefined });
      file ??= new SharedFile(files, files.open(path, "r"));
      const removed = await file
        .use((_, descriptor) => files.remove(path).then(() => reopenRemoved(descriptor)))
        .catch(() => files.remove(path));
      await file.close();
      if (removed) await freeInSteps(removed, clock, cancelled);
    };
    return {
      sizeBytes,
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
        closing ??= remove().then(() => owner.release(fileUse));
      },
    };
  }
}
