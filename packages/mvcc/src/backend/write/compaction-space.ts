import { fileBytes, realPathOf } from "../file/files.js";

/**
 * Each row that a compaction removes may add this many pages to SQLite's log: its own, its neighbours' and those of the
 * index of old versions.
 */
const pagesPerRow = 8;

/**
 * Limits a slice of a compaction to what SQLite's log has space for. A larger one would fail each time that it is retried.
 * @returns `isShortOfSpace`: a checkpoint should follow, so that the next slice reuses the log.
 */
export function fitSlice(
  wanted: Readonly<{ path: string; rows: number; pageBytes: number }>,
  freeBytes: (path: string) => number,
): Readonly<{ rows: number; isShortOfSpace: boolean }> {
  const rowBytes = pagesPerRow * wanted.pageBytes;
  try {
    const path = realPathOf(wanted.path);
    const free = freeBytes(path);
    if (free < wanted.rows * rowBytes) {
      const rows = Math.floor((free + fileBytes(`${path}-wal`)) / rowBytes);
      return { rows: Math.max(1, Math.min(rows, wanted.rows)), isShortOfSpace: true };
    }
  } catch {
    // Space that cannot be measured counts as enough.
  }
  return { rows: wanted.rows, isShortOfSpace: false };
}
