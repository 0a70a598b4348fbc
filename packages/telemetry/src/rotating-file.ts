import { existsSync, fstatSync, mkdirSync, renameSync } from "node:fs";
import { rename } from "node:fs/promises";
import { dirname } from "node:path";
import type { LineFacts } from "./journal-entry.js";
import { createLogFileInBackground, logFileMode, openLogFile } from "./log-file.js";
import { BestEffortWriter } from "./best-effort-writer.js";
import { cleanUpRotated, type LogRotation, rotatedName } from "./rotated-files.js";

/** While `isDeferred` returns true, writes and rotation run in Node's thread pool instead of blocking the caller. */
type RotatingPorts = Readonly<{ clock: { wallMs(): number }; isDeferred?: (() => boolean) | undefined }>;

/**
 * A log file that is rotated when it is full.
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
    for (let atMs = this.#clock.wallMs(); ; atMs++) {
      const name = rotatedName(this.#path, this.#rotation, atMs);
      if (!existsSync(name) && !existsSync(`${name}.gz`)) return name;
    }
  }

  #cleanUp(): Promise<void> {
    return cleanUpRotated(this.#path, this.#rotation, { nowMs: this.#clock.wallMs(), mode: logFileMode });
  }
}
