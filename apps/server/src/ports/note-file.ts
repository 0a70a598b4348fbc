import { appendFileSync, existsSync, readFileSync, renameSync, statSync } from "node:fs";
import { appendFile, rename } from "node:fs/promises";
import { inheritOwner, inheritOwnerInBackground } from "@quorate/common/internal";

/** A file for notes that nothing depends on. All of it may fail. */
export interface NoteFile {
  /** Adds a block without holding up the thread. The oldest ones make room for it. One at a time. */
  append(block: Uint8Array): Promise<void>;
  /** The same for the last one before the end. */
  appendNow(block: Uint8Array): void;
  /** What is there, the oldest first, in pieces that begin with a block. */
  read(): readonly Uint8Array[];
}

/** With more, the file takes the place of the one before it. Both are read, so between one and two of these are kept. */
const bytesMax = 4_194_304;

/** Notes in a file of the data directory. They are not synced: a loss of power may take the last ones. */
export function openNoteFile(path: string): NoteFile {
  const before = `${path}.old`;
  let bytes = existsSync(path) ? statSync(path).size : 0;
  const isFull = (block: Uint8Array): boolean => bytes > 0 && bytes + block.length > bytesMax;
  return {
    async append(block) {
      if (isFull(block)) {
        bytes = 0; // also when it fails, as it does for a file that somebody has removed
        await rename(path, before);
      }
      bytes += block.length;
      await appendFile(path, block, { mode: 0o600 });
      await inheritOwnerInBackground(path);
    },
    appendNow(block) {
      if (isFull(block)) {
        bytes = 0;
        renameSync(path, before);
      }
      bytes += block.length;
      appendFileSync(path, block, { mode: 0o600 });
      inheritOwner(path);
    },
    read: () => [before, path].filter((file) => existsSync(file)).map((file) => readFileSync(file)),
  };
}
