import { randomFillSync } from "node:crypto";
import { rm, stat, statfs, writeFile } from "node:fs/promises";
import { freeBytesOf, inheritOwnerInBackground, isNoSpace } from "@quorate/common/internal";

/** The file operations for measuring and reserving free space. None of them blocks the thread or rejects. */
export interface SpaceFiles {
  /** The free space that the file system reports, if it does. */
  freeBytes(directory: string): Promise<number | undefined>;
  /** Creates a file of this size. After a failure, the partial file remains. */
  write(path: string, bytes: number, options: { isSynced: boolean }): Promise<"written" | "no-space" | "failed">;
  /** Undefined when there is no such file. */
  size(path: string): Promise<number | undefined>;
  remove(path: string): Promise<void>;
}

const chunkBytes = 262_144;

/** The machine's file system. */
export const realSpaceFiles: SpaceFiles = {
  freeBytes: (directory) => statfs(directory).then(freeBytesOf, () => undefined),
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

/**
 * The data is random, since some file systems compress or deduplicate, and is made in chunks to avoid a large buffer.
 */
function* randomChunks(bytes: number): Generator<Uint8Array> {
  const chunk = new Uint8Array(chunkBytes);
  for (let at = 0; at < bytes; at += chunkBytes) yield randomFillSync(chunk).subarray(0, bytes - at);
}
