import type { Steps } from "@quorate/common";
import { versionOverheadBytes } from "../write-buffer/memtable.js";
import type { Write } from "../mvcc.js";
import type { ReadView } from "../read/read-view.js";
import { isEmptySpan, latin1FromBytes, spanAfter, type Latin1Span, latin1SpanOf } from "../record/key-range.js";
import type { KeyState } from "../record/record.js";

/** Keys that are looked up in one step. The first three reads of `ReadView.keys` return this many. */
const stepKeys = 336;

/** The keys that writes delete, by the position of the write. */
export type Deletions = Map<number, readonly Readonly<{ key: Uint8Array; rowId: number; createRevision: number }>[]>;

/** True for a write that may delete many keys. */
export function deletesMany(write: Write): boolean {
  return write.kind === "delete-leased" || (write.kind === "delete" && write.range.kind === "span");
}

/**
 * Looks up the keys of those deletions that no earlier write of the list affects, and yields between short steps. The
 * lookup is most of their cost, and a transaction in the write buffer cannot pause. No key may change meanwhile.
 * @param check throws when the store cannot be read any more.
 * @returns undefined when they take more than `bytesMax`.
 */
export function* findDeletions(
  view: ReadView,
  writes: readonly Write[],
  bytesMax: number,
  check: () => void,
): Steps<Deletions | undefined> {
  yield* view.indexingSteps() ?? [];
  check();
  const deletions: Deletions = new Map();
  const written = new WrittenKeys();
  let [bytes, examined] = [0, 0];
  for (const [position, write] of writes.entries()) {
    let rest = written.add(write);
    if (rest === undefined || isEmptySpan(rest)) continue;
    const found: { key: Uint8Array; rowId: number; createRevision: number }[] = [];
    deletions.set(position, found);
    while (rest !== undefined) {
      const span: Latin1Span = rest;
      rest = undefined;
      for (const key of write.kind === "delete-leased" ? view.leasedKeys(write.lease, span.start) : view.keys(span)) {
        bytes += key.length + versionOverheadBytes;
        if (bytes > bytesMax) return undefined;
        const state: KeyState | undefined = view.find(key);
        if (state !== undefined) found.push({ key, rowId: state.rowId, createRevision: state.createRevision });
        if (++examined < stepKeys) continue;
        rest = spanAfter(span, latin1FromBytes(key));
        break;
      }
      if (++examined < stepKeys) continue;
      if (write.kind === "delete" && rest !== undefined && bytes + view.count(rest) * versionOverheadBytes > bytesMax)
        return undefined;
      examined = 0;
      yield;
      check();
    }
  }
  return deletions;
}

/** A deletion is compared with at most this many earlier writes. After more, it counts as affected. */
const comparedMax = 256;

/** Tracks the spans and leases that the writes so far may have changed. */
class WrittenKeys {
  readonly #spans: Latin1Span[] = [];
  readonly #leases = new Set<bigint>();

  /** Records a write. @returns the span to search if it may delete many keys and no earlier write affects it. */
  add(write: Write): Latin1Span | undefined {
    if (write.kind === "delete-leased") {
      const isAffected = this.#spans.length > 0 || this.#leases.has(write.lease);
      this.#leases.add(write.lease);
      return isAffected ? undefined : { start: "", end: undefined };
    }
    if ((write.kind !== "put" && write.kind !== "delete") || this.#spans.length > comparedMax) return undefined;
    const span = latin1SpanOf(write.kind === "put" ? { kind: "key", key: write.key } : write.range);
    const isUnaffected =
      deletesMany(write) && this.#leases.size === 0 && !this.#spans.some((other) => overlap(span, other));
    this.#spans.push(span);
    return isUnaffected ? span : undefined;
  }
}

function overlap(a: Latin1Span, b: Latin1Span): boolean {
  return (a.end === undefined || b.start < a.end) && (b.end === undefined || a.start < b.end);
}
