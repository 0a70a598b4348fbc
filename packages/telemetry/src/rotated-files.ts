// The names and the retention of rotated log files.
import { createReadStream, createWriteStream } from "node:fs";
import { readdir, rename, rm } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { inheritOwnerInBackground } from "@quorate/common/internal";

/** The size at which a log file is rotated, and the retention of rotated files. */
export type LogRotation = Readonly<{
  bytesMax: number;
  /** Old files are removed after this many days, and beyond this number; 0 keeps them. */
  daysMax: number;
  filesMax: number;
  /** Whether the names of rotated files have the local time instead of UTC. */
  isLocalTime: boolean;
  /** Whether rotated files are compressed with gzip. */
  isCompressed: boolean;
}>;

const dayMs = 24 * 3600 * 1000;

/** As in etcd, `etcd.log` becomes `etcd-2026-01-02T03-04-05.678.log`. */
export function rotatedName(path: string, rotation: LogRotation, wallMs: number): string {
  const extension = extname(path);
  return `${path.slice(0, path.length - extension.length)}-${stampOf(rotation, wallMs)}${extension}`;
}

function stampOf({ isLocalTime }: LogRotation, wallMs: number): string {
  const shiftMs = isLocalTime ? new Date(wallMs).getTimezoneOffset() * 60_000 : 0;
  return new Date(wallMs - shiftMs).toISOString().slice(0, -1).replaceAll(":", "-");
}

/** Removes and compresses the rotated files of the log at `current`. Compressed files get `mode`. */
export async function cleanUpRotated(
  current: string,
  rotation: LogRotation,
  { nowMs, mode }: Readonly<{ nowMs: number; mode: number }>,
): Promise<void> {
  const { filesMax, daysMax, isCompressed } = rotation;
  const directory = dirname(current);
  const oldest = daysMax === 0 ? "" : stampOf(rotation, nowMs - daysMax * dayMs);
  for (const [index, { name, stamp }] of oldFiles(await readdir(directory), basename(current)).entries()) {
    const path = join(directory, name);
    if ((filesMax > 0 && index >= filesMax) || stamp < oldest) await rm(path, { force: true });
    else if (isCompressed && !name.endsWith(".gz")) await compress(path, mode);
  }
}

/** The rotated files, newest first. Their timestamps sort chronologically as strings. */
function oldFiles(names: readonly string[], current: string): readonly { name: string; stamp: string }[] {
  const extension = extname(current);
  const stem = `${current.slice(0, current.length - extension.length)}-`;
  return names
    .map((name) => {
      const plain = name.endsWith(".gz") ? name.slice(0, -3) : name;
      const isOurs = plain.startsWith(stem) && plain.endsWith(extension);
      return { name, stamp: isOurs ? plain.slice(stem.length, plain.length - extension.length) : "" };
    })
    .filter(({ stamp }) => /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/.test(stamp))
    .sort((a, b) => (a.stamp > b.stamp ? -1 : 1));
}

/** Compresses to a temporary file and renames it, so that a `.gz` file is complete even if the process exits midway. */
async function compress(path: string, mode: number): Promise<void> {
  const unfinished = `${path}.gz.tmp`;
  await pipeline(createReadStream(path), createGzip(), createWriteStream(unfinished, { mode }));
  await inheritOwnerInBackground(unfinished, path);
  await rename(unfinished, `${path}.gz`);
  await rm(path, { force: true });
}
