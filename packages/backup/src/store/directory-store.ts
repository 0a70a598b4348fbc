import { randomUUID } from "node:crypto";
import { dirname, join, resolve } from "node:path";
import { inheritOwnerInBackground, invalidArgument } from "@quorate/common/internal";
import { CallSlots } from "./call-slots.js";
import { directorySlots } from "./directory-slots.js";
import { type FileCall, fileCalls } from "./file-calls.js";
import { contentEquals } from "./content-equals.js";
import type { ObjectInfo, ConditionalStore, StorePurpose } from "./object-store.js";
import { type InSlot, readFolder } from "./read-folder.js";
import { StoreError } from "./store-error.js";
import { untilAborted } from "./until-aborted.js";

const readBytes = 262_144;
/** A large object is synced in steps, so that its final sync does not delay other files on the disk. */
const syncEveryBytes = 8_388_608;
/** A temporary file that has not changed for this long was left by a process that died. */
const abandonedAfterMs = 3_600_000;
const temporaryPrefix = ".upload-";

type Operation = "write" | "read" | "list" | "delete";
/** The arguments of `list`. */
type Query = Readonly<{ prefix: string; after: string; signal: AbortSignal | undefined }>;
/**
 * Makes the system calls of one operation, each when the mount's limit of concurrent calls allows. The callback gets
 * `file`, which calls a function of `node:fs` by name. Errors become StoreErrors.
 */
type OperationCalls = InSlot &
  Readonly<{
    /** Runs also after an abort, and never rejects. */
    cleanUp(work: (file: FileCall) => Promise<unknown>): Promise<unknown>;
  }>;

/** Changes of owner use Node's thread pool directly, so all stores together make one at a time. */
const ownerSlots = new CallSlots(1);

const isMissing = (error: unknown): boolean => (error as { code?: unknown }).code === "ENOENT";

function unlessMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}

function unlessExists(error: unknown): false {
  if ((error as { code?: unknown }).code !== "EEXIST") throw error;
  return false;
}

/** Stores each object as a file that only its owner can read. */
export class DirectoryStore implements ConditionalStore {
  readonly #root: string;
  readonly #purpose: StorePurpose;
  /** A backup's directory is created on demand. That of a witness must already exist. */
  readonly #createsRoot: boolean;
  /** The folders from which abandoned temporary files have been removed. */
  readonly #cleanedFolders = new Set<string>();
  /** The root without symbolic links, once it is known. It tells on which share the store is. */
  #realRoot: string | undefined;

  constructor(root: string, purpose: StorePurpose) {
    this.#root = root;
    this.#purpose = purpose;
    this.#createsRoot = purpose === "backup";
  }

  put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    return untilAborted(this.#put(name, body, signal), signal);
  }

