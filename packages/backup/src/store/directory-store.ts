import { randomUUID } from "node:crypto";
import { type FileHandle, link, mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { invalidArgument, withCode } from "@quorate/common";
import { inheritOwnerInBackground } from "@quorate/common/internal";
import { CallSlots } from "./call-slots.js";
import type { ObjectInfo, ObjectStore, StorePurpose } from "./object-store.js";
import { StoreError } from "./store-error.js";
import { untilAborted } from "./until-aborted.js";

/** Node's thread pool has four threads, so calls that hang in a stalled file system always leave one free. */
const callsMax = { backup: 2, witness: 1 };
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

function unlessExists(error: unknown): false {
  if ((error as { code?: unknown }).code !== "EEXIST") throw error;
  return false;
}

/** Each attempt to add a witness opens a store. They share the slot of their directory for as long as any is in use. */
const witnessSlots = new Map<string, WeakRef<CallSlots>>();

function witnessSlotsOf(root: string): CallSlots {
  for (const [path, slots] of witnessSlots) if (slots.deref() === undefined) witnessSlots.delete(path);
  const slots = witnessSlots.get(root)?.deref() ?? new CallSlots(callsMax.witness);
  witnessSlots.set(root, new WeakRef(slots));
  return slots;
}

/** Stores each object as a file that only its owner can read. */
export class DirectoryStore implements ObjectStore {
  readonly #root: string;
  readonly #slots: CallSlots;
  readonly #createsRoot: boolean;
  readonly #isConfidential: boolean;
  readonly #swept = new Set<string>();

  constructor(root: string, purpose: StorePurpose) {
    this.#root = root;
    this.#slots = purpose === "witness" ? witnessSlotsOf(root) : new CallSlots(callsMax[purpose]);
    this.#createsRoot = purpose === "backup";
    this.#isConfidential = purpose === "backup";
  }

  put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    return untilAborted(this.#put(name, body, signal), signal);
  }

  create(name: string, body: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    return untilAborted(this.#create(name, body, signal), signal);
  }

  async *get(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const path = join(this.#root, name);
    const call = this.#caller("read", path, signal);
    const opening = call(async () => {
      // NFS remembers for up to a minute that a file is missing. Opening its folder makes it ask again.
      if (!this.#createsRoot) await (await open(dirname(path), "r").catch(unlessMissing))?.close();
      return open(path, "r").catch(unlessMissing);
    });
    try {
      const file = await untilAborted(opening, signal);
      if (file === undefined) {
        if (!this.#createsRoot) await untilAborted(this.#requireRoot("read", call), signal);
        throw new StoreError({ code: "store/not-found", name });
      }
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
    await this.#withTemporary(folder, body, call, (temporary) => call(() => rename(temporary, path)));
    await call(() => syncFolder(folder));
  }

  async #create(name: string, body: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    if (!(body instanceof Uint8Array)) invalidArgument("body", "a Uint8Array", body);
    const path = join(this.#root, name);
    const call = this.#caller("write", path, signal);
    const folder = dirname(path);
    await this.#makeFolder(folder, call);
    return this.#withTemporary(folder, body, call, async (temporary) => {
      const isCreated = await call(() => linkOnce(temporary, path));
      if (isCreated) await call(() => syncFolder(folder));
      // The outcome is known, and a temporary file that stays does no harm.
      await this.#slots.run(() => rm(temporary, { force: true })).catch(() => {});
      return isCreated;
    });
  }

  /** Writes and syncs a temporary file. `publish` gives it its name; after a failure it is removed. */
  async #withTemporary<T>(
    folder: string,
    body: Uint8Array | AsyncIterable<Uint8Array>,
    call: Call,
    publish: (temporary: string) => Promise<T>,
  ): Promise<T> {
    const temporary = join(folder, temporaryPrefix + randomUUID());
    const file = await call(() => open(temporary, "wx", 0o600));
    try {
      await this.#inheritOwner(temporary, call);
      await write(file, body instanceof Uint8Array ? [body] : body, call);
      await call(() => file.close());
      return await publish(temporary);
    } catch (error) {
      // The first error is the one to report, and a file that stays is removed as abandoned.
      await this.#slots.run(() => file.close().finally(() => rm(temporary, { force: true }))).catch(() => {});
      throw error;
    }
  }

  /** What root adds to another user's archive must stay readable for that user, but an archive that root begins is its own. */
  async #inheritOwner(path: string, call: Call): Promise<void> {
    const beginsArchive = resolve(path, "..").length <= resolve(this.#root).length;
    if (!(this.#isConfidential && beginsArchive)) await call(() => inheritOwnerInBackground(path));
  }

  async #requireRoot(operation: "read" | "write", call: Call): Promise<void> {
    if ((await call(() => stat(this.#root).catch(unlessMissing))) !== undefined) return;
    const reason = "the directory does not exist; create it, or mount its share";
    throw new StoreError({ code: "store/failed", operation, name: this.#root, reason });
  }

  async #makeFolder(folder: string, call: Call): Promise<void> {
    if (!this.#createsRoot) await this.#requireRoot("write", call);
    const first = await call(() =>
      this.#createsRoot
        ? mkdir(folder, { recursive: true, mode: 0o700 })
        : mkdir(folder, 0o700).then(() => folder, unlessExists),
    );
    if (!first) return;
    const created: string[] = [];
    for (let made = folder; made.length >= first.length; made = dirname(made)) created.unshift(made);
    for (const made of created) {
      await this.#inheritOwner(made, call);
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

/** @returns false if `path` exists. */
async function linkOnce(temporary: string, path: string): Promise<boolean> {
  if (await link(temporary, path).then(() => true, unlessExists)) return true;
  // NFS repeats a request whose response was lost, and may then find the link that it has made itself.
  if ((await stat(temporary)).nlink > 1)
    throw withCode("store/ambiguous", new Error("the file system reports both success and failure"));
  return false;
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
