import { randomUUID } from "node:crypto";
import { type FileHandle, mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { invalidArgument } from "@quorate/common";
import { inheritOwnerInBackground } from "@quorate/common/internal";
import { CallSlots } from "./call-slots.js";
import type { ObjectInfo, ObjectStore } from "./object-store.js";
import { StoreError } from "./store-error.js";
import { untilAborted } from "./until-aborted.js";

/** Half of Node's thread pool: calls that hang in a stalled file system leave the other half free. */
const callsMax = 2;
const readBytes = 262_144;
/** A large object is synced in steps, so that its final sync does not delay other files on the disk. */
const syncEveryBytes = 8_388_608;
/** A temporary file that has not changed for this long was left by a process that died. */
const abandonedAfterMs = 3_600_000;
const temporaryPrefix = ".upload-";

type Call = <T>(call: () => Promise<T>) => Promise<T>;

const isMissing = (error: unknown): boolean => (error as { code?: unknown }).code === "ENOENT";

function unlessMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}

/** Stores each object as a file that only its owner can read. */
export class DirectoryStore implements ObjectStore {
  readonly #root: string;
  readonly #slots = new CallSlots(callsMax);
  readonly #swept = new Set<string>();

  constructor(root: string) {
    this.#root = root;
  }

  put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    return untilAborted(this.#put(name, body, signal), signal);
  }

  async *get(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const path = join(this.#root, name);
    const call = this.#caller("read", path, signal);
    const opening = call(() => open(path, "r").catch(unlessMissing));
    try {
      const file = await untilAborted(opening, signal);
      if (file === undefined) throw new StoreError({ code: "store/not-found", name });
      for (;;) {
        const reading = call(() => file.read(Buffer.allocUnsafe(readBytes), 0, readBytes, null));
        const { buffer, bytesRead } = await untilAborted(reading, signal);
        if (bytesRead === 0) return;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      // Not awaited, because it can hang. Closing a file that was only read loses nothing.
      opening.then((file) => file && this.#slots.run(() => file.close())).catch(() => {});
    }
  }

  async has(name: string, signal?: AbortSignal): Promise<boolean> {
    const path = join(this.#root, name);
    const looking = this.#caller("read", path, signal)(() => stat(path).catch(unlessMissing));
    return (await untilAborted(looking, signal)) !== undefined;
  }

  list(prefix: string, signal?: AbortSignal): AsyncGenerator<ObjectInfo> {
    return this.#walk(prefix.slice(0, prefix.lastIndexOf("/") + 1), prefix, signal);
  }

  delete(name: string, signal?: AbortSignal): Promise<void> {
    const path = join(this.#root, name);
    const call = this.#caller("delete", path, signal);
    return untilAborted(
      call(() => rm(path, { force: true })),
      signal,
    );
  }

  async *#walk(folder: string, prefix: string, signal: AbortSignal | undefined): AsyncGenerator<ObjectInfo> {
    const path = join(this.#root, folder);
    const call = this.#caller("list", path, signal);
    const listing = call(() => readdir(path, { withFileTypes: true }).catch(unlessMissing));
    // The root of a volume has a lost+found that only root can read.
    const entries = ((await untilAborted(listing, signal)) ?? []).filter(
      ({ name }) => !name.startsWith(".") && name !== "lost+found" && (folder + name).startsWith(prefix),
    );
    for (const entry of entries) if (entry.isDirectory()) yield* this.#walk(`${folder}${entry.name}/`, prefix, signal);
    for (const entry of entries.filter((one) => !one.isDirectory())) {
      const looking = call(() => stat(join(path, entry.name)).catch(unlessMissing));
      const found = await untilAborted(looking, signal);
      if (found?.isFile() === true) yield { name: folder + entry.name, bytes: found.size };
    }
  }

  async #put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    if (typeof body !== "object") invalidArgument("body", "a Uint8Array or an async iterable", body);
    const path = join(this.#root, name);
    const call = this.#caller("write", path, signal);
    const folder = dirname(path);
    await this.#makeFolder(folder, call);
    if (!(body instanceof Uint8Array) || !this.#swept.has(folder)) await this.#removeAbandoned(folder, call);
    const temporary = join(folder, temporaryPrefix + randomUUID());
    const file = await call(() => open(temporary, "wx", 0o600));
    try {
      await call(() => inheritOwnerInBackground(temporary));
      await write(file, body instanceof Uint8Array ? [body] : body, call);
      await call(() => file.close());
      await call(() => rename(temporary, path));
    } catch (error) {
      // The first error is the one to report, and a file that stays is removed as abandoned.
      await this.#slots.run(() => file.close().finally(() => rm(temporary, { force: true }))).catch(() => {});
      throw error;
    }
    await call(() => syncFolder(folder));
  }

  async #makeFolder(folder: string, call: Call): Promise<void> {
    const first = await call(() => mkdir(folder, { recursive: true, mode: 0o700 }));
    if (first === undefined) return;
    const created: string[] = [];
    for (let made = folder; made.length >= first.length; made = dirname(made)) created.unshift(made);
    for (const made of created) {
      await call(() => inheritOwnerInBackground(made));
      await call(() => syncFolder(dirname(made)));
    }
  }

  async #removeAbandoned(folder: string, call: Call): Promise<void> {
    for (const name of await call(() => readdir(folder))) {
      if (!name.startsWith(temporaryPrefix)) continue;
      const found = await call(() => stat(join(folder, name)).catch(unlessMissing));
      if (found === undefined || Date.now() - found.mtimeMs < abandonedAfterMs) continue;
      await call(() => rm(join(folder, name), { force: true }));
    }
    this.#swept.add(folder);
  }

  /** Makes system calls within the limit, and turns their errors into StoreErrors. */
  #caller(operation: "write" | "read" | "list" | "delete", name: string, signal: AbortSignal | undefined): Call {
    const fail = (error: Error): never => {
      const reason = error.message.replace(/, \w+( '.*)?$/s, "");
      throw new StoreError({ code: "store/failed", operation, name, reason });
    };
    return (call) => this.#slots.run(() => call().catch(fail), signal);
  }
}

async function write(file: FileHandle, chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>, call: Call) {
  let unsynced = 0;
  for await (const chunk of chunks) {
    await call(() => file.writeFile(chunk));
    unsynced += chunk.length;
    if (unsynced < syncEveryBytes) continue;
    await call(() => file.datasync());
    unsynced = 0;
  }
  await call(() => file.sync());
}

async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, "r");
  try {
    await folder.sync();
  } catch (error) {
    // Some network file systems cannot sync a directory.
    if (!["EINVAL", "ENOTSUP"].includes((error as { code?: string }).code ?? "")) throw error;
  } finally {
    await folder.close();
  }
}
