import { assert } from "@quorate/common";
import { holdFiles } from "../backend/file/files.js";
import type { Backend } from "../backend/jobs.js";
import { inspectDatabase, replaceDatabase } from "../offline/inspect-database.js";
import { FileGuard } from "../backend/file/file-guard.js";
import type { MirrorPlace, MirrorState, Mvcc } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { Store } from "./store.js";

/** How the file at the store's path is opened and replaced. */
export type StoreOpener = Readonly<{
  /** Opens the current file, or adopts the backend that `replaceInThread` has opened. */
  open(found: { guard: FileGuard; isSynced: boolean; backend?: Backend }): Store;
  /** Puts another file in its place without blocking the caller. Absent without a store thread. */
  replaceInThread: ((by: string) => Promise<Backend>) | undefined;
}>;

/** The copies of the database that a member makes for its peers and its backups. */
export type PeerCopies = Pick<Store, "backup" | "backupForPeer" | "checkSpaceForPeer" | "releaseFile">;

/** A store with the members that the server needs beyond the public interface. */
export type MemberStore = Mvcc & PeerCopies & Pick<Store, "owner" | "prefixes" | "files" | "temporaryPath">;

/**
 * Keeps one stable store object for callers while `install` replaces the file, and with it the `Store` behind the
 * object.
 */
export class ReplaceableStore {
  readonly #path: string;
  readonly #opener: StoreOpener;
  /** Keeps other threads from opening the database while the file is replaced. */
  readonly #guard = new FileGuard();
  #store: Store;
  #installing: Promise<void> | undefined;

  // Every method and getter that this class lacks is that of the current file's store.
  static {
    for (const [name, { get, value }] of Object.entries(Object.getOwnPropertyDescriptors(Store.prototype))) {
      if (name in ReplaceableStore.prototype) continue;
      const member = (get ?? value) as (...args: unknown[]) => unknown;
      function forward(this: ReplaceableStore, ...args: unknown[]): unknown {
        return member.apply(this.#store, args);
      }
      const forwarded = get === undefined ? { value: forward, writable: true } : { get: forward };
      Object.defineProperty(ReplaceableStore.prototype, name, { ...forwarded, configurable: true });
    }
  }

  static open(path: string, opener: StoreOpener): MemberStore {
    return new ReplaceableStore(path, opener) as ReplaceableStore & Omit<Store, keyof ReplaceableStore>;
  }

  private constructor(path: string, opener: StoreOpener) {
    this.#path = path;
    this.#opener = opener;
    this.#store = opener.open({ guard: this.#guard, isSynced: false });
  }

  get replicaLocation(): MirrorPlace {
    return { path: this.#path, guard: this.#guard.memory };
  }

  /** Encodes the update for a read replica in another thread, which has reached the state `seen`. */
  news(seen: MirrorState): Uint8Array[] {
    return this.#store.news(seen, this.#guard.fileGeneration);
  }

  async close(): Promise<void> {
    await this.#installing?.catch(() => {}); // The caller of `install` receives this error.
    await this.#store.close();
  }

  async install(path: string): Promise<void> {
    assert(this.#installing === undefined, "one file is installed at a time");
    inspectDatabase(path);
    this.#installing = this.#install(path);
    try {
      await this.#installing;
    } finally {
      this.#installing = undefined;
    }
  }

  /** Reads use the old file until it is released. The new file is opened in the same event loop iteration. */
  async #install(path: string): Promise<void> {
    const old = this.#store;
    await old.retire(new MvccError({ code: "mvcc/replaced" }));
    const { open, replaceInThread } = this.#opener;
    // The last close of a removed file blocks until its space is freed, which is slow for a large file. Holding the
    // files open keeps that close out of this thread.
    const closeOldFiles = replaceInThread && holdFiles(this.#path, `${this.#path}-wal`);
    let waiters: (() => void)[];
    this.#guard.hold();
    try {
      const backend = replaceInThread && (await replaceInThread(path));
      waiters = old.release();
      if (backend === undefined) replaceDatabase({ path: this.#path, by: path });
      this.#store = open({ guard: this.#guard, isSynced: true, ...(backend && { backend }) });
      this.#guard.markReplaced();
    } finally {
      this.#guard.release();
      closeOldFiles?.();
    }
    for (const run of waiters) run();
  }
}
