import { faultOfFailure, failureKindOf, withSystemCause } from "../failures.js";
import { holdFiles, isMountPoint, realPathOf, replaceFile, rewritePath } from "../file/files.js";
import { type BackendSize, inUseBytesOf, type RewriteState } from "../jobs.js";
import { type OmittedRows, Rewrite } from "./rewrite.js";
import type { MeasuredRows } from "./size-measurement.js";
import type { Connection } from "../format/schema.js";
import { reserveFor } from "../../owner/space.js";

/**
 * Runs one `Rewrite`, which copies the database into a new, compact file, at a time and within the disk's free space.
 * Any failure before `replace` removes the new file and leaves the database unchanged, so it is returned as a result
 * instead of being thrown.
 */
export class Rewriter {
  readonly #path: string;
  readonly #freeBytes: (path: string) => number;
  #running: Readonly<{ rewrite: Rewrite; target: string; reserveBytes: number }> | undefined;
  #closeOldFiles: (() => void) | undefined;

  constructor(path: string, freeBytes: (path: string) => number) {
    this.#path = path;
    this.#freeBytes = freeBytes;
  }

  /** Creates the new file, and copies the first slice. */
  begin(db: Connection, size: BackendSize, omitted: OmittedRows | undefined): RewriteState {
    this.end();
    const bytes = inUseBytesOf(size);
    const reserveBytes = reserveFor(omitted === undefined ? "rewrite" : "compaction-rewrite", bytes);
    try {
      const target = realPathOf(this.#path);
      // Check now, because the rename would fail only after SQLite's log has been removed.
      if (isMountPoint(target)) return { kind: "mount-point" };
      if (this.#freeBytes(target) < bytes + reserveBytes) return this.#giveUp(size);
      const rewrite = new Rewrite(db, { from: target, to: rewritePath(target) }, omitted);
      this.#running = { rewrite, target, reserveBytes };
    } catch (error) {
      return this.#giveUp(size, error);
    }
    return this.advance(size);
  }

  /** Copies the next slice. */
  advance(size: BackendSize): RewriteState {
    return this.#attempt(size, (rewrite) => ({ kind: rewrite.advance() ? "copied" : "copying" }));
  }

  /** Copies what has changed since. If that was all and `mayFinish`, the new file is "complete", and `replace` must follow at once. */
  catchUp(size: BackendSize, mayFinish: boolean): RewriteState {
    return this.#attempt(size, (rewrite) => {
      if (!rewrite.catchUp()) return { kind: "copied" };
      if (!mayFinish) return { kind: "busy" };
      rewrite.finish();
      return { kind: "complete" };
    });
  }

  /** Gives the new file the database's name. The old one must be checkpointed, and its writer closed. */
  replace({ pageBytes }: BackendSize): MeasuredRows {
    const { rewrite, target } = this.#running as { rewrite: Rewrite; target: string };
    // The last close of a removed file blocks until its space is freed, and must not happen on the main thread.
    // The store's `DatabaseFile` holds the database itself open for the same reason.
    this.#closeOldFiles = holdFiles(`${target}-wal`);
    replaceFile({ path: target, by: rewrite.path });
    this.#running = undefined;
    return rewrite.copiedRows(pageBytes);
  }

  /** Frees the space of an unfinished new file, or of the replaced file's log. A later `advance` returns "no-space". */
  end(): void {
    const [running, closeOldFiles] = [this.#running, this.#closeOldFiles];
    this.#running = this.#closeOldFiles = undefined;
    closeOldFiles?.();
    try {
      running?.rewrite.discard();
    } catch {
      // The next rewrite or start removes the file.
    }
  }

  #attempt(size: BackendSize, step: (rewrite: Rewrite) => RewriteState): RewriteState {
    const running = this.#running;
    try {
      const hasSpace = running !== undefined && this.#freeBytes(running.target) >= running.reserveBytes;
      return hasSpace ? step(running.rewrite) : this.#giveUp(size);
    } catch (error) {
      return this.#giveUp(size, error);
    }
  }

  /** Removes the new file, and describes the failure. Without an `error`, the cause is a lack of space. */
  #giveUp(size: BackendSize, error?: unknown): RewriteState {
    const [bytes, cause] = [inUseBytesOf(size), withSystemCause(this.#path, error)];
    this.end();
    return cause === undefined || failureKindOf(cause) === "no-space"
      ? { kind: "no-space", neededBytes: bytes + reserveFor("rewrite", bytes) }
      : { kind: "failed", fault: faultOfFailure(this.#path, cause) };
  }
}
