import type { Revision, Steps } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { KeyPut, RecordConsumer } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { latin1FromBytes, type Latin1Span } from "../record/key-range.js";
import { Overlay } from "../record/overlay.js";
import { encodeRecord, parseRecord, recordValue, withoutValue } from "../record/record.js";
import type { RangeSource, ScanOptions } from "./range-source.js";
import type { ReadBudget } from "./read-budget.js";

/**
 * A put and the key's state before it, which is "untouched" if no overlaid write has changed the key. Its record is
 * encoded when it is read.
 */
type OverlayPut = Readonly<{ put: KeyPut; before: OverlayPut | "deleted" | "untouched" }>;

const slab = new ByteSlab();

/** A revision of the store with some writes of the next revision overlaid: the state in the middle of a transaction. */
export class OverlaySource implements RangeSource {
  readonly #base: RangeSource;
  readonly #revision: Revision;
  readonly #overlay = new Overlay<OverlayPut>();

  /** @param revision the revision of the writes. */
  constructor(base: RangeSource, revision: Revision) {
    this.#base = base;
    this.#revision = revision;
  }

  /** The work budget, which divides a read into steps between which other work runs. */
  get pace(): ReadBudget {
    return this.#base.pace;
  }

  get recordBytes(): number {
    return this.#base.recordBytes;
  }

  put(put: KeyPut): void {
    const key = latin1FromBytes(put.key);
    this.#overlay.put(key, { put, before: this.#overlay.get(key) });
  }

  delete(span: Latin1Span): void {
    this.#overlay.delete(span);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#recordOf(key, this.#overlay.get(latin1FromBytes(key)));
  }

  *scan(span: Latin1Span, { keysOnly, limit }: ScanOptions, take: RecordConsumer): Steps<number> {
    let taken = 0;
    let wantsMore = true;
    const pass: RecordConsumer = (records) => {
      wantsMore = take(records);
      return wantsMore;
    };
    for (const part of this.#overlay.parts(span)) {
      if (!wantsMore || taken >= limit) break;
      if (part.put === undefined) {
        taken += yield* this.#base.scan(part.span, { keysOnly, limit: limit - taken }, pass);
        continue;
      }
      if (this.pace.isStepOver()) yield;
      const record = this.#recordOf(part.put.put.key, part.put) as Uint8Array;
      pass([keysOnly ? withoutValue(slab, record) : record]);
      taken += 1;
    }
    return taken;
  }

  *count(span: Latin1Span): Steps<number> {
    let count = 0;
    for (const part of this.#overlay.parts(span)) {
      if (this.pace.isStepOver()) yield;
      count += part.put === undefined ? yield* this.#base.count(part.span) : 1;
    }
    return count;
  }

  approximateKeyBefore(end: string | undefined): string {
    return this.#base.approximateKeyBefore(end);
  }

  #recordOf(key: Uint8Array, state: OverlayPut["before"]): Uint8Array | undefined {
    if (state === "deleted") return undefined;
    if (state === "untouched") return this.#base.get(key);
    const { put } = state;
    const before = this.#recordOf(key, state.before);
    if (before === undefined && (put.value === "keep" || put.lease === "keep")) {
      throw new MvccError({ code: "mvcc/key-not-found" });
    }
    const old = before === undefined ? undefined : parseRecord(before);
    const value = put.value === "keep" ? recordValue(before as Uint8Array) : put.value;
    this.pace.spend(1, value.length);
    return encodeRecord(slab, key, value, {
      createRevision: old?.createRevision ?? this.#revision,
      modRevision: this.#revision,
      version: (old?.version ?? 0) + 1,
      lease: put.lease === "keep" ? old?.lease : put.lease,
    });
  }
}
