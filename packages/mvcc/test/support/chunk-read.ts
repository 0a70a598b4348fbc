import type { Steps, Wait } from "@quorate/common";
import { expect } from "vitest";
import type { RangePiece, RangeQuery, Snapshot } from "../../src/index.js";
import type { RangeTotals } from "../../src/mvcc.js";

/** A record as the field `kvs` of a `RangeResponse`. */
function framed(record: Uint8Array): Buffer {
  const head = [0x12];
  for (let rest = record.length; rest > 0; rest >>>= 7) head.push((rest & 127) | (rest > 127 ? 128 : 0));
  return Buffer.concat([Uint8Array.from(head), record]);
}

/** Reads a range as a server does, with a `PieceSink`. */
export class ChunkRead {
  readonly records: Uint8Array[] = [];
  /** Of the encoded records, including those that were only measured. */
  length = 0;
  inPieces = 0;
  pieceBytesMax = 0;
  waits = 0;
  readonly #steps: Steps<RangeTotals>;
  #totals: RangeTotals | undefined;
  #waiting: Promise<void> | undefined;

  constructor(snapshot: Snapshot, query: RangeQuery) {
    const waitFor = (wait: Wait): void => {
      this.waits++;
      this.#waiting = new Promise(wait);
    };
    this.#steps = snapshot.range({ ...query, pieces: { take: (chunk) => this.#take(chunk), waitFor } }, (records) => {
      for (const record of records) {
        this.records.push(Buffer.from(record));
        this.length += framed(record).length;
      }
    });
  }

  /** @param tick advances a manual clock. */
  async step(tick?: () => void): Promise<void> {
    this.#totals ??= this.#steps.next().value;
    tick?.();
    await this.#waiting;
  }

  async finish(tick?: () => void): Promise<RangeTotals> {
    while (this.#totals === undefined) await this.step(tick);
    return this.#totals;
  }

  #take({ bytes, records, count, length }: RangePiece): void {
    if (bytes !== undefined) expect(Buffer.concat(records.map(framed)).equals(bytes)).toBe(true);
    this.records.push(...records);
    this.length += length;
    this.inPieces += count;
    this.pieceBytesMax = Math.max(this.pieceBytesMax, length);
  }
}
