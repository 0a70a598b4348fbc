import { compareBytes } from "@quorate/common";
import { type KeyRange, keyAfter, startOf } from "./key-range.js";

type Span = { readonly start: Uint8Array; end: Uint8Array | undefined };

/**
 * The union of key ranges, stored as sorted spans that neither overlap nor touch. A range is therefore covered exactly
 * if one span covers it, even when that span was merged from several grants.
 */
export class KeySet {
  /** Ascending. */
  readonly #spans: readonly Span[];

  /** @param ranges each begins before its end. */
  constructor(ranges: readonly KeyRange[]) {
    this.#spans = merge(ranges);
  }

  hasKey(key: Uint8Array): boolean {
    const span = this.#spanAtOrBefore(key);
    return span !== undefined && (span.end === undefined || compareBytes(key, span.end) < 0);
  }

  /** The first key from `key` on that is not in this set; undefined when all are. */
  firstKeyOutside(key: Uint8Array): Uint8Array | undefined {
    return this.hasKey(key) ? this.#spanAtOrBefore(key)?.end : key;
  }

  /**
   * True if every key of the range is in this set. As in etcd, an empty or inverted range counts only if both of its
   * ends lie in one span, although it contains no keys.
   */
  hasRange(range: KeyRange): boolean {
    if (range.kind === "key") return this.hasKey(range.key);
    const span = this.#spanAtOrBefore(range.start);
    if (span === undefined) return false;
    if (span.end === undefined) return range.end === undefined || compareBytes(span.start, range.end) <= 0;
    if (range.end === undefined || compareBytes(range.start, span.end) >= 0) return false;
    return compareBytes(range.end, span.end) <= 0 && compareBytes(span.start, range.end) <= 0;
  }

  /** The last span that begins at or before a key. */
  #spanAtOrBefore(key: Uint8Array): Span | undefined {
    let low = 0;
    let high = this.#spans.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes((this.#spans[middle] as Span).start, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return this.#spans[low - 1];
  }
}

function merge(ranges: readonly KeyRange[]): readonly Span[] {
  const sorted = [...ranges].sort((a, b) => compareBytes(startOf(a), startOf(b)));
  const spans: Span[] = [];
  for (const range of sorted) {
    const start = startOf(range);
    const end = range.kind === "key" ? keyAfter(range.key) : range.end;
    const last = spans.at(-1);
    if (last === undefined || (last.end !== undefined && compareBytes(last.end, start) < 0)) spans.push({ start, end });
    else if (last.end !== undefined && (end === undefined || compareBytes(last.end, end) < 0)) last.end = end;
  }
  return spans;
}
