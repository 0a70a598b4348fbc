import { appendFileSync, existsSync, readFileSync, renameSync, statSync } from "node:fs";
import { appendFile, rename } from "node:fs/promises";
import { inheritOwner, inheritOwnerInBackground } from "@quorate/common/internal";
import type { RotatingFile } from "@quorate/core/contract";

/** At this size the file is renamed to `.old`, replacing the previous one. So between 4 and 8 MiB are retained. */
const bytesMax = 4_194_304;

/** Opens the file at `path`. It is never synced, so a power failure may lose the last blocks. */
export function openRotatingFile(path: string): RotatingFile {
  const oldPath = `${path}.old`;
  let bytes = existsSync(path) ? statSync(path).size : 0;
  const isFull = (block: Uint8Array): boolean => bytes > 0 && bytes + block.length > bytesMax;
  return {
    async append(block) {
      if (isFull(block)) {
        bytes = 0; // Reset first, in case the rename fails because the file was removed.
        await rename(path, oldPath);
      }
      bytes += block.length;
      await appendFile(path, block, { mode: 0o600 });
      await inheritOwnerInBackground(path);
    },
    appendSync(block) {
      if (isFull(block)) {
        bytes = 0;
        renameSync(path, oldPath);
      }
      bytes += block.length;
      appendFileSync(path, block, { mode: 0o600 });
      inheritOwner(path);
    },
    read: () => [oldPath, path].filter((file) => existsSync(file)).map((file) => readFileSync(file)),
  };
}
