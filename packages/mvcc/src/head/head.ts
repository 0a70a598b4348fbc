import { assert, type LeaseId, type Revision, type Steps } from "@quorate/common";
import { CountLog } from "./count-log.js";
import {
  HeadLayer,
  type HeadKey,
  type HeadVersion,
  type LayerState,
  leasePrefix,
  type PreviousRecords,
} from "./head-layer.js";
import type { KeyWalk, OrderedKey } from "./key-order.js";
import type { TextSpan } from "../record/key-range.js";
import { RunMemory } from "../record/run.js";
import { countBefore } from "../record/count-before.js";

/** A memtable is sealed at this size, which bounds the time to index, encode or flush it. */
const layerBytesMax = 8 * 1024 * 1024;
/** A flush takes no further memtable beyond this size. Larger flushes touch fewer pages per change, but take longer. */
const flushBytesMax = 24 * 1024 * 1024;
/** The number of versions that are indexed in one step. */
const orderedPerStep = 1024;

/**
 * The write buffer: all changes that have been applied but are not in the backend yet. It keeps apply from waiting for
 * disk writes, and lets one SQLite transaction cover many entries.
 *
 * As in an LSM tree, it is a list of memtables, newest last. Only the last one takes writes. A memtable stays readable
 * during its flush and is dropped when the backend has committed it, so every change is always in one of the two.
 */
export class Head {
  /** The recent creations and deletions of keys, including some that have been flushed. */
  readonly counts: CountLog;
  readonly #layerBytesMax: number;
  readonly #flushBytesMax: number;
  readonly #layerParts: Readonly<{ memory: RunMemory; source: PreviousRecords }>;
  #layers: HeadLayer[];

  /**
   * @param state the state of the backend.
   * @param options a memtable is sealed at half of `flushBytes` at the latest. `source` finds the records that changes
   * replaced.
   */
  constructor(state: LayerState, { flushBytes, source }: { flushBytes: number; source: PreviousRecords }) {
    this.#layerBytesMax = Math.min(layerBytesMax, flushBytes / 2);
    this.#flushBytesMax = Math.min(flushBytesMax, Math.max(flushBytes, layerBytesMax));
    this.counts = new CountLog(state.revision);
    this.#layerParts = { memory: new RunMemory(), source };
    this.#layers = [new HeadLayer(state, this.#layerParts)];
  }

  /** The memtable that takes writes. */
  get active(): HeadLayer {
    return this.#layers[this.#layers.length - 1] as HeadLayer;
  }

