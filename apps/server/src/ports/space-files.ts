import { randomFillSync } from "node:crypto";
import { rm, stat, statfs, writeFile } from "node:fs/promises";
import { freeBytesOf, inheritOwnerInBackground, isNoSpace } from "@quorate/common/internal";

/** What finding and reserving free space needs of the file system. Nothing blocks the thread, and nothing rejects. */
export interface SpaceFiles {
  /** The file system's own figure; undefined when it gives none. */
  freeBytes(directory: string): Promise<number | undefined>;
  /** Makes a file of this size. What was written stays after a failure. */
  write(path: string, bytes: number, options: { isSynced: boolean }): Promise<"written" | "no-space" | "failed">;
  /** Undefined when there is no such file. */
  size(path: string): Promise<number | undefined>;
  remove(path: string): Promise<void>;
}

const pieceBytes = 262_144;

/** The machine's file system. */
export const realSpaceFiles: SpaceFiles = {
  freeBytes: (directory) => statfs(directory).then(freeBytesOf, () => undefined),
  async write(path, bytes, { isSynced }) {
    try {
      // A network file system may report a full disk only at the sync.
      await writeFile(path, randomPieces(bytes), { mode: 0o600, flush: isSynced });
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

/** Random, since some file systems compress or deduplicate. In pieces, so that no large buffer is needed. */
function* randomPieces(bytes: number): Generator<Uint8Array> {
  const piece = new Uint8Array(pieceBytes);
  for (let at = 0; at < bytes; at += pieceBytes) yield randomFillSync(piece).subarray(0, bytes - at);
}