  create(name: string, body: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    return untilAborted(this.#create(name, body, signal), signal);
  }

  async *get(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const path = join(this.#root, name);
    const call = this.#callsFor("read", path, signal);
    const opening = call(async (file) => {
      // NFS remembers for up to a minute that a file is missing. Opening its folder makes it ask again.
      const folder = this.#createsRoot ? undefined : await file("open", dirname(path), "r").catch(unlessMissing);
      if (folder !== undefined) await fileCalls()("close", folder);
      return file("open", path, "r").catch(unlessMissing);
    });
    let reading: Promise<unknown> | undefined;
    try {
      const descriptor = await untilAborted(opening, signal);
      if (descriptor === undefined) {
        if (!this.#createsRoot) await untilAborted(this.#requireRoot("read", call), signal);
        throw new StoreError({ code: "store/not-found", name });
      }
      const read = <T>(work: (file: FileCall) => Promise<T>): Promise<T> => {
        const result = call(work);
        reading = result;
        return untilAborted(result, signal);
      };
      let { size: remainingBytes } = await read((file) => file("fstat", descriptor));
      for (;;) {
        // With room for one more byte, the last read also shows that the file ends where its size says.
        const bufferBytes = remainingBytes < 0 ? readBytes : Math.min(remainingBytes + 1, readBytes);
        const bytes = await read((file) => file("read", descriptor, Buffer.allocUnsafe(bufferBytes)));
        if (bytes.length === 0) return;
        remainingBytes -= bytes.length;
        const isLast = remainingBytes === 0 && bytes.length < bufferBytes;
        yield bytes;
        if (isLast) return;
      }
    } finally {
      // The close is not awaited, because it can hang. An aborted read must end first, or it could read another file
      // that has been given the same descriptor.
      void Promise.allSettled([opening, reading]).then(([outcome]) => {
        const descriptor = outcome.status === "fulfilled" ? outcome.value : undefined;
        return descriptor === undefined ? undefined : call.cleanUp((file) => file("close", descriptor));
      });
    }
  }

  async has(name: string, signal?: AbortSignal): Promise<boolean> {
    return (await this.sizeOf(name, signal)) !== undefined;
  }

  async sizeOf(name: string, signal?: AbortSignal): Promise<number | undefined> {
    const path = join(this.#root, name);
    const statting = this.#callsFor("read", path, signal)((file) => file("stat", path).catch(unlessMissing));
    return (await untilAborted(statting, signal))?.size;
  }

  /**
   * Returns two identifiers, of which either is enough: a new owner or label alters the change time, and some shares
   * renumber inodes at each mount. A copy can get the same inode number, so the birth time is included, which is 0 if
   * the share has none.
   */
  async identify(name: string, signal?: AbortSignal): Promise<readonly string[]> {
    const path = join(this.#root, name);
    const statting = this.#callsFor("read", path, signal)((file) => file("stat", path).catch(unlessMissing));
    const found = await untilAborted(statting, signal);
    return found === undefined ? [] : [`inode ${found.ino} born ${found.birthtimeMs}`, `changed ${found.ctimeMs}`];
  }

  list(prefix: string, signal?: AbortSignal, after = ""): AsyncGenerator<ObjectInfo> {
    return this.#walk(prefix.slice(0, prefix.lastIndexOf("/") + 1), { prefix, after, signal }, []);
  }

  delete(name: string, signal?: AbortSignal): Promise<void> {
    const path = join(this.#root, name);
    const call = this.#callsFor("delete", path, signal);
    return untilAborted(
      call((file) => file("unlink", path).catch(unlessMissing)),
      signal,
    );
  }

  /** @param ancestors the IDs of the folders above this one, which prevent a cycle of links. */
  async *#walk(folder: string, query: Query, ancestors: readonly string[]): AsyncGenerator<ObjectInfo> {
    const { prefix, after, signal } = query;
    const path = join(this.#root, folder);
    const inSlot = this.#callsFor("list", path, signal);
    const call: InSlot = (work) => untilAborted(inSlot(work), signal);
    const filter = {
      prefix: prefix.slice(folder.length),
      after: after.startsWith(folder) ? after.slice(folder.length) : "",
    };
    // `last` is the greatest name in the folder now. The listing ends there, even if files are added meanwhile.
    // Only the first folder may be missing. One that disappears later may be on a share that was unmounted.
    const last = await call((file) => {
      const finding = file("lastName", path, filter);
      return ancestors.length === 0 ? finding.catch(unlessMissing) : finding;
    });
    for await (const entries of readFolder(path, { ...filter, last: last ?? "" }, call)) {
      for (const [file, entry] of entries) {
        const name = folder + file;
        if (file.startsWith(".")) continue;
        if (typeof entry === "number") {
          if (name > after) yield { name, bytes: entry };
        } else if (typeof entry === "object") {
          if (!ancestors.includes(entry.folderId)) yield* this.#walk(`${name}/`, query, [...ancestors, entry.folderId]);
        } else if (entry === "broken link" && folder !== "") {
          // Objects may be behind it. The root is exempt, because users keep their own links there.
          const reason = "it is a symbolic link whose target is missing";
          throw new StoreError({ code: "store/failed", operation: "list", name: join(path, file), reason });
        }
      }
    }
  }

  async #put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    if (typeof body !== "object") invalidArgument("body", "a Uint8Array or an async iterable", body);
    const path = join(this.#root, name);
    const call = this.#callsFor("write", path, signal);
    const folder = dirname(path);
    await this.#makeFolder(folder, call);
    if (!(body instanceof Uint8Array) || !this.#cleanedFolders.has(folder)) await this.#removeAbandoned(folder, call);
    await this.#withTemporary(folder, body, call, (temporary) => call((file) => file("rename", temporary, path)));
    await call((file) => syncFolder(file, folder));
  }

  async #create(name: string, body: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    if (!(body instanceof Uint8Array)) invalidArgument("body", "a Uint8Array", body);
    const path = join(this.#root, name);
    const call = this.#callsFor("write", path, signal);
    const folder = dirname(path);
    await this.#makeFolder(folder, call);
    return this.#withTemporary(folder, body, call, async (temporary) => {
      const isCreated =
        (await call((file) => file("link", temporary, path).then(() => true, unlessExists))) ||
        // NFS repeats a request whose response was lost, and may then find the link that it has made itself.
        ((await call((file) => file("stat", temporary))).nlink > 1 &&
          (await contentEquals(this.get(name, signal), body)));
      if (isCreated) await call((file) => syncFolder(file, folder));
      // The outcome is known, and a temporary file that stays does no harm.
      await call.cleanUp((file) => file("unlink", temporary));
      return isCreated;
    });
  }

  /** Writes and syncs a temporary file. `publish` gives it its name; after a failure it is removed. */
  async #withTemporary<T>(
    folder: string,
    body: Uint8Array | AsyncIterable<Uint8Array>,
    call: OperationCalls,
    publish: (temporary: string) => Promise<T>,
  ): Promise<T> {
    const temporary = join(folder, temporaryPrefix + randomUUID());
    const descriptor = await call((file) => file("open", temporary, "wx", 0o600));
    let isOpen = true;
    // Even a failed close frees the descriptor, so it is never repeated.
    const close = (): Promise<void> => {
      isOpen = false;
      return fileCalls()("close", descriptor);
    };
    try {
      await this.#inheritOwner(temporary, call);
      await write(descriptor, body instanceof Uint8Array ? [body] : body, call);
      await call(close);
      return await publish(temporary);
    } catch (error) {
      // The first error is the one to report, and a file that stays is removed as abandoned.
      if (isOpen) await call.cleanUp(close);
      await call.cleanUp((file) => file("unlink", temporary));
      throw error;
    }
  }

  /**
   * Files that root adds to another user's archive or witness must stay readable for that user. An archive that root
   * creates stays root's.
   */
  async #inheritOwner(path: string, call: OperationCalls): Promise<void> {
    const isInOrAboveRoot = resolve(path, "..").length <= resolve(this.#root).length;
    if (process.geteuid?.() !== 0 || isInOrAboveRoot) return;
    await call(async (file) => {
      if ((await file("stat", dirname(path))).uid !== 0)
        await ownerSlots.run(() => inheritOwnerInBackground(path, dirname(path)));
    });
  }

  async #requireRoot(operation: "read" | "write", call: OperationCalls): Promise<void> {
    if ((await call((file) => file("stat", this.#root).catch(unlessMissing))) !== undefined) return;
    const reason = "the directory does not exist; create it, or mount its share";
    throw new StoreError({ code: "store/failed", operation, name: this.#root, reason });
  }

  async #makeFolder(folder: string, call: OperationCalls): Promise<void> {
    if (!this.#createsRoot) await this.#requireRoot("write", call);
    // The topmost folder that had to be created, if any.
    const first = await call((file) => {
      const making = file("mkdir", folder, { recursive: this.#createsRoot, mode: 0o700 });
      return this.#createsRoot ? making : making.then(() => folder, unlessExists);
    });
    if (!first) return;
    const created: string[] = [];
    for (let made = folder; made.length >= first.length; made = dirname(made)) created.unshift(made);
    for (const made of created) {
      await this.#inheritOwner(made, call);
      await call((file) => syncFolder(file, dirname(made)));
    }
  }

  async #removeAbandoned(folder: string, call: OperationCalls): Promise<void> {
    // "/" sorts after every name with the prefix.
    for await (const entries of readFolder(folder, { prefix: temporaryPrefix, after: "", last: "/" }, call)) {
      for (const [name] of entries) {
        const found = await call((file) => file("stat", join(folder, name)).catch(unlessMissing));
        if (found === undefined || Date.now() - found.mtimeMs < abandonedAfterMs) continue;
        await call((file) => file("unlink", join(folder, name)).catch(unlessMissing));
      }
    }
    this.#cleanedFolders.add(folder);
  }

  /** Makes system calls within the limit, and turns their errors into StoreErrors. */
  #callsFor(operation: Operation, name: string, signal: AbortSignal | undefined): OperationCalls {
    const fail = (error: Error): never => {
      if (error === signal?.reason) throw error;
      const reason = error.message.replace(/, \w+( '.*)?$/s, "");
      const isLasting = operation === "read" && /^(EACCES|EPERM|EIO|EISDIR|EBADMSG)\b/.test(reason);
      throw new StoreError({ code: "store/failed", operation, name, reason, ...(isLasting && { isLasting }) });
    };
    const inSlot = directorySlots.of(this.#realRoot ?? this.#root, this.#purpose);
    const call = <T>(work: (file: FileCall) => Promise<T>): Promise<T> =>
      inSlot(async () => {
        const file = fileCalls(signal);
        this.#realRoot ??= await file("realpath", this.#root).catch(() => undefined);
        return work(file).catch(fail);
      }, signal);
    const cleanUp: OperationCalls["cleanUp"] = (work) => inSlot(() => work(fileCalls())).catch(() => {});
    return Object.assign(call, { cleanUp });
  }
}

async function write(
  descriptor: number,
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  call: OperationCalls,
) {
  let unsynced = 0;
  for await (const chunk of chunks) {
    await call((file) => file("writeFile", descriptor, chunk));
    unsynced += chunk.length;
    if (unsynced < syncEveryBytes) continue;
    await call((file) => file("fdatasync", descriptor));
    unsynced = 0;
  }
  await call((file) => file("fsync", descriptor));
}

async function syncFolder(file: FileCall, path: string): Promise<void> {
  const folder = await file("open", path, "r");
  try {
    await file("fsync", folder);
  } catch (error) {
    // Some network file systems cannot sync a directory.
    if (!["EINVAL", "ENOTSUP"].includes((error as { code?: string }).code ?? "")) throw error;
  } finally {
    await fileCalls()("close", folder);
  }
}
