import { assert, type Clock, type Disk, type DiskFile } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import { type DirectoryNode, FileNode, type Node, DirectoryTree } from "./simulated-files.js";
import type { SimulatedRandom } from "./simulated-random.js";

/** A disk operation at which an error or a power loss can be injected. */
export type DiskOperation = Readonly<{
  kind: "create" | "write" | "allocate" | "truncate" | "sync" | "rename" | "remove" | "makeDirectory" | "syncDirectory";
  path: string;
  /** Counts the operations of the disk, from 1. */
  number: number;
}>;

export type SimulatedDiskOptions = Readonly<{
  /** Returns the duration of a sync. Default 0, but a sync never completes synchronously. */
  syncMs?: (() => number) | undefined;
  /** Bytes that fit. Writing or allocating more fails with ENOSPC. Default: no limit. */
  capacityBytes?: number | undefined;
  /** Called inside the operation at which the power fails. */
  onDark?: (() => void) | undefined;
}>;

/** Creates an error like those of Node's system calls. */
export function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: simulated, '${path}'`), { code });
}

/** Thrown by the operation at which the power fails, and by later ones. */
export class PowerLoss extends Error {
  override readonly name = "PowerLoss";
  readonly code = "testkit/power-loss";
}

/**
 * An in-memory disk with the worst behaviour that the `Disk` port allows. After `crash`, an unsynced write may be kept,
 * lost, torn within a sector or reordered with others, as the seed determines.
 */
export class SimulatedDisk implements Disk {
  readonly #options: SimulatedDiskOptions;
  readonly #clock: Clock;
  readonly #random: SimulatedRandom;
  /** The tree of directories and files. */
  readonly #names = new DirectoryTree();
  #operations = 0;
  #writtenBytes = 0;
  /** Counts the crashes and process kills. A file that was opened before the latest one is invalid. */
  #incarnation = 0;
  #losesPowerAt: number | undefined;
  #isPoweredOff = false;
  /** The completions of syncs that wait for `resume`. Undefined while the disk is not stalled. */
  #stalled: (() => void)[] | undefined;
  /** While true, creating, writing and allocating fail with ENOSPC, as when another program has taken all free space. */
  isFull = false;
  #injectError: (operation: DiskOperation) => string | undefined = () => undefined;

  constructor(options: SimulatedDiskOptions, ports: { clock: Clock; random: SimulatedRandom }) {
    this.#options = options;
    this.#clock = ports.clock;
    this.#random = ports.random;
  }

  /** Operations so far. */
  get operations(): number {
    return this.#operations;
  }

  /** Bytes that `write` has taken so far. */
  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  /**
   * Injects errors: `injectError` returns an error code ("EIO", "ENOSPC") for an operation, or undefined. As on Linux, a
   * failed sync marks its pages as clean. Reads still return them, but no later sync writes them, and `crash` loses
   * them.
   */
  failWhen(injectError: (operation: DiskOperation) => string | undefined): void {
    this.#injectError = injectError;
  }

  /**
   * Schedules a power loss at the operation with this number, which may still have a partial effect. Until `crash`,
   * that operation and all later ones throw `PowerLoss`, and no sync calls back.
   */
  losePowerAt(operation: number): void {
    this.#losesPowerAt = operation;
  }

  /** From now on no sync completes, until `resume`. Writes still reach the cache. */
  stall(): void {
    this.#stalled ??= [];
  }

  /** The syncs that were stalled complete, in order. */
  resume(): void {
    const stalled = this.#stalled ?? [];
    this.#stalled = undefined;
    for (const complete of stalled) this.#clock.after(0, complete);
  }

  /** True between the loss of power and `crash`. */
  get isDark(): boolean {
    return this.#isPoweredOff;
  }

  /** Simulates a power loss and a reboot. Unsynced changes are kept, lost or torn, and open files become invalid. */
  crash(): void {
    this.#incarnation += 1;
    this.#isPoweredOff = false;
    this.#losesPowerAt = undefined;
    this.#names.crash(this.#random);
  }

  /**
   * Simulates the end of the process only. All writes are kept, except that the pages of a failed sync may be evicted.
   * Open files become invalid.
   */
  killProcess(): void {
    this.#incarnation += 1;
    this.#isPoweredOff = false;
    this.#losesPowerAt = undefined;
    this.#names.evict(this.#random);
  }

  /** A copy of the current contents of a file. */
  contents(path: string): Uint8Array {
    return this.#file(path).bytes();
  }

  /** Replaces the contents of a file durably, for example to corrupt it. */
  setContents(path: string, bytes: Uint8Array): void {
    this.#file(path).replace(bytes);
  }

  list(directory: string): readonly string[] {
    this.#checkPower();
    return [...this.#directory(directory).entries.keys()].sort();
  }

  exists(path: string): boolean {
    this.#checkPower();
    return this.#names.find(path) !== undefined;
  }

  makeDirectory(directory: string): void {
    this.#perform("makeDirectory", directory, () => {
      if (!this.#names.makeDirectories(directory)) throw systemError("EEXIST", directory);
    });
  }

  open(path: string, mode: "create" | "read" | "write"): DiskFile {
    if (mode === "create") {
      this.#perform("create", path, () => {
        const parent = this.#parent(path);
        if (parent.entries.has(baseName(path))) throw systemError("EEXIST", path);
        this.#names.link(parent, baseName(path), new FileNode());
      });
    }
    this.#checkPower();
    return this.#openFile(this.#file(path), path, mode);
  }

  rename(from: string, to: string): void {
    this.#perform("rename", from, () => {
      const node = this.#names.find(from);
      if (node === undefined) throw systemError("ENOENT", from);
      const target = this.#names.find(to);
      if (target?.kind === "directory" && target.entries.size > 0) throw systemError("ENOTEMPTY", to);
      const source = { directory: this.#parent(from), name: baseName(from) };
      this.#names.rename(source, { directory: this.#parent(to), name: baseName(to) }, node);
    });
  }

  remove(path: string): void {
    this.#perform("remove", path, () => {
      const node: Node | undefined = this.#names.find(path);
      if (node === undefined) throw systemError("ENOENT", path);
      if (node.kind === "directory") throw systemError("EISDIR", path);
      this.#names.unlink(this.#parent(path), baseName(path));
    });
  }

  syncDirectory(directory: string): void {
    this.#perform("syncDirectory", directory, () => this.#names.sync(this.#directory(directory)));
  }

  #openFile(node: FileNode, path: string, mode: "create" | "read" | "write"): DiskFile {
    const incarnation = this.#incarnation;
    let isOpen = true;
    const check = (): void => {
      this.#checkPower();
      if (!isOpen || incarnation !== this.#incarnation) throw systemError("EBADF", path);
    };
    const change = (kind: DiskOperation["kind"], run: () => void): void => {
      check();
      if (mode === "read") throw systemError("EBADF", path);
      this.#perform(kind, path, run);
    };
    return {
      size: () => {
        check();
        return node.size;
      },
      read: (position, length) => {
        check();
        return node.read(position, length);
      },
      write: (position, chunks) => {
        change("write", () => {
          const bytes = concatenate(chunks);
          this.#writtenBytes += bytes.length;
          this.#reserve(node, position + bytes.length, path);
          node.write(position, bytes);
        });
      },
      allocate: (bytes) => {
        change("allocate", () => {
          this.#reserve(node, bytes, path);
          node.extend(bytes);
        });
      },
      truncate: (bytes) => change("truncate", () => node.truncate(bytes)),
      sync: (done) => {
        // A process that has ended gets no callbacks.
        if (incarnation !== this.#incarnation || this.#isPoweredOff) return;
        if (isOpen) this.#sync(node, path, incarnation, done);
        else this.#clock.after(0, () => done(systemError("EBADF", path)));
      },
      close: () => {
        isOpen = false;
      },
    };
  }

  #sync(node: FileNode, path: string, incarnation: number, done: (failure: Error | undefined) => void): void {
    let failure: Error | undefined;
    try {
      this.#perform("sync", path, () => {});
    } catch (error) {
      // After a power loss, the sync never calls back.
      if (error instanceof PowerLoss) return;
      failure = error instanceof Error ? error : withCode("testkit/io-failed", new Error(String(error)));
    }
    // The sync covers only the changes that were made before it began.
    const covered = node.changes;
    const { failedSyncs } = node;
    const complete = (): void => {
      if (incarnation !== this.#incarnation || this.#isPoweredOff) return;
      if (this.#stalled !== undefined) return void this.#stalled.push(complete);
      // Another sync that failed meanwhile has left these changes unwritten as well.
      if (failure === undefined && node.failedSyncs !== failedSyncs) failure = systemError("EIO", path);
      if (failure === undefined) node.sync(covered);
      else node.failSync(covered, this.#random);
      done(failure);
    };
    this.#clock.after(this.#options.syncMs?.() ?? 0, complete);
  }

  /** Counts an operation, and runs it unless an error or a power loss is injected. */
  #perform(kind: DiskOperation["kind"], path: string, run: () => void): void {
    this.#checkPower();
    this.#operations += 1;
    const operation: DiskOperation = { kind, path, number: this.#operations };
    if (this.#losesPowerAt !== undefined && this.#operations >= this.#losesPowerAt) {
      // In half of the cases the last operation still reaches the page cache, where the crash may tear it.
      if (this.#random.chance(0.5) && kind !== "sync" && kind !== "syncDirectory") run();
      this.#isPoweredOff = true;
      this.#options.onDark?.();
      throw new PowerLoss(`power lost at operation ${this.#operations}: ${kind} ${path}`);
    }
    const code = this.#injectError(operation);
    if (code !== undefined) throw systemError(code, path);
    if (this.isFull && (kind === "create" || kind === "write" || kind === "allocate"))
      throw systemError("ENOSPC", path);
    run();
  }

  #checkPower(): void {
    if (this.#isPoweredOff) throw new PowerLoss("no power");
  }

  /** Throws ENOSPC if growing the file to `end` bytes would exceed the disk's capacity. */
  #reserve(node: FileNode, end: number, path: string): void {
    const { capacityBytes } = this.#options;
    if (capacityBytes === undefined || end <= node.size) return;
    if (this.#names.usedBytes() + end - node.size > capacityBytes) throw systemError("ENOSPC", path);
  }

  #file(path: string): FileNode {
    const node = this.#names.find(path);
    if (node === undefined) throw systemError("ENOENT", path);
    if (node.kind === "directory") throw systemError("EISDIR", path);
    return node;
  }

  #directory(path: string): DirectoryNode {
    const node = this.#names.find(path);
    if (node === undefined) throw systemError("ENOENT", path);
    if (node.kind === "file") throw systemError("ENOTDIR", path);
    return node;
  }

  #parent(path: string): DirectoryNode {
    assert(path.startsWith("/") && path.length > 1, "paths of a simulated disk are absolute");
    return this.#directory(path.slice(0, path.lastIndexOf("/")) || "/");
  }
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

function concatenate(chunks: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(chunks.reduce((length, chunk) => length + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.length;
  }
  return bytes;
}
