import { isEmptySpan, type Latin1Span } from "./key-range.js";
import { countBefore } from "./count-before.js";

/** A span that was deleted (`put` undefined), or a single key that was put. */
type Segment<Put> = Latin1Span & Readonly<{ put: Put | undefined }>;

/** A part of a span: keys that the writes have not touched, or one key that was put. */
export type OverlayPart<Put> = Readonly<{ span: Latin1Span; put: Put | undefined }>;

/**
 * The writes of one transaction, as an overlay on the state before it. A deletion is one range tombstone however many
 * keys it deletes, so the size depends only on the number of operations.
 * `Put` is what the caller records about each put.
 */
export class Overlay<Put> {
  /** Disjoint, in key order. */
  readonly #segments: Segment<Put>[] = [];

  get isEmpty(): boolean {
    return this.#segments.length === 0;
  }

  get(key: string): Put | "deleted" | "untouched" {
    const segment = this.#segments[this.#firstEndingAfter(key)];
    if (segment === undefined || segment.start > key) return "untouched";
    return segment.put ?? "deleted";
  }

  put(key: string, put: Put): void {
    this.#cover({ start: key, end: `${key}\0`, put });
  }

  delete(span: Latin1Span): void {
    if (!isEmptySpan(span)) this.#cover({ ...span, put: undefined });
  }

  /** The parts of a span that are not deleted, in key order. Valid until the next write. */
  *parts(span: Latin1Span): Generator<OverlayPart<Put>> {
    if (isEmptySpan(span)) return;
    let { start } = span;
    for (let i = this.#firstEndingAfter(start); i < this.#segments.length; i++) {
      const segment = this.#segments[i] as Segment<Put>;
      if (span.end !== undefined && segment.start >= span.end) break;
      if (start < segment.start) yield { span: { start, end: segment.start }, put: undefined };
      if (segment.put !== undefined) yield { span: segment, put: segment.put };
      if (segment.end === undefined) return;
      start = segment.end;
    }
    const rest = { start, end: span.end };
    if (!isEmptySpan(rest)) yield { span: rest, put: undefined };
  }

  /** Inserts a segment, which replaces whatever it overlaps. */
  #cover(added: Segment<Put>): void {
    const segments = this.#segments;
    const from = this.#firstEndingAfter(added.start);
    let to = from;
    while (to < segments.length && (added.end === undefined || (segments[to] as Segment<Put>).start < added.end)) to++;
    const replacement = [added];
    if (to > from) {
      // Only a deletion is wider than one key, so only a deletion can extend beyond the added segment.
      const [first, last] = [segments[from], segments[to - 1]] as [Segment<Put>, Segment<Put>];
      if (first.start < added.start) replacement.unshift({ start: first.start, end: added.start, put: undefined });
      if (added.end !== undefined && (last.end === undefined || added.end < last.end)) {
        replacement.push({ start: added.end, end: last.end, put: undefined });
      }
    }
    segments.splice(from, to - from, ...replacement);
  }

  #firstEndingAfter(key: string): number {
    return countBefore(this.#segments, ({ end }) => end !== undefined && end <= key);
  }
}
