import { totalmem } from "node:os";
import process from "node:process";
import { fileBytes } from "./files.js";
import type { Connection } from "./schema.js";

/** SQLite reads what is beyond this in the usual way. */
const mappedBytesMax = 0x7fff0000;

/**
 * Maps the file into memory, unless the page cache cannot hold it. For each page that is missing
 * from a mapping Linux reads up to megabytes around it, which would evict what the next read needs.
 */
export function mapIfCacheable(db: Connection, memoryBytes = processMemoryBytes()): void {
  db.pragma(`mmap_size = ${isAtMost(db.name, memoryBytes / 2) ? mappedBytesMax : 0}`);
}

function isAtMost(path: string, bytes: number): boolean {
  try {
    return fileBytes(path) <= bytes;
  } catch {
    return false; // The open file can still be read.
  }
}

function processMemoryBytes(): number {
  return Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem());
}
