// Decides what follows when a job fails. A job is one unit of the store thread's work on the SQLite file, and
// `BackendJob` describes each kind.
import { isNoSpace, messageOf } from "@quorate/common/internal";
import type { MvccFault } from "../mvcc-error.js";
import { corruptionOf } from "./verify/corruption.js";
import { backupPath, probeSpace } from "./file/files.js";
import type { BackendJob } from "./jobs.js";
import { isSqliteCorruption } from "./format/schema.js";

/** The classes of errors that determine how a failed job is handled. */
export type FailureKind = "no-space" | "locked" | "damaged" | "other";

/**
 * How the store handles a failed job on the database file.
 *
 * - "again": the job is retried after a delay, and its waiters are rejected. Nothing is lost, because the caller's log
 * has the changes.
 * - "refuse": only this request is rejected.
 * - "stop": the file or disk cannot be trusted, or there is a bug. The process exits rather than serve wrong data.
 */
export type FailurePolicy = "again" | "refuse" | "stop";

// The policies for jobs that must succeed eventually, for jobs that can be given up, and for those whose failure never
// stops the store.
const requiredWrite = { "no-space": "again", locked: "again", damaged: "stop", other: "stop" } as const;
const optionalWrite = { "no-space": "refuse", locked: "refuse", damaged: "stop", other: "stop" } as const;
const nonFatal = { "no-space": "refuse", locked: "refuse", damaged: "refuse", other: "refuse" } as const;

/** The handling for each kind of job and failure. `copy` is a backup, which runs in its own thread. */
export const failurePolicies: Readonly<
  Record<BackendJob["kind"] | "copy", Readonly<Record<FailureKind, FailurePolicy>>>
> = {
  flush: requiredWrite,
  "roll-back": { "no-space": "stop", locked: "stop", damaged: "stop", other: "stop" },
  // A failed sync counts as "other", because the contents of the disk are unknown after it.
  checkpoint: requiredWrite,
  // A write-back, which sends dirty pages to the disk early, changes only the estimate of unused space. The data does
  // not depend on that.
  "write-back": { ...optionalWrite, damaged: "refuse" },
  compact: requiredWrite,
  "finish-compaction": requiredWrite,
  upgrade: requiredWrite,
  convert: requiredWrite,
  vacuum: optionalWrite,
  trim: optionalWrite,
  pack: { ...optionalWrite, damaged: "refuse" },
  survey: { ...optionalWrite, damaged: "refuse" },
  // Failures of the new file are returned as results. These entries are for failures of the database itself.
  rewrite: optionalWrite,
  replace: optionalWrite,
  "end-rewrite": nonFatal,
  // A hash only reads, so it should meet neither a full disk nor another program's lock.
  hash: { "no-space": "stop", locked: "stop", damaged: "refuse", other: "stop" },
  // Reads work without prefetching, and report an unreadable database themselves.
  gather: nonFatal,
  usage: nonFatal,
  "end-usage": nonFatal,
  "release-pages": nonFatal,
  // Most failures concern the new file. Other work reports an unreadable database.
  copy: nonFatal,
};

/** SQLite's codes for a full disk. Its shared memory is a file too, which may fail to grow. */
const noSpaceCodes: ReadonlySet<string> = new Set(["SQLITE_FULL", "SQLITE_IOERR_SHMSIZE"]);

/** Classifies an error by its code, because an error's class is lost when it crosses threads. */
export function failureKindOf(error: unknown): FailureKind {
  if (corruptionOf(error) !== undefined) return "damaged";
  const code = (error as { code?: unknown } | undefined)?.code;
  if (typeof code !== "string") return "other";
  if (noSpaceCodes.has(code) || isNoSpace(error)) return "no-space";
  if (code.startsWith("SQLITE_BUSY") || code.startsWith("SQLITE_LOCKED")) return "locked";
  // A constraint can fail only if the file has lost the write that recorded its last row ID.
  return isSqliteCorruption(error) || code.startsWith("SQLITE_CONSTRAINT") ? "damaged" : "other";
}

/** What SQLite reports for a used-up quota or for a lack of inodes, as for any other failure of these calls. */
const ambiguousCodes: ReadonlySet<unknown> = new Set([
  "SQLITE_IOERR_WRITE",
  "SQLITE_IOERR_TRUNCATE",
  "SQLITE_IOERR_SHMOPEN",
  "SQLITE_CANTOPEN",
]);

/**
 * SQLite does not pass on the system's error number. A test write beside the database distinguishes a full disk from a
 * broken one.
 * @returns an error that says so when there is no space, otherwise `error`.
 */
export function withSystemCause(path: string, error: unknown, probe: (path: string) => void = probeSpace): unknown {
  if (!ambiguousCodes.has((error as { code?: unknown } | undefined)?.code)) return error;
  try {
    probe(backupPath(path, "probe"));
  } catch (cause) {
    // Node's own message for a used-up quota is "unknown error".
    const message = "no space, inodes or quota left on the disk";
    if (isNoSpace(cause)) return Object.assign(new Error(message, { cause }), { code: "ENOSPC" });
  }
  return error;
}

/** True if an error from the store or from SQLite means that the database file is corrupt. */
export function isCorruptionError(error: unknown): boolean {
  return failureKindOf(error) === "damaged";
}

/** Describes a job's error for the callers that requested the job. */
export function faultOfFailure(path: string, error: unknown): MvccFault {
  const reason = messageOf(error);
  switch (failureKindOf(error)) {
    case "no-space":
      return { code: "mvcc/no-space", path, reason };
    case "locked":
      return { code: "mvcc/locked", path, reason };
    case "damaged":
      return { code: "mvcc/corrupt", reason, ...corruptionOf(error), path };
    case "other":
      return { code: "mvcc/io", path, reason };
  }
}