  get bytes(): number {
    let bytes = 0;
    for (const layer of this.#layers) bytes += layer.bytes;
    return bytes;
  }

  /** Oldest first. */
  get layers(): readonly HeadLayer[] {
    return this.#layers;
  }

  get isEmpty(): boolean {
    return this.#layers.every((layer) => layer.isEmpty);
  }

  /** Adds a version that was created for the active memtable. */
  append(version: HeadVersion): void {
    this.active.append(version);
    const { countChange } = version;
    if (countChange !== 0) this.counts.push(version.keyLatin1, version.revision, countChange);
  }

  /** Removes the last version of the active memtable, for an abort. */
  undo(): HeadVersion {
    const version = this.active.undo();
    if (version.countChange !== 0) this.counts.pop();
    return version;
  }

  /** Seals the active memtable if it is full. Call it only between transactions. */
  sealLarge(): void {
    this.counts.trim();
    if (this.active.bytes >= this.#layerBytesMax) this.beginLayer();
  }

  /** Seals the active memtable and starts a new one. */
  beginLayer(): void {
    this.#layers.push(new HeadLayer(this.active.state, this.#layerParts));
  }

  /**
   * Selects the memtables for the next flush, oldest first and up to the size limit. Seals the active one if it is
   * included.
   */
  takeOldest(): readonly HeadLayer[] {
    let bytes = 0;
    let count = 0;
    for (const layer of this.#layers) {
      if (bytes >= this.#flushBytesMax) break;
      bytes += layer.bytes;
      count++;
    }
    if (count === this.#layers.length) this.beginLayer();
    assert(count < this.#layers.length, "a layer is sealed before it is written");
    return this.#layers.slice(0, count);
  }

  /** Drops the oldest memtables after their flush, and recycles the buffers of their flush batches. */
  dropOldest(layers: readonly HeadLayer[], runs: readonly Uint8Array<ArrayBuffer>[]): void {
    this.#layerParts.memory.giveBack(runs);
    assert(layers.length < this.#layers.length, "the active layer stays");
    assert(this.#layers[layers.length - 1] === layers[layers.length - 1], "layers reach the body in order");
    this.#layers = this.#layers.slice(layers.length);
    for (const layer of layers) layer.clear();
  }

  /** Creates a memtable outside of the write buffer, for a part of a large transaction. */
  detachedLayer(): HeadLayer {
    return new HeadLayer(this.active.state, this.#layerParts);
  }

  /** Recycles the flush batches of a detached memtable after they have been written. */
  reuseRuns(runs: readonly Uint8Array<ArrayBuffer>[]): void {
    this.#layerParts.memory.giveBack(runs);
  }

  /** Frees the buffers that are pooled for future flush batches. */
  releaseMemory(): void {
    this.#layerParts.memory.release();
  }

  /** The change with this row ID, if it is still buffered. */
  change(seq: number): HeadVersion | undefined {
    for (let i = this.#layers.length - 1; i >= 0; i--) {
      const { log } = this.#layers[i] as HeadLayer;
      const [first] = log;
      if (first !== undefined && first.seq <= seq) return log[seq - first.seq];
    }
    return undefined;
  }

  /** The changes after a row ID: as many as fit into `bytesMax`, but at least one. */
  changesAfter(seq: number, bytesMax: number): HeadVersion[] {
    const changes: HeadVersion[] = [];
    let bytes = 0;
    for (const { log } of this.#layers) {
      const [first] = log;
      if (first === undefined) continue;
      for (let i = Math.max(0, seq + 1 - first.seq); i < log.length; i++) {
        const version = log[i] as HeadVersion;
        bytes += version.recordBytes;
        if (bytes > bytesMax && changes.length > 0) return changes;
        changes.push(version);
      }
    }
    return changes;
  }

  /** The last row ID of each sealed memtable that ends at or after `seq`. */
  endsFrom(seq: number): number[] {
    const ends: number[] = [];
    for (const { state } of this.#layers) if (state.lastSeq >= seq) ends.push(state.lastSeq);
    ends.pop(); // The active memtable is not sealed.
    return ends;
  }

  /** True when `order` has work to do. */
  get hasBacklog(): boolean {
    for (const layer of this.#layers) if (layer.unordered > orderedPerStep) return true;
    return false;
  }

  /**
   * Indexes a backlog of versions in steps, which the next lookup would do all at once. It ends however fast new ones
   * arrive.
   */
  *order(): Steps<void> {
    for (const layer of [...this.#layers]) {
      for (let left = layer.unordered; Math.min(left, layer.unordered) > orderedPerStep; left -= orderedPerStep) {
        layer.order(orderedPerStep);
        yield;
      }
    }
  }

  /** The newest buffered version of a key. */
  newest(key: string): HeadVersion | undefined {
    for (let i = this.#layers.length - 1; i >= 0; i--) {
      const version = (this.#layers[i] as HeadLayer).newest(key);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /** The newest buffered version of a key as of a revision. */
  at(key: string, revision: Revision): HeadVersion | undefined {
    for (let i = this.#layers.length - 1; i >= 0; i--) {
      const layer = this.#layers[i] as HeadLayer;
      const [first] = layer.log;
      if (first === undefined || first.revision > revision) continue;
      const version = atRevision(layer.newest(key), revision);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /**
   * Newest versions of the keys in a span as of a revision (undefined: newest of all), deletions included, in key order. Keys without
   * a version at that revision are left out.
   */
  *walk(span: TextSpan, revision: Revision | undefined): Generator<HeadVersion> {
    const walks: KeyWalk<HeadKey>[] = [];
    for (let i = this.#layers.length - 1; i >= 0; i--) {
      const layer = this.#layers[i] as HeadLayer;
      if (revision !== undefined && (layer.log[0]?.revision ?? 0) > revision) continue;
      const walk = layer.walk(span);
      if (walk.current !== undefined) walks.push(walk);
    }
    for (;;) {
      const key = smallestKey(walks);
      if (key === undefined) return;
      const version = takeKey(walks, key, revision);
      if (version !== undefined) yield version;
    }
  }

  /** The keys from `from` on that were put with a lease, in order. Later changes may have detached them. */
  *leasedKeys(lease: LeaseId, from: string): Generator<string, undefined> {
    const prefix = leasePrefix(lease);
    const span = { start: prefix + from, end: `${prefix}\u0100` };
    const walks = this.#layers.map((layer) => layer.walkLeased(span));
    for (let key = smallestKey(walks); key !== undefined; key = smallestKey(walks)) {
      for (const walk of walks) if (walk.current?.key === key) walk.step();
      yield key.slice(prefix.length);
    }
  }

  /** True if no key of the span has a buffered change. */
  isEmptyIn(span: TextSpan): boolean {
    for (const layer of this.#layers) if (layer.walk(span).current !== undefined) return false;
    return true;
  }

  /** The net change that the write buffer makes to the backend's number of keys in a span. */
  countChange(span: TextSpan): number {
    let change = 0;
    for (const layer of this.#layers) change += layer.countChange(span);
    return change;
  }

  /** All buffered changes from revision `from` on, in order. */
  *changesFrom(from: Revision): Generator<HeadVersion> {
    for (const layer of this.#layers) {
      const { log } = layer;
      if (log.length === 0 || (log[log.length - 1] as HeadVersion).revision < from) continue;
      for (let i = firstOfRevision(log, from); i < log.length; i++) yield log[i] as HeadVersion;
    }
  }
}

function smallestKey(walks: readonly KeyWalk<OrderedKey>[]): string | undefined {
  let smallest: string | undefined;
  for (const { current } of walks) {
    if (current !== undefined && (smallest === undefined || current.key < smallest)) smallest = current.key;
  }
  return smallest;
}

/**
 * Advances all walks past `key`, and returns its newest version as of `revision`. `walks` has the newest memtable
 * first.
 */
function takeKey(
  walks: readonly KeyWalk<HeadKey>[],
  key: string,
  revision: Revision | undefined,
): HeadVersion | undefined {
  let version: HeadVersion | undefined;
  for (const walk of walks) {
    const { current } = walk;
    if (current?.key !== key) continue;
    walk.step();
    version ??= revision === undefined ? current.newest : atRevision(current.newest, revision);
  }
  return version;
}

function atRevision(newest: HeadVersion | undefined, revision: Revision): HeadVersion | undefined {
  let version = newest;
  while (version !== undefined && version.revision > revision) version = version.older;
  return version;
}

/** The index of the first change at or after a revision. */
function firstOfRevision(log: readonly HeadVersion[], revision: Revision): number {
  return countBefore(log, (version) => version.revision < revision);
}
