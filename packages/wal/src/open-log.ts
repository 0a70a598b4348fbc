import { resolve as resolvePath } from "node:path";
import { checkInteger, checkType, type LogIndex } from "@quorate/common";
import { checkPath, equalBytes, type Span, toBytes, withCode } from "@quorate/common/internal";
import { OperationSpans } from "@quorate/common/internal/tracing";
import { scanEntries } from "./entry-scanner.js";
import type { Log, LogOptions, LogRecord } from "./log.js";
import { openWal } from "./open-wal.js";
import { RealDisk } from "./real-disk.js";
import type { Wal, WalPorts } from "./wal.js";
import { ioError, WalError } from "./wal-error.js";

/** The WAL metadata that marks a log of `openLog`. Its entries are never overwritten, which `entries` relies on. */
const metadata = Buffer.from("append-only");

/**
 * Opens an append-only log with promises, and creates its directory if necessary.
 * A storage failure does not end the process: it rejects the waiting writes and all later calls.
 * @throws WalError as `openWal` does, and "wal/foreign" for a log that `openWal` created.
 */
export async function openLog(
  directory: string,
  options: LogOptions = {},
  ports: Partial<Omit<WalPorts, "disk">> = {},
): Promise<Log> {
  checkPath(directory, "directory");
  checkType(options, "options", "object");
  let log: PromiseLog | undefined;
  const fatal = (error: Error): void => {
    log?.fail(error);
    ports.fatal?.(error);
  };
  const settings = { ...options, thread: options.thread ?? true, directory: resolvePath(directory), metadata };
  const { wal, recovered } = await openWal(settings, { ...ports, fatal });
  if (!equalBytes(recovered.metadata, metadata)) {
    await wal.close();
    throw new WalError({
      code: "wal/foreign",
      file: directory,
      reason: "openWal created this log; open it with openWal",
    });
  }
  const snapshot = recovered.snapshot && {
    index: recovered.snapshot.index,
    data: Buffer.from(recovered.snapshot.data),
  };
  const spans = new OperationSpans("@quorate/wal", ports.tracer);
  log = new PromiseLog(
    { wal, spans },
    settings.directory,
    recovered.entries.at(-1)?.index ?? snapshot?.index ?? 0,
    snapshot,
  );
  return log;
}

class PromiseLog implements Log {
  readonly #wal: Wal;
  readonly #spans: OperationSpans;
  readonly #directory: string;
  /** Rejects each write that is not on disk yet. */
  readonly #pending = new Set<(error: Error) => void>();
  #lastIndex: number;
  #snapshot: LogRecord | undefined;
  /**
   * The last appended index, and the last that a snapshot covers. Unlike `#lastIndex` and `#snapshot`, they include
   * pending writes.
   */
  #appendedIndex: number;
  #coveredIndex: number;
  #failure: Error | undefined;
  #closing: Promise<void> | undefined;

  constructor(
    { wal, spans }: { wal: Wal; spans: OperationSpans },
    directory: string,
    lastIndex: number,
    snapshot: LogRecord | undefined,
  ) {
    this.#wal = wal;
    this.#spans = spans;
    this.#directory = directory;
    this.#lastIndex = this.#appendedIndex = lastIndex;
    this.#snapshot = snapshot;
    this.#coveredIndex = snapshot?.index ?? 0;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  get snapshot(): LogRecord | undefined {
    return this.#snapshot;
  }

  async append(data: Parameters<Log["append"]>[0], ...more: unknown[]): Promise<number> {
    if (more.length > 0)
      throw withCode("argument/invalid", new TypeError("append takes one argument; pass several entries as an array"));
    return this.#spans.run("wal.append", (span) => this.#append(data, span));
  }

  async #append(data: Parameters<Log["append"]>[0], span: Span | undefined): Promise<number> {
    const first = this.#appendedIndex + 1;
    const entries = Array.from(Array.isArray(data) ? data : [data], (one, position) => ({
      index: (first + position) as LogIndex,
      data: toBytes(one, "data"),
    }));
    const last = first + entries.length - 1;
    span?.setAttributes({ "wal.index": first, "wal.entries": entries.length });
    await this.#write((done) => {
      this.#wal.append({ entries, mustSync: true }, () => {
        this.#lastIndex = last;
        done();
      });
      this.#appendedIndex = last;
    });
    return last;
  }

  entries(from?: number): IterableIterator<LogRecord> {
    this.#checkUsable();
    const oldest = (this.#snapshot?.index ?? 0) + 1;
    if (from !== undefined) checkInteger(from, "from", oldest);
    return readEntries(this.#directory, from ?? oldest, this.#lastIndex);
  }

  saveSnapshot(index: number, data: string | Uint8Array = ""): Promise<void> {
    return this.#spans.run("wal.snapshot", () => this.#saveSnapshot(index, data));
  }

  async #saveSnapshot(index: number, data: string | Uint8Array): Promise<void> {
    checkInteger(index, "index", this.#coveredIndex);
    if (index > this.#appendedIndex) {
      throw withCode(
        "argument/out-of-range",
        new RangeError(`index must be at most ${this.#appendedIndex}, that of the last entry, but is ${index}`),
      );
    }
    const snapshot = { index: index as LogIndex, data: Buffer.from(toBytes(data, "data")) };
    await this.#write((done) => {
      this.#wal.saveSnapshot(snapshot, () => {
        this.#snapshot = snapshot;
        if (this.#closing === undefined) this.#wal.release(snapshot.index);
        done();
      });
      this.#coveredIndex = index;
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#wal.close().then(() => this.fail(new WalError({ code: "wal/closed" })));
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  fail(error: Error): void {
    this.#failure ??= error;
    for (const reject of this.#pending) reject(error);
    this.#pending.clear();
  }

  #checkUsable(): void {
    if (this.#closing !== undefined) throw new WalError({ code: "wal/closed" });
    if (this.#failure !== undefined) throw this.#failure;
  }

  #write(start: (done: () => void) => void): Promise<void> {
    this.#checkUsable();
    return new Promise((resolve, reject) => {
      start(() => {
        this.#pending.delete(reject);
        resolve();
      });
      this.#pending.add(reject);
    });
  }
}

function* readEntries(directory: string, from: number, to: number): Generator<LogRecord> {
  if (from > to) return;
  let next = from;
  for (const { entries } of scanBatches(directory, from)) {
    for (const { index, data } of entries) {
      if (index !== next) continue;
      // The copy keeps a retained entry from holding a whole read buffer in memory.
      yield { index, data: Buffer.from(data) };
      if (next++ === to) return;
    }
  }
  const reason = `entry ${next} is damaged, or was deleted after a snapshot`;
  throw new WalError({ code: "wal/io", file: directory, operation: "read", reason });
}

function* scanBatches(directory: string, from: number): ReturnType<typeof scanEntries> {
  try {
    yield* scanEntries({ directory, from }, { disk: new RealDisk() });
  } catch (error) {
    throw ioError("read", directory, error);
  }
}
