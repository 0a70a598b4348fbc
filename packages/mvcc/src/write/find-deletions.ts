import type { Steps } from "@quorate/common";
import { versionOverheadBytes } from "../head/head-layer.js";
import type { Write } from "../mvcc.js";
import type { ReadView } from "../read/read-view.js";
import { isEmptySpan, latin1FromBytes, spanAfter, type TextSpan, textSpanOf } from "../record/key-range.js";
import type { FoundKey } from "../record/record.js";

/** Keys that are looked up in one step. The first three reads of `ReadView.keys` return this many. */
const stepKeys = 336;

/** The keys that writes delete, by the position of the write. */
export type Deletions = Map<number, readonly Readonly<{ key: Uint8Array; seq: number; createRevision: number }>[]>;

/** True for a write that may delete many keys. */
export function deletesMany(write: Write): boolean {
  return write.kind === "delete-leased" || (write.kind === "delete" && write.range.kind === "span");
}

/**
 * Looks up, in steps, the keys of those deletions that no earlier write of the list affects. That is most of
 * their cost, and a transaction in the write buffer cannot pause. No key may change meanwhile.
 * @param check throws when the store cannot be read any more.
 * @returns undefined when they take more than `bytesMax`.
 */
export function* findDeletions(
  view: ReadView,
  writes: readonly Write[],
  bytesMax: number,
  check: () => void,
): Steps<Deletions | undefined> {
  yield* view.preparation() ?? [];
  check();
  const deletions: Deletions = new Map();
  const written = new WrittenKeys();
  let [bytes, looked] = [0, 0];
  for (const [position, write] of writes.entries()) {
    let rest = written.add(write);
    if (rest === undefined || isEmptySpan(rest)) continue;
    const found: { key: Uint8Array; seq: number; createRevision: number }[] = [];
    deletions.set(position, found);
    while (rest !== undefined) {
      const span: TextSpan = rest;
      rest = undefined;
      for (const key of write.kind === "delete-leased" ? view.leasedKeys(write.lease, span.start) : view.keys(span)) {
        bytes += key.length + versionOverheadBytes;
        if (bytes > bytesMax) return undefined;
        const state: FoundKey | undefined = view.find(key);
        if (state !== undefined) found.push({ key, seq: state.seq, createRevision: state.createRevision });
        if (++looked < stepKeys) continue;
        rest = spanAfter(span, latin1FromBytes(key));
        break;
      }
      if (++looked < stepKeys) continue;
      if (write.kind === "delete" && rest !== undefined && bytes + view.count(rest) * versionOverheadBytes > bytesMax)
        return undefined;
      looked = 0;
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
  readonly #spans: TextSpan[] = [];
  readonly #leases = new Set<bigint>();

  /** @returns where to look for the keys of a deletion that the earlier writes do not affect. */
  add(write: Write): TextSpan | undefined {
    if (write.kind === "delete-leased") {
      const isAffected = this.#spans.length > 0 || this.#leases.has(write.lease);
      this.#leases.add(write.lease);
      return isAffected ? undefined : { start: "", end: undefined };
    }
    if ((write.kind !== "put" && write.kind !== "delete") || this.#spans.length > comparedMax) return undefined;
    const span = textSpanOf(write.kind === "put" ? { kind: "key", key: write.key } : write.range);
    const isWanted =
      deletesMany(write) && this.#leases.size === 0 && !this.#spans.some((other) => overlap(span, other));
    this.#spans.push(span);
    return isWanted ? span : undefined;
  }
}

function overlap(a: TextSpan, b: TextSpan): boolean {
  return (a.end === undefined || b.start < a.end) && (b.end === undefined || a.start < b.end);
}
