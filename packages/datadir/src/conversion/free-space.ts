import { statfsSync } from "node:fs";
import { DatadirError } from "../datadir-error.js";

/** Left free by a conversion, so that the member can still write its log. */
const reserveBytes = 32 * 1024 * 1024;

/** Infinite on a file system that reports no size. A write that fails tells then. */
function freeBytesIn(directory: string): number {
  const { blocks, bavail, bsize } = statfsSync(directory);
  return blocks > 0 && bsize > 0 && bavail >= 0 && bavail <= blocks ? bavail * bsize : Number.POSITIVE_INFINITY;
}

/**
 * Checks that a new file fits into a directory.
 * @param bytesAtMost an upper bound of its size.
 * @param measure gives a closer estimate. It is called only if the bound does not fit.
 * @throws DatadirError "datadir/no-space".
 */
export function checkFreeSpace(directory: string, bytesAtMost: number, measure = () => bytesAtMost): void {
  const freeBytes = freeBytesIn(directory);
  if (bytesAtMost + reserveBytes <= freeBytes) return;
  const neededBytes = Math.ceil(measure()) + reserveBytes;
  if (neededBytes > freeBytes) {
    throw new DatadirError({ code: "datadir/no-space", path: directory, neededBytes, freeBytes });
  }
}
