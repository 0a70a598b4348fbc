// The files and directories of a `SimulatedDisk`. Each has a cached state that the process sees, a durable state, and
// the unsynced changes between the two. A crash applies a random subset of those changes to the durable state.
import { assert } from "@quorate/common";
import type { SimulatedRandom } from "./simulated-random.js";

const sectorBytes = 512;
/** The unit of the page cache. It is smaller than a real page, so that fewer lost bytes are rewritten by chance. */
const pageBytes = 512;

type Change =
  | { kind: "write"; position: number; bytes: Uint8Array }
  | { kind: "extend"; size: number }
  | { kind: "truncate"; size: number };

/** A growable byte array. */
class GrowableBytes {
  #bytes: Uint8Array = new Uint8Array(0);
  size = 0;

  view(): Uint8Array {
    return this.#bytes.subarray(0, this.size);
  }

  set(bytes: Uint8Array): void {
    this.#bytes = bytes.slice();
    this.size = bytes.length;
  }

  /**
   * @param options with `keepsPage`, a truncation keeps the rest of the last page, which reappears when the file grows.
   */
  apply(change: Change, options: { keepsPage: boolean } = { keepsPage: false }): void {
    if (change.kind === "write") {
      this.#reserve(change.position + change.bytes.length);
      this.#bytes.set(change.bytes, change.position);
      this.size = Math.max(this.size, change.position + change.bytes.length);
    } else if (change.kind === "extend") {
      this.#reserve(change.size);
      this.size = Math.max(this.size, change.size);
    } else if (change.size < this.size) {
      const cutAt = options.keepsPage ? Math.ceil(change.size / pageBytes) * pageBytes : change.size;
      if (cutAt < this.size) this.#bytes.fill(0, cutAt, this.size);
      this.size = change.size;
    }
  }

  #reserve(size: number): void {
    if (size <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(size, this.#bytes.length * 2));
    grown.set(this.view());
    this.#bytes = grown;
  }
}

/** A file: its cached contents, its durable contents, and the unsynced changes. */
export class FileNode {
  readonly kind = "file";
  readonly #cached = new GrowableBytes();
  readonly #durable = new GrowableBytes();
  #pending: Change[] = [];
  /** The number of changes that are no longer pending, because they were synced or lost. */
  #settled = 0;
  /** Pages that a failed sync has marked as clean. Reads return their new contents, but no later sync writes them. */
  readonly #unwrittenCleanPages = new Set<number>();
  #failedSyncs = 0;

  get size(): number {
    return this.#cached.size;
  }

  /** Counts the changes made so far. */
  get changes(): number {
    return this.#settled + this.#pending.length;
  }

  /** Counts the syncs that failed. */
  get failedSyncs(): number {
    return this.#failedSyncs;
  }

  bytes(): Uint8Array {
    return this.#cached.view().slice();
  }

  read(position: number, length: number): Uint8Array {
    return this.#cached.view().slice(position, position + length);
  }

  write(position: number, bytes: Uint8Array): void {
    this.#change({ kind: "write", position, bytes });
  }

  extend(size: number): void {
    this.#change({ kind: "extend", size });
  }

  truncate(size: number): void {
    this.#change({ kind: "truncate", size });
  }

  /** Makes the first `upTo` changes durable. A later sync that finished first may have done so already. */
  sync(upTo: number): void {
    const settling = this.#pending.splice(0, Math.max(0, upTo - this.#settled));
    for (const change of settling) this.#durable.apply(change);
    this.#settled += settling.length;
  }

