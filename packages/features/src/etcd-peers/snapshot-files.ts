import { createReadStream } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { databaseFilesOf, memberPaths } from "@quorate/datadir/internal";
import type { MigrationConfig } from "./migrating-member.js";

/** Large enough to keep system calls few, and small enough not to hold up the main thread. */
export const chunkBytes = 262_144;

/** A temporary file beside the database. It is named as a partly received snapshot, which each start removes. */
export function temporaryPath({ dataDir, walDir }: MigrationConfig, name: string): string {
  return join(dirname(memberPaths(dataDir, walDir).database), `${name}.snap.db.part`);
}

/** Removes temporary files, with those that SQLite keeps beside them. */
export async function removeTemporary(...paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    for (const file of databaseFilesOf(path)) await rm(file, { force: true });
  }
}

/** The file is opened when the first chunk is requested, and closed when the iteration ends. */
export async function* chunksOf(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path, { highWaterMark: chunkBytes });
}
