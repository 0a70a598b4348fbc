import * as fs from "node:fs";
import { open as openHandle, readdir, rename, rm, statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { freeBytesOf, inheritOwner, inheritOwnerInBackground, withCode } from "@quorate/common/internal";

/** The file operations of the thread that owns the store. */
export type FileCalls = Readonly<{
  open(path: string, flags: string): Promise<number>;
  /** `read` and `write` return the number of bytes. */
  read(file: number, into: Uint8Array, position: number): Promise<number>;
  write(file: number, parts: readonly Uint8Array[], position: number): Promise<number>;
  sync(file: number): Promise<void>;
  /** Renames a file within its directory, and makes that durable. */
  rename(from: string, to: string): Promise<void>;
  list(directory: string): Promise<string[]>;
  /** `close`, `remove` and `freeBytes` never reject. */
  close(file: number): Promise<void>;
  /** For temporary files. If it fails, the next start removes the file. */
  remove(path: string): Promise<void>;
  /** The free space beside a file, if it is known. */
  freeBytes(path: string): Promise<number | undefined>;
}>;

const [open, read, write] = [promisify(fs.open), promisify(fs.read), promisify(fs.writev)];
const ignore = (): undefined => undefined;

/** File operations that run in Node's thread pool. */
export const backgroundCalls: FileCalls = {
  async open(path, flags) {
    const file = await open(path, flags, 0o600);
    if (flags.startsWith("w")) await inheritOwnerInBackground(path);
    return file;
  },
  read: async (file, into, position) => (await read(file, into, 0, into.length, position)).bytesRead,
  write: async (file, parts, position) => (await write(file, parts, position)).bytesWritten,
  sync: promisify(fs.fdatasync),
  async rename(from, to) {
    await rename(from, to);
    const directory = await openHandle(dirname(to));
    await directory.sync().finally(() => directory.close());
  },
  list: readdir,
  close: (file) => promisify(fs.close)(file).catch(ignore),
  remove: (path) => rm(path, { force: true }).catch(ignore),
  freeBytes: (path) => statfs(dirname(path)).then(freeBytesOf, ignore),
};

/** File operations that complete before they return, so that a simulation controls the order of events. */
export const blockingCalls: FileCalls = {
  async open(path, flags) {
    const file = fs.openSync(path, flags, 0o600);
    if (flags.startsWith("w")) inheritOwner(path);
    return file;
  },
  read: async (file, into, position) => fs.readSync(file, into, 0, into.length, position),
  write: async (file, parts, position) => fs.writevSync(file, parts, position),
  sync: async (file) => fs.fdatasyncSync(file),
  async rename(from, to) {
    fs.renameSync(from, to);
    syncPath(dirname(to));
  },
  list: async (directory) => fs.readdirSync(directory),
  close: (file) => (async () => fs.closeSync(file))().catch(ignore),
  remove: (path) => (async () => fs.rmSync(path, { force: true }))().catch(ignore),
  freeBytes: async () => undefined,
};

/** Syncs a directory, or a file that SQLite does not have open. */
export function syncPath(path: string): void {
  const file = fs.openSync(path, "r");
  try {
    fs.fsyncSync(file);
  } finally {
    fs.closeSync(file);
  }
}

/** Opens a file without a name: nothing is left of it when it is closed, or when the process is killed. */
export async function openScratch(files: FileCalls, path: string): Promise<number> {
  await files.remove(path);
  return files.open(path, "wx+").finally(() => files.remove(path));
}

/** A descriptor that stays open until the operations that have begun on it are over. */
export class SharedFile {
  readonly #files: FileCalls;
  readonly #opening: Promise<number>;
  readonly #running = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;
  #syncing: Promise<void> | undefined;

  constructor(files: FileCalls, opening: Promise<number>) {
    this.#files = files;
    this.#opening = opening;
    opening.catch(ignore); // Each use reports it.
  }

  /** Runs an operation once the file is open. `close` waits for it. */
  async use<Result>(operation: (files: FileCalls, file: number) => Promise<Result>): Promise<Result> {
    if (this.#closing !== undefined)
      throw withCode("mvcc/copy-closed", new Error("the file was closed while it was in use"));
    const running = this.#opening.then((file) => operation(this.#files, file));
    this.#running.add(running);
    return running.finally(() => this.#running.delete(running));
  }

  read(into: Uint8Array, position: number): Promise<number> {
    return this.use((files, file) => files.read(file, into, position));
  }

  /** Waits for the previous sync, and starts the next one, which runs while the caller goes on writing. */
  async startSync(): Promise<void> {
    await this.#syncing;
    this.#syncing = this.use((files, file) => files.sync(file));
    this.#syncing.catch(ignore); // The next call reports it.
  }

  async whenSynced(): Promise<void> {
    await this.#syncing;
  }

  close(): Promise<void> {
    this.#closing ??= Promise.allSettled(this.#running).then(() => this.#opening.then(this.#files.close, ignore));
    return this.#closing;
  }
}