  /**
   * Fails a sync of the first `upTo` changes as Linux does: only some sectors reach the disk, but all pages are marked
   * as clean. Changes of size are file system metadata, and are not lost.
   */
  failSync(upTo: number, random: SimulatedRandom): void {
    const failed = this.#pending.splice(0, Math.max(0, upTo - this.#settled));
    this.#settled += failed.length;
    this.#failedSyncs += 1;
    const reachesDisk = random.pick([0, 0.5]);
    for (const change of failed) {
      if (change.kind !== "write") this.#durable.apply(change, { keepsPage: true });
      else for (const part of sectorParts(change)) if (random.chance(reachesDisk)) this.#durable.apply(part);
      for (const page of pagesOf(change)) this.#unwrittenCleanPages.add(page);
    }
    // What was written meanwhile has made its pages dirty again.
    for (const change of [...this.#pending]) this.#dirty(change);
  }

  /** Simulates memory pressure: randomly evicts pages of failed syncs, which then revert to their durable contents. */
  evict(random: SimulatedRandom): void {
    if (this.#unwrittenCleanPages.size === 0) return;
    const chance = random.pick([0, 0, 0.5, 1]);
    for (const page of [...this.#unwrittenCleanPages]) {
      const position = page * pageBytes;
      if (!random.chance(chance) || position >= this.#cached.size) continue;
      const bytes = new Uint8Array(Math.min(pageBytes, this.#cached.size - position));
      bytes.set(this.#durable.view().subarray(position, position + bytes.length));
      this.#cached.apply({ kind: "write", position, bytes });
      this.#unwrittenCleanPages.delete(page);
    }
  }

  replace(bytes: Uint8Array): void {
    this.#dropPending();
    this.#durable.set(bytes);
    this.#cached.set(bytes);
  }

  /** Keeps, loses or tears each unsynced change. */
  crash(random: SimulatedRandom): void {
    const crashMode = random.pick(["mixed", "all", "none"] as const);
    for (const change of this.#pending) {
      const chance = crashMode === "all" ? 1 : crashMode === "none" ? 0 : 0.6;
      if (change.kind !== "write") {
        if (random.chance(chance)) this.#durable.apply(change);
        continue;
      }
      for (const part of sectorParts(change)) {
        if (!random.chance(chance)) continue;
        const isTorn = crashMode === "mixed" && random.chance(0.3);
        const kept = isTorn ? random.integer(0, part.bytes.length) : part.bytes.length;
        if (kept > 0) this.#durable.apply({ ...part, bytes: part.bytes.subarray(0, kept) });
      }
    }
    this.#dropPending();
    this.#cached.set(this.#durable.view());
  }

  #dropPending(): void {
    this.#settled += this.#pending.length;
    this.#pending = [];
    this.#unwrittenCleanPages.clear();
  }

  #change(change: Change): void {
    this.#cached.apply(change);
    this.#pending.push(change);
    this.#dirty(change);
  }

  /** A write dirties its whole page, so the next sync also writes bytes of that page that a failed sync had dropped. */
  #dirty(change: Change): void {
    for (const page of this.#unwrittenCleanPages.size === 0 ? [] : pagesOf(change)) {
      if (!this.#unwrittenCleanPages.delete(page)) continue;
      const position = page * pageBytes;
      const bytes = this.#cached.view().slice(position, position + pageBytes);
      if (bytes.length > 0) this.#pending.push({ kind: "write", position, bytes });
    }
  }
}

/** The pages that a change writes to. A truncation in the middle of a page zeroes the rest of that page. */
function* pagesOf(change: Change): Iterable<number> {
  if (change.kind === "extend") return;
  const from = change.kind === "write" ? change.position : change.size;
  const to = change.kind === "write" ? change.position + change.bytes.length : change.size + 1;
  for (let page = Math.floor(from / pageBytes); page * pageBytes < to; page++) yield page;
}

function* sectorParts(change: Extract<Change, { kind: "write" }>): Iterable<Extract<Change, { kind: "write" }>> {
  const { position, bytes } = change;
  for (let from = 0; from < bytes.length;) {
    const inSector = (position + from) % sectorBytes;
    const length = Math.min(sectorBytes - inSector, bytes.length - from);
    yield { kind: "write", position: position + from, bytes: bytes.subarray(from, from + length) };
    from += length;
  }
}

/** A directory: its current entries, and its durable ones. */
export class DirectoryNode {
  readonly kind = "directory";
  entries = new Map<string, Node>();
  durable = new Map<string, Node>();
}

export type Node = FileNode | DirectoryNode;
type DirectoryEntryRef = Readonly<{ directory: DirectoryNode; name: string }>;
type NameChange =
  | { kind: "link"; to: DirectoryEntryRef; node: Node }
  | { kind: "unlink"; from: DirectoryEntryRef }
  | { kind: "rename"; from: DirectoryEntryRef; to: DirectoryEntryRef; node: Node };

/** The directory tree of a disk, with its unsynced changes. */
export class DirectoryTree {
  readonly #root = new DirectoryNode();
  #pending: NameChange[] = [];

  find(path: string): Node | undefined {
    let node: Node | undefined = this.#root;
    for (const name of path.split("/")) {
      if (name === "") continue;
      node = node?.kind === "directory" ? node.entries.get(name) : undefined;
    }
    return node;
  }

  /** @returns false when a file is in the way. */
  makeDirectories(path: string): boolean {
    let directory = this.#root;
    for (const name of path.split("/")) {
      if (name === "") continue;
      const found = directory.entries.get(name);
      if (found?.kind === "file") return false;
      const next = found ?? new DirectoryNode();
      if (found === undefined) this.link(directory, name, next);
      directory = next;
    }
    return true;
  }

  link(directory: DirectoryNode, name: string, node: Node): void {
    this.#change({ kind: "link", to: { directory, name }, node });
  }

  unlink(directory: DirectoryNode, name: string): void {
    this.#change({ kind: "unlink", from: { directory, name } });
  }

  rename(from: DirectoryEntryRef, to: DirectoryEntryRef, node: Node): void {
    this.#change({ kind: "rename", from, to, node });
  }

  /** Makes the changes of a directory's entries durable. */
  sync(directory: DirectoryNode): void {
    this.#pending = this.#pending.filter((change) => {
      const touches =
        (change.kind !== "link" && change.from.directory === directory) ||
        (change.kind !== "unlink" && change.to.directory === directory);
      if (touches) applyNameChange(change, "durable");
      return !touches;
    });
  }

  usedBytes(): number {
    let bytes = 0;
    const visit = (node: Node): void => {
      if (node.kind === "file") bytes += node.size;
      else for (const child of node.entries.values()) visit(child);
    };
    visit(this.#root);
    return bytes;
  }

  /** Calls `FileNode.evict` on all files. */
  evict(random: SimulatedRandom): void {
    const visit = (node: Node): void => {
      if (node.kind === "file") node.evict(random);
      else for (const child of node.entries.values()) visit(child);
    };
    visit(this.#root);
  }

  /** Keeps or loses each unsynced directory change, and then crashes every file. */
  crash(random: SimulatedRandom): void {
    for (const change of this.#pending) if (random.chance(0.5)) applyNameChange(change, "durable");
    this.#pending = [];
    const seen = new Set<Node>();
    const visit = (node: Node): void => {
      assert(!seen.has(node) || node.kind === "file", "a directory has one name");
      if (seen.has(node)) return;
      seen.add(node);
      if (node.kind === "file") {
        node.crash(random);
        return;
      }
      node.entries = new Map(node.durable);
      for (const name of [...node.entries.keys()].sort()) visit(node.entries.get(name) as Node);
    };
    visit(this.#root);
  }

  #change(change: NameChange): void {
    applyNameChange(change, "entries");
    this.#pending.push(change);
  }
}

function applyNameChange(change: NameChange, which: "entries" | "durable"): void {
  if (change.kind !== "link") change.from.directory[which].delete(change.from.name);
  if (change.kind !== "unlink") change.to.directory[which].set(change.to.name, change.node);
}
