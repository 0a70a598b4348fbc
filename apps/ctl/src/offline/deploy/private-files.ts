import { lstatSync, mkdirSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { copyOwnerAndMode } from "@quorate/common/internal";
import { badArguments } from "../../commands/message-forms.js";
import type { ProcessIo } from "../../process-io.js";

/** Contents by path. */
export type Files = ReadonlyMap<string, string>;

const exists = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;

/** @throws CommandFailure */
export function refuseExisting(paths: Iterable<string>, advice: string): void {
  for (const path of paths) if (exists(path)) throw badArguments(`${path} exists: ${advice}`);
}

/**
 * Writes files that only their owner can read. One that replaces another gets its owner and mode. All are written
 * before any is renamed, so a full disk cannot leave a new key beside an old certificate.
 * @throws the system's error.
 */
export function writePrivateFiles(files: Files, io: ProcessIo): void {
  const written: string[] = [];
  try {
    for (const [path, text] of files) {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      const file = io.createFile(`${path}.part`);
      written.push(`${path}.part`);
      try {
        file.write(Buffer.from(text));
        file.sync();
      } finally {
        file.close();
      }
      if (exists(path)) copyOwnerAndMode(`${path}.part`, path);
    }
    for (const path of files.keys()) io.renameFile(`${path}.part`, path);
  } finally {
    for (const path of written) rmSync(path, { force: true });
  }
}
