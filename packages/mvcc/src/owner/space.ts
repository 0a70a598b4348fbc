import { formatGoBytes } from "@quorate/common/internal";

const mebibyte = 1024 * 1024;

/**
 * The free space that each kind of temporary file must leave. A more dispensable file leaves more, so it is given up
 * earlier.
 */
export const freeBytesMin = {
  /** Twice the amount below which a member refuses writes. */
  copy: 16 * mebibyte,
  rewrite: 16 * mebibyte,
  /** The new database file of a compaction. `rewrite` is that of a defragmentation. */
  "compaction-rewrite": 256 * mebibyte,
  /** The rest of a slow client's response. */
  spill: 256 * mebibyte,
  /** The temporary file of the read cache. */
  cache: 1024 * mebibyte,
} as const;

/** The free space that must remain beside a new file. A larger one takes longer, so it leaves more for the writes meanwhile. */
export function reserveFor(kind: keyof typeof freeBytesMin, bytes: number): number {
  // An almost empty database must be able to give its space back on a full disk.
  if (kind === "rewrite" && bytes < mebibyte) return mebibyte;
  return freeBytesMin[kind] + Math.ceil(Math.min(bytes / 8, 128 * mebibyte));
}

/** The free space that a copy of the database needs, whether it is made or received. */
export function spaceForCopy(bytes: number): number {
  return bytes + reserveFor("copy", bytes);
}

/** @returns why a new file does not fit, if it does not. Unknown free space counts as enough. */
export function findShortage(kind: "copy" | "spill", bytes: number, freeBytes = Infinity): string | undefined {
  const neededBytes = Math.ceil(bytes + reserveFor(kind, bytes));
  if (freeBytes >= neededBytes) return undefined;
  const what = kind === "copy" ? "a copy of the database" : "a spill file";
  return `${what} needs ${formatGoBytes(neededBytes)} of free space, and the disk has ${formatGoBytes(Math.max(0, freeBytes))}`;
}
