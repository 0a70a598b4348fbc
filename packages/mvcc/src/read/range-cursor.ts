import { assert, type Revision } from "@quorate/common";
import { type KeyRange, latin1FromBytes, bytesFromLatin1 } from "../record/key-range.js";
import type { RangeChunk, RangeCursor } from "../mvcc.js";
import type { ReadView } from "./read-view.js";
import { keyLatin1Of } from "../record/record.js";

/** Bytes that are read at once at least: each read has to find its place, and to order what is not in the file yet. */
const readBytesMin = 524_288;

/**
 * Reads a range in pieces at one revision. Each piece is a read of its own, so the store goes on between them. A read often gives more than
 * was asked for; since a revision does not change, that is kept for the next piece instead of being read once more.
 */
export class Cursor implements RangeCursor {
  readonly revision: Revision;
  readonly storeRevision: Revision;
  readonly count: number;
  readonly #view: ReadView;
  readonly #release: () => void;
  readonly #check: () => void;
  /** What is not read yet. */
  #rest: KeyRange | undefined;
  /** What is read and not given out yet. */
  #ahead: readonly Uint8Array[] = [];
  #isClosed = false;

  /** @param pin `release` lets physical compaction go on; called once. `check` throws when the store cannot be read any more. */
  constructor(
    view: ReadView,
    range: KeyRange,
    at: { revision: Revision; storeRevision: Revision },
    pin: { release: () => void; check: () => void },
  ) {
    this.#view = view;
    this.#rest = range;
    this.revision = at.revision;
    this.storeRevision = at.storeRevision;
    this.#release = pin.release;
    this.#check = pin.check;
    this.count = view.countAt(range, at.revision);
  }

  next(limits: { maxRecords: number; maxBytes: number }): RangeChunk {
    assert(!this.#isClosed, "a cursor is read before it is closed");
    this.#check();
    if (this.#ahead.length === 0) this.#read(limits);
    let bytes = 0;
    let count = 0;
    while (count < this.#ahead.length && count < limits.maxRecords && bytes < limits.maxBytes) {
      bytes += (this.#ahead[count++] as Uint8Array).length;
    }
    const records = this.#ahead.slice(0, count);
    this.#ahead = this.#ahead.slice(count);
    return { records, done: this.#rest === undefined && this.#ahead.length === 0 };
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#ahead = [];
    this.#release();
  }

  #read(wanted: { maxRecords: number; maxBytes: number }): void {
    if (this.#rest === undefined) return;
    const bytesMax = Math.max(wanted.maxBytes, readBytesMin);
    const records = this.#view.firstRecords(this.#rest, this.revision, wanted.maxRecords, bytesMax);
    let bytes = 0;
    for (const record of records) bytes += record.length;
    const isCut = records.length >= wanted.maxRecords || bytes >= bytesMax;
    this.#rest = isCut ? restAfter(this.#rest, records[records.length - 1] as Uint8Array) : undefined;
    this.#ahead = records;
  }
}

/** What is left of a range after the key of `record`; undefined when nothing can be. */
function restAfter(range: KeyRange, record: Uint8Array): KeyRange | undefined {
  if (range.kind === "key") return undefined;
  const start = `${keyLatin1Of(record)}\0`;
  if (range.end !== undefined && start >= latin1FromBytes(range.end)) return undefined;
  return { kind: "span", start: bytesFromLatin1(start), end: range.end };
}
