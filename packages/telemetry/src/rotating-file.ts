import { createReadStream, createWriteStream, existsSync, fstatSync, mkdirSync, renameSync } from "node:fs";
import { readdir, rename, rm } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { inheritOwnerInBackground } from "@quorate/common/internal";
import type { LineFacts } from "./journal-entry.js";
import { createLogFileInBackground, logFileMode, openLogFile } from "./log-file.js";
import { BestEffortWriter } from "./best-effort-writer.js";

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

/** While `isDeferred` returns true, writes and rotation run in Node's thread pool instead of blocking the caller. */
type RotatingPorts = Readonly<{ clock: { wallMs(): number }; isDeferred?: (() => boolean) | undefined }>;

const dayMs = 24 * 3600 * 1000;

/**
 * A log file that is rotated when it is full. As in etcd, `etcd.log` becomes `etcd-2026-01-02T03-04-05.678.log`.
 * Failures of rotation and cleanup are ignored, and logging continues in the open file.
 */
export class RotatingFile {
  readonly #path: string;
  readonly #rotation: LogRotation;
  readonly #clock: { wallMs(): number };
  readonly #isDeferred: (() => boolean) | undefined;
  #isRotating = false;
  #writer: BestEffortWriter;
  /** The size of the current file, including lines that are still queued. */
  #bytes: number;
  #cleanup: Promise<void> = Promise.resolve();

  /** @throws the system's error when the file cannot be opened. */
  constructor(path: string, rotation: LogRotation, { clock, isDeferred }: RotatingPorts) {
    this.#isDeferred = isDeferred;
    this.#path = path;
    this.#rotation = rotation;
    this.#clock = clock;
    // etcd creates the directory of a log that it rotates, but of no other.
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    const descriptor = openLogFile(path);
    this.#bytes = fstatSync(descriptor).size;
    this.#writer = new BestEffortWriter(descriptor, { ownsDescriptor: true, isDeferred });
  }

  write(line: string, metadata?: LineFacts): void {
    const bytes = Buffer.byteLength(line);
    if (this.#bytes > 0 && this.#bytes + bytes > this.#rotation.bytesMax) this.#rotate();
    this.#bytes += bytes;
    this.#writer.write(line, metadata);
  }

  takeLostLines(): number {
    return this.#writer.takeLostLines();
  }

  close(): void {
    this.#writer.close();
  }

  /** Resolves when the pending rotation, deletion and compression of files have finished. */
  get cleanupDone(): Promise<void> {
    return this.#cleanup;
  }

  #rotate(): void {
    if (this.#isRotating) return;
    this.#bytes = 0; // Reset even if rotation fails, so that the next attempt follows after another `bytesMax`.
    if (this.#isDeferred?.() === true) {
      this.#isRotating = true;
      this.#cleanup = this.#cleanup.then(() => this.#rotateDeferred()).catch(() => {});
      return;
    }
    try {
      const rotated = this.#unusedName();
      renameSync(this.#path, rotated);
      const next = new BestEffortWriter(openLogFile(this.#path, rotated), {
        ownsDescriptor: true,
        isDeferred: this.#isDeferred,
      });
      this.#writer.close();
      this.#writer = next;
    } catch {
      return; // Keep writing to the open descriptor, even if its file was renamed.
    }
    this.#cleanup = this.#cleanup.then(() => this.#cleanUp()).catch(() => {});
  }

  /** Lines go to the old file until the new one is open. */
  async #rotateDeferred(): Promise<void> {
    const old = this.#writer;
    try {
      const rotated = this.#unusedName();
      await rename(this.#path, rotated);
      const descriptor = await createLogFileInBackground(this.#path, rotated);
      this.#writer = new BestEffortWriter(descriptor, { ownsDescriptor: true, isDeferred: this.#isDeferred });
    } finally {
      this.#isRotating = false;
    }
    await old.closeDeferred();
    await this.#cleanUp();
  }

  #unusedName(): string {
    const extension = extname(this.#path);
    const stem = this.#path.slice(0, this.#path.length - extension.length);
    for (let atMs = this.#clock.wallMs(); ; atMs++) {
      const name = `${stem}-${this.#stamp(atMs)}${extension}`;
      if (!existsSync(name) && !existsSync(`${name}.gz`)) return name;
    }
  }

  #stamp(wallMs: number): string {
    const shiftMs = this.#rotation.isLocalTime ? new Date(wallMs).getTimezoneOffset() * 60_000 : 0;
    return new Date(wallMs - shiftMs).toISOString().slice(0, -1).replaceAll(":", "-");
  }

  async #cleanUp(): Promise<void> {
    const { filesMax, daysMax, isCompressed } = this.#rotation;
    const directory = dirname(this.#path);
    const oldest = daysMax === 0 ? "" : this.#stamp(this.#clock.wallMs() - daysMax * dayMs);
    for (const [index, { name, stamp }] of oldFiles(await readdir(directory), basename(this.#path)).entries()) {
      const path = join(directory, name);
      if ((filesMax > 0 && index >= filesMax) || stamp < oldest) await rm(path, { force: true });
      else if (isCompressed && !name.endsWith(".gz")) await compress(path);
    }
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
async function compress(path: string): Promise<void> {
  const unfinished = `${path}.gz.tmp`;
  await pipeline(createReadStream(path), createGzip(), createWriteStream(unfinished, { mode: logFileMode }));
  await inheritOwnerInBackground(unfinished, path);
  await rename(unfinished, `${path}.gz`);
  await rm(path, { force: true });
}
