import { isNoSpace } from "@quorate/common";
import type { MvccFault } from "../mvcc-error.js";
import { corruptionOf } from "./verify/corruption.js";
import { backupPath, probeSpace } from "./file/files.js";
import type { BodyJob } from "./jobs.js";
import { isCorruption } from "./format/schema.js";

/** What is wrong, as far as it decides what comes next. */
export type FailureKind = "no-space" | "locked" | "damaged" | "other";

/**
 * What follows when work on the database file has failed.
 *
 * - `again`: nothing is lost, since the log has what is to be written. It is tried again after a moment, and whoever waits for it is refused.
 * - `refuse`: the request fails, and nothing else.
 * - `stop`: the file or the disk cannot be trusted, or the program is wrong. The process ends before it serves guesses.
 */
export type Consequence = "again" | "refuse" | "stop";

const written = { "no-space": "again", locked: "again", damaged: "stop", other: "stop" } as const;
const optional = { "no-space": "refuse", locked: "refuse", damaged: "stop", other: "stop" } as const;
const harmless = { "no-space": "refuse", locked: "refuse", damaged: "refuse", other: "refuse" } as const;

/** What follows, for each kind of work and of failure. `copy` makes backups, in a thread of its own. */
export const consequences: Readonly<Record<BodyJob["kind"] | "copy", Readonly<Record<FailureKind, Consequence>>>> = {
  flush: written,
  "roll-back": { "no-space": "stop", locked: "stop", damaged: "stop", other: "stop" },
  // A sync that has failed is among the others: what the disk has is not known after it.
  checkpoint: written,
  // It writes only the table of slack, without which the data is complete.
  "write-back": { ...optional, damaged: "refuse" },
  compact: written,
  "finish-compaction": written,
  upgrade: written,
  convert: written,
  vacuum: optional,
  trim: optional,
  pack: { ...optional, damaged: "refuse" },
  survey: { ...optional, damaged: "refuse" },
  // Failures of the new file are results. These are failures of the database itself.
  rewrite: optional,
  replace: optional,
  "end-rewrite": harmless,
  // It only reads: neither a full disk nor another program's lock is in its way.
  hash: { "no-space": "stop", locked: "stop", damaged: "refuse", other: "stop" },
  // Reads do without it; if the database itself cannot be read, they tell.
  gather: harmless,
  usage: harmless,
  "end-usage": harmless,
  "release-pages": harmless,
  // Most of what can go wrong belongs to the file that is being made. If the database itself cannot be read, other work tells.
  copy: harmless,
};

/** Codes of SQLite. The memory that SQLite's connections share is a file, too, which may find no room. */
const noSpaceCodes: ReadonlySet<string> = new Set(["SQLITE_FULL", "SQLITE_IOERR_SHMSIZE"]);

/** Tells by the code of an error what is wrong. Classes of errors do not survive the way between threads; codes do. */
export function failureKindOf(error: unknown): FailureKind {
  if (corruptionOf(error) !== undefined) return "damaged";
  const code = (error as { code?: unknown } | undefined)?.code;
  if (typeof code !== "string") return "other";
  if (noSpaceCodes.has(code) || isNoSpace(error)) return "no-space";
  if (code.startsWith("SQLITE_BUSY") || code.startsWith("SQLITE_LOCKED")) return "locked";
  // A row can only be in the way of a new one if the file has lost the write that said how far it is.
  return isCorruption(error) || code.startsWith("SQLITE_CONSTRAINT") ? "damaged" : "other";
}

/** What SQLite reports for a used-up quota or for a lack of inodes, as for any other failure of these calls. */
const ambiguousCodes: ReadonlySet<unknown> = new Set([
  "SQLITE_IOERR_WRITE",
  "SQLITE_IOERR_TRUNCATE",
  "SQLITE_IOERR_SHMOPEN",
  "SQLITE_CANTOPEN",
]);

/**
 * SQLite does not pass on the system's error number. A test write beside the database tells a lack of space from a broken disk.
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

/** True when an error means that the database file is damaged, whether it comes from the store or from SQLite. */
export function isDamage(error: unknown): boolean {
  return failureKindOf(error) === "damaged";
}

/** The failure as those see it who asked for the work. */
export function failureFault(path: string, error: unknown): MvccFault {
  const reason = error instanceof Error ? error.message : String(error);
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
