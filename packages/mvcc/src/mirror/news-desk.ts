import type { MirrorState } from "../mvcc.js";
import type { Revision } from "@quorate/common";
import type { Head } from "../head/head.js";
import { encodeRun, RunMemory } from "../record/run.js";
import { encodeNews, type FlushNews } from "./news.js";

/** Flushes that are remembered. Whoever has missed more opens the file anew. */
const flushesMax = 16;
/** Changes that are told at once weigh so much, or are one. */
const runBytesMax = 1024 * 1024;

/** Where the store stands. */
type StoreState = Readonly<{
  file: number;
  revision: Revision;
  compacted: Revision | undefined;
  lastSeq: number;
  /** The last change in the file, as far as the store has been told. */
  flushedSeq: number;
  averageRecordBytes: number;
}>;

/** Tells mirrors what has happened to the store since they have last asked. */
export class NewsDesk {
  readonly #head: Head;
  readonly #memory = new RunMemory();
  #flushes: FlushNews[] = [];
  /** Nobody keeps anything before somebody has asked. */
  #isAsked = false;

  constructor(head: Head) {
    this.#head = head;
  }

  noteFlush(flush: FlushNews): void {
    if (!this.#isAsked || flush.fromSeq === flush.lastSeq) return;
    this.#flushes.push(flush);
    if (this.#flushes.length > flushesMax) this.#flushes.shift();
  }

  /** The body has changed in a way that mirrors cannot follow. They open the file anew. */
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

  /** A mirror may have found more in the file than the store has been told by its thread. */
  #flushesAfter(seenSeq: number, flushedSeq: number): readonly FlushNews[] | undefined {
    if (seenSeq >= flushedSeq) return [];
    const first = this.#flushes.findIndex(({ fromSeq }) => fromSeq === seenSeq);
    return first === -1 ? undefined : this.#flushes.slice(first);
  }
}
