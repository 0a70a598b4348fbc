import type { Stats } from "node:fs";
import { type FileHandle, lstat, mkdir, open, rename, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { inheritOwnerInBackground } from "@quorate/common/internal";
import { cleanUpRotated, type LogRotation, rotatedName } from "./rotated-files.js";

const mode = 0o600;
const exists = (path: string): Promise<boolean> => lstat(path).then(Boolean, () => false);

/**
 * A rotated log that only its owner may read, and whose caller learns the result of each write. Every system call runs
 * in Node's thread pool, so a disk that hangs blocks no more than a write and a cleanup there. Call one method at a time.
 */
export class BackgroundFile {
  readonly #path: string;
  readonly #rotation: LogRotation;
  readonly #clock: { wallMs(): number };
  #opened: Readonly<{ handle: FileHandle; stats: Stats }> | undefined;
  #cleanup: Promise<void> = Promise.resolve();
  /** The size of the file when its rotation last failed. The next attempt follows `bytesMax` later. */
  #unrotatedBytes = 0;

  constructor(path: string, rotation: LogRotation, clock: { wallMs(): number }) {
    this.#path = path;
    this.#rotation = rotation;
    this.#clock = clock;
  }

  /** Appends whole lines. If only some fit, as on a full disk, it removes them again and rejects. */
  async append(text: string): Promise<void> {
    const bytes = Buffer.from(text);
    // Another program may have moved, removed or truncated the file.
    const found = await stat(this.#path).catch(() => undefined);
    let opened = this.#opened;
    let size = found?.size ?? 0;
    const filled = size - this.#unrotatedBytes;
    const rotated =
      filled > 0 && filled + bytes.length > this.#rotation.bytesMax ? await this.#rotate(size) : undefined;
    if (opened === undefined || rotated !== undefined || found?.ino !== opened.stats.ino) {
      opened = await this.#open(found === undefined || rotated !== undefined, rotated);
      size = (await opened.handle.stat()).size;
    }
    try {
      await opened.handle.appendFile(bytes);
    } catch (error) {
      await opened.handle.truncate(size).catch(() => {});
      throw error;
    }
  }

  async close(): Promise<void> {
    const handle = this.#opened?.handle;
    this.#opened = undefined;
    await handle?.close().catch(() => {});
  }

  async #open(
    isNew: boolean,
    predecessor: string | undefined,
  ): Promise<Readonly<{ handle: FileHandle; stats: Stats }>> {
    await this.close();
    if (isNew) await mkdir(dirname(this.#path), { recursive: true, mode: 0o700 });
    const handle = await open(this.#path, "a+", mode);
    try {
      if (isNew) await inheritOwnerInBackground(this.#path, predecessor);
      const stats = await handle.stat();
      // A crash may have left an unfinished line, which must not spoil the next one.
      const last = stats.size === 0 ? undefined : await handle.read(Buffer.alloc(1), 0, 1, stats.size - 1);
      if (last !== undefined && last.buffer.toString() !== "\n") await handle.appendFile("\n");
      this.#opened = { handle, stats };
      this.#unrotatedBytes = 0;
      return this.#opened;
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** @returns the new name of the file, or undefined if it stays. A symbolic link, such as `/dev/stdout`, always does. */
  async #rotate(size: number): Promise<string | undefined> {
    this.#unrotatedBytes = size;
    try {
      if (!(await lstat(this.#path)).isFile()) return undefined;
      for (let atMs = this.#clock.wallMs(); ; atMs++) {
        const name = rotatedName(this.#path, this.#rotation, atMs);
        if ((await exists(name)) || (await exists(`${name}.gz`))) continue;
        await rename(this.#path, name);
        const cleanUp = () => cleanUpRotated(this.#path, this.#rotation, { nowMs: this.#clock.wallMs(), mode });
        this.#cleanup = this.#cleanup.then(cleanUp).catch(() => {});
        return name;
      }
    } catch {
      return undefined;
    }
  }
}
