import { WritableFile } from "./writable-file.js";
import { frameHeaderBytes, logHeaderBytes } from "../rewrite/rewrite-log.js";
import type { Connection } from "../format/schema.js";

/**
 * The most I/O that is queued at the disk at a time, which bounds how long a sync of the Raft WAL waits behind it.
 * Either limit takes 8 ms on a volume with 3,000 IOPS and 125 MiB/s.
 */
export const stepLimits = { operations: 24, bytes: 1024 * 1024 } as const;
/**
 * The number of log frames whose page numbers are sorted together. A log has more only if a reader has blocked
 * checkpoints.
 */
const sortedFramesMax = 262_144;

export type ByteRange = readonly [from: number, to: number];

/** Divides a completely dirty range into steps. */
export function* stepsOfRange([from, to]: ByteRange): Generator<ByteRange> {
  for (let at = from; at < to; at += stepLimits.bytes) yield [at, Math.min(at + stepLimits.bytes, to)];
}

/** Divides dirty pages into steps. Adjacent pages take one operation. @param pages ascending, counted from 1. */
export function* stepsOfPages(pages: Iterable<number>, pageBytes: number): Generator<ByteRange> {
  let [first, last, operations, bytes] = [0, 0, 0, 0];
  for (const page of pages) {
    if (page === last) continue;
    if (page > last + 1) operations++;
    if (bytes === 0 || bytes >= stepLimits.bytes || operations > stepLimits.operations) {
      if (bytes > 0) yield [(first - 1) * pageBytes, last * pageBytes];
      [first, operations, bytes] = [page, 1, 0];
    }
    last = page;
    bytes += pageBytes;
  }
  if (bytes > 0) yield [(first - 1) * pageBytes, last * pageBytes];
}

/** The number of frames in SQLite's log, and how many of them have been copied into the database file. */
type LogState = Readonly<{ log: number; checkpointed: number }>;

/**
 * Sends SQLite's dirty pages to the disk in small steps. Otherwise a checkpoint's sync would queue them all at once,
 * and the syncs of the Raft WAL would wait behind them. Durability does not depend on it: SQLite syncs both files as
 * usual.
 * @see contributing/decisions/0058-writes-on-rationed-disks.md
 */
export class WriteBack {
  readonly #db: Connection;
  readonly #pageBytes: number;
  readonly #path: string;
  #file: WritableFile | undefined;
  #log: WritableFile | undefined;
  /** The range of SQLite's log whose write-back was started last. */
  #started: ByteRange | undefined;

  /** @param path the real path of the file that `db` has open. */
  constructor(db: Connection, path: string) {
    this.#db = db;
    this.#path = path;
    this.#pageBytes = db.pragma("page_size", { simple: true }) as number;
  }

  /** Writes SQLite's log. A step that an earlier call has written costs a system call and no I/O. */
  writeLog(): void {
    this.#log ??= WritableFile.openIfPossible(`${this.#path}-wal`);
    const { log, checkpointed } = this.#checkpoint("NOOP");
    this.#log?.writeBack(stepsOfRange([this.#frameAt(checkpointed), this.#frameAt(log)]));
    this.#started = [this.#frameAt(log) - 1, this.#frameAt(log)];
  }

  /**
   * Call it outside a transaction. @returns a function that waits for the last step of the log, and starts the next.
   * A flush calls it as it goes, so that the disk writes the earlier flushes meanwhile.
   */
  logStepper(): () => void {
    this.#log ??= WritableFile.openIfPossible(`${this.#path}-wal`);
    const { log, checkpointed } = this.#checkpoint("NOOP");
    const isNewLog = log === checkpointed || (this.#started?.[1] ?? 0) > this.#frameAt(log);
    if (isNewLog) this.#started = undefined;
    const steps = stepsOfRange([this.#started?.[1] ?? this.#frameAt(checkpointed), this.#frameAt(log)]);
    return () => {
      const { value: step, done } = steps.next();
      if (done === true) return;
      if (this.#started !== undefined) this.#log?.writeBack([this.#started]);
      this.#log?.writeBack([step], "start");
      this.#started = step;
    };
  }

  /**
   * Copies SQLite's log into the database file, and writes those pages back. Call it after `writeLog`, and after a
   * commit that the store's reader has not seen. SQLite then stops before that commit, and neither syncs the file nor
   * reuses the log.
   */
  writeDatabase(): void {
    this.#file ??= WritableFile.openIfPossible(this.#path);
    const [file, log] = [this.#file, this.#log];
    if (file === undefined || log === undefined) return;
    const first = this.#checkpoint("NOOP").checkpointed;
    const end = this.#checkpoint("PASSIVE").checkpointed;
    for (let from = first; from < end; from += sortedFramesMax) {
      const length = Math.min(sortedFramesMax, end - from);
      const pages = Uint32Array.from({ length }, (_, i) => log.readUint32(this.#frameAt(from + i)));
      file.writeBack(stepsOfPages(pages.sort(), this.#pageBytes));
    }
  }

  /** Call it after the connection is closed: closing any descriptor of the database releases SQLite's locks. */
  close(): void {
    this.#file?.close();
    this.#log?.close();
    this.#file = this.#log = undefined;
  }

  /** The offset of a frame in SQLite's log. A frame begins with its page number. */
  #frameAt(frame: number): number {
    return logHeaderBytes + frame * (frameHeaderBytes + this.#pageBytes);
  }

  #checkpoint(mode: "NOOP" | "PASSIVE"): LogState {
    const [{ log, checkpointed }] = this.#db.pragma(`wal_checkpoint(${mode})`) as [LogState];
    return { log: Math.max(0, log), checkpointed: Math.max(0, checkpointed) };
  }
}
