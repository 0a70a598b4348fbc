import type { MirrorState } from "../mvcc.js";
import type { Revision } from "@quorate/common";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import { encodeFlushBatch, FlushBatchPool } from "../record/flush-batch.js";
import { encodeUpdate, type FlushUpdate } from "./replica-update.js";

/** The number of flushes that are remembered. A replica that has missed more reopens the file. */
const flushesMax = 16;
/** The size limit for the changes in one update. A single change may exceed it. */
const batchBytesMax = 1024 * 1024;

/** The store's current position. */
type StoreState = Readonly<{
  /** The generation of the database file, which increases whenever the file is replaced. */
  file: number;
  revision: Revision;
  compacted: Revision | undefined;
  lastRowId: number;
  /** The last row ID of the last flush that the store thread has confirmed. */
  flushedRowId: number;
  averageRecordBytes: number;
}>;

/**
 * The store's side of read replicas, which serve ranges in other threads of the process. It encodes the changes and
 * flushes since the state that a replica reports.
 */
export class ChangeFeed {
  readonly #writeBuffer: WriteBuffer;
  readonly #memory = new FlushBatchPool();
  #flushes: FlushUpdate[] = [];
  /** Flushes are recorded only after the first request from a replica. */
  #hasReplicas = false;

  constructor(writeBuffer: WriteBuffer) {
    this.#writeBuffer = writeBuffer;
  }

  recordFlush(flush: FlushUpdate): void {
    if (!this.#hasReplicas || flush.fromRowId === flush.lastRowId) return;
    this.#flushes.push(flush);
    if (this.#flushes.length > flushesMax) this.#flushes.shift();
  }

  /** Called when the backend has changed in a way that replicas cannot follow. They reopen the file. */
  forgetFlushes(): void {
    this.#flushes = [];
  }

  /** Encodes the update that takes a replica from the position `seen` towards the store's `state`. */
  updateSince(seen: MirrorState, state: StoreState): Uint8Array[] {
    this.#hasReplicas = true;
    const { file, revision, compacted, averageRecordBytes, flushedRowId } = state;
    const isSameFile = seen.file === file;
    const from = Math.max(seen.lastRowId, flushedRowId);
    const changes = isSameFile ? this.#writeBuffer.changesAfter(from, batchBytesMax) : [];
    return encodeUpdate({
      file,
      revision,
      compacted,
      isComplete: from + changes.length === state.lastRowId,
      averageRecordBytes,
      firstRowId: from + 1,
      memtableEnds: isSameFile ? this.#writeBuffer.sealedEndsFrom(seen.lastRowId) : [],
      flushes: isSameFile ? this.#flushesAfter(seen.flushedRowId, flushedRowId) : undefined,
      batch: encodeFlushBatch(changes, this.#memory),
    });
  }

  /** A replica that opened the file may be ahead of the last flush that the store thread has confirmed. */
  #flushesAfter(seenRowId: number, flushedRowId: number): readonly FlushUpdate[] | undefined {
    if (seenRowId >= flushedRowId) return [];
    const first = this.#flushes.findIndex(({ fromRowId }) => fromRowId === seenRowId);
    return first === -1 ? undefined : this.#flushes.slice(first);
  }
}
