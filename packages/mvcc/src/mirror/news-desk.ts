import type { MirrorState } from "../mvcc.js";
import type { Revision } from "@quorate/common";
import type { Head } from "../head/head.js";
import { encodeRun, RunMemory } from "../record/run.js";
import { encodeNews, type FlushNews } from "./news.js";

/** The number of flushes that are remembered. A replica that has missed more reopens the file. */
const flushesMax = 16;
/** The size limit for the changes in one update. A single change may exceed it. */
const runBytesMax = 1024 * 1024;

/** The store's current position. */
type StoreState = Readonly<{
  file: number;
  revision: Revision;
  compacted: Revision | undefined;
  lastSeq: number;
  /** The last row ID of the last flush that the store thread has confirmed. */
  flushedSeq: number;
  averageRecordBytes: number;
}>;

/** The store's side of read replicas. It encodes the changes and flushes since the state that a replica reports. */
export class NewsDesk {
  readonly #head: Head;
  readonly #memory = new RunMemory();
  #flushes: FlushNews[] = [];
  /** Flushes are recorded only after the first request from a replica. */
  #isAsked = false;

  constructor(head: Head) {
    this.#head = head;
  }

  noteFlush(flush: FlushNews): void {
    if (!this.#isAsked || flush.fromSeq === flush.lastSeq) return;
    this.#flushes.push(flush);
    if (this.#flushes.length > flushesMax) this.#flushes.shift();
  }

  /** Called when the backend has changed in a way that replicas cannot follow. They reopen the file. */
  forgetFlushes(): void {
    this.#flushes = [];
  }

  newsSince(seen: MirrorState, state: StoreState): Uint8Array[] {
    this.#isAsked = true;
    const { file, revision, compacted, averageRecordBytes, flushedSeq } = state;
    const isKnown = seen.file === file;
    const from = Math.max(seen.lastSeq, flushedSeq);
    const changes = isKnown ? this.#head.changesAfter(from, runBytesMax) : [];
    return encodeNews({
      file,
      revision,
      compacted,
      isWhole: from + changes.length === state.lastSeq,
      averageRecordBytes,
      firstSeq: from + 1,
      layerEnds: isKnown ? this.#head.endsFrom(seen.lastSeq) : [],
      flushes: isKnown ? this.#flushesAfter(seen.flushedSeq, flushedSeq) : undefined,
      run: encodeRun(changes, this.#memory),
    });
  }

  /** A replica that opened the file may be ahead of the last flush that the store thread has confirmed. */
  #flushesAfter(seenSeq: number, flushedSeq: number): readonly FlushNews[] | undefined {
    if (seenSeq >= flushedSeq) return [];
    const first = this.#flushes.findIndex(({ fromSeq }) => fromSeq === seenSeq);
    return first === -1 ? undefined : this.#flushes.slice(first);
  }
}
