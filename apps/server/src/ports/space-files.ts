import { randomFillSync } from "node:crypto";
import type { StatsFs } from "node:fs";
import { rm, stat, statfs, writeFile } from "node:fs/promises";
import { freeBytesOf, inheritOwnerInBackground, isNoSpace } from "@quorate/common/internal";

/** The size excludes the blocks that are reserved for root, so that the used share is the one that `df` shows. */
export type Space = Readonly<{ freeBytes: number; sizeBytes: number }>;

/** The file operations for measuring and reserving free space. None of them blocks the thread or rejects. */
export interface SpaceFiles {
  /** The space that the file system reports, if it does. */
  measure(directory: string): Promise<Space | undefined>;
  /** Creates a file of this size. After a failure, the partial file remains. */
  write(path: string, bytes: number, options: { isSynced: boolean }): Promise<"written" | "no-space" | "failed">;
  /** Undefined when there is no such file. */
  size(path: string): Promise<number | undefined>;
  remove(path: string): Promise<void>;
}

const chunkBytes = 262_144;

/** The machine's file system. */
export const realSpaceFiles: SpaceFiles = {
  measure: (directory) => statfs(directory).then(spaceOf, () => undefined),
  async write(path, bytes, { isSynced }) {
    try {
      // A network file system may report a full disk only at the sync.
      await writeFile(path, randomChunks(bytes), { mode: 0o600, flush: isSynced });
      await inheritOwnerInBackground(path);
      return "written";
    } catch (error) {
      return isNoSpace(error) ? "no-space" : "failed";
    }
  },
  size: (path) =>
    stat(path).then(
      ({ size }) => size,
      () => undefined,
    ),
  remove: (path) => rm(path, { force: true }).catch(() => {}),
};

function spaceOf(stats: StatsFs): Space | undefined {
  const freeBytes = freeBytesOf(stats);
  if (freeBytes === undefined) return undefined;
  return { freeBytes, sizeBytes: Math.max(0, stats.blocks - stats.bfree) * stats.bsize + freeBytes };
}

/**
 * The data is random, since some file systems compress or deduplicate, and is made in chunks to avoid a large buffer.
 */
function* randomChunks(bytes: number): Generator<Uint8Array> {
  const chunk = new Uint8Array(chunkBytes);
  for (let at = 0; at < bytes; at += chunkBytes) yield randomFillSync(chunk).subarray(0, bytes - at);
}
