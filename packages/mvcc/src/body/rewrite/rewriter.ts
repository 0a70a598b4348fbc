import { failureFault, failureKindOf, withSystemCause } from "../failures.js";
import { holdFilesNow, isMountPoint, realPathOf, replaceFile, rewritePath } from "../file/files.js";
import { type BodySize, inUseBytesOf, type RewriteState } from "../jobs.js";
import { type OmittedRows, Rewrite } from "./rewrite.js";
import type { Connection } from "../format/schema.js";

const mebibyte = 1024 * 1024;

/** The free space that a rewrite of this size leaves to the logs and to new data. An almost empty database needs next to none. */
function reserveFor(bytes: number): number {
  return bytes < mebibyte ? mebibyte : 16 * mebibyte + Math.ceil(bytes / 20);
}

/** A compaction can do without its rewrite, so it also leaves space for a backup or a snapshot, and for the logs to grow. */
function compactionReserveFor(bytes: number): number {
  return 128 * mebibyte + bytes + Math.ceil(bytes / 8);
}

/**
 * Runs one `Rewrite` at a time, within the free space of the disk. Whatever goes wrong before
 * `replace` removes the new file and leaves the database as it was, so it is a result and not an error.
 */
export class Rewriter {
  readonly #path: string;
  readonly #freeBytes: (path: string) => number;
  #running: Readonly<{ rewrite: Rewrite; target: string; reserveBytes: number }> | undefined;
  #hasGivenUp = false;
  #closeOldFiles: (() => void) | undefined;

  constructor(path: string, freeBytes: (path: string) => number) {
    this.#path = path;
    this.#freeBytes = freeBytes;
  }

  /** Begins, or copies the next slice. */
  advance(db: Connection, size: BodySize, omitted?: OmittedRows): RewriteState {
    return this.#attempt(db, size, (rewrite) => ({ kind: rewrite.advance() ? "copied" : "copying" }), omitted);
  }

  /** Copies what has changed since. If that was all and `mayFinish`, the new file is "complete", and `replace` must follow at once. */
  catchUp(db: Connection, size: BodySize, mayFinish: boolean): RewriteState {
    return this.#attempt(db, size, (rewrite) => {
      if (!rewrite.catchUp()) return { kind: "copied" };
      if (!mayFinish) return { kind: "busy" };
      rewrite.finish();
      return { kind: "complete" };
    });
  }

  /** Gives the new file the database's name. The old one must be checkpointed, and its writer closed. */
  replace(): void {
    const { rewrite, target } = this.#running as { rewrite: Rewrite; target: string };
    // Whoever closes a removed file last waits until its space is freed. That must not be the main thread.
    // The store's `DatabaseFile` holds the database itself.
    this.#closeOldFiles = holdFilesNow([`${target}-wal`]);
    replaceFile({ path: target, by: rewrite.path });
    this.#running = undefined;
  }

  /** Removes an unfinished file, because the disk is full. The next slice reports that. */
  giveUp(): void {
    if (this.#running === undefined) return;
    this.end();
    this.#hasGivenUp = true;
  }

  /** Frees the space of an unfinished file, or of the replaced one's log. */
  end(): void {
    const [running, closeOldFiles] = [this.#running, this.#closeOldFiles];
    this.#running = this.#closeOldFiles = undefined;
    this.#hasGivenUp = false;
    closeOldFiles?.();
    try {
      running?.rewrite.discard();
    } catch {
      // The next rewrite or start removes the file.
    }
  }

  #attempt(
    db: Connection,
    size: BodySize,
    step: (rewrite: Rewrite) => RewriteState,
    omitted?: OmittedRows,
  ): RewriteState {
    const bytes = inUseBytesOf(size);
    const reserveBytes =
      this.#running?.reserveBytes ?? (omitted === undefined ? reserveFor(bytes) : compactionReserveFor(bytes));
    const noSpace = { kind: "no-space", neededBytes: bytes + reserveBytes } as const;
    try {
      const target = this.#running?.target ?? realPathOf(this.#path);
      // The rename would tell too late: SQLite's log is gone by then.
      if (this.#running === undefined && isMountPoint(target)) return { kind: "mount-point" };
      const neededBytes = this.#running === undefined ? noSpace.neededBytes : reserveBytes;
      if (this.#hasGivenUp || this.#freeBytes(target) < neededBytes) {
        this.end();
        return noSpace;
      }
      this.#running ??= {
        rewrite: new Rewrite(db, { from: target, to: rewritePath(target) }, omitted),
        target,
        reserveBytes,
      };
      return step(this.#running.rewrite);
    } catch (error) {
      const cause = withSystemCause(this.#path, error);
      this.end();
      return failureKindOf(cause) === "no-space" ? noSpace : { kind: "failed", fault: failureFault(this.#path, cause) };
    }
  }
}
