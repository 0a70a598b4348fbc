import type { DeleteRangeRequest, RequestOp } from "@quorate/proto";
import type { ServerFault } from "../server-fault.js";

/**
 * Keys from `start` up to, not including, `end`, as latin1 text, which is ordered as the bytes are.
 */
type Span = Readonly<{ start: string; end: string }>;
/** The keys that one branch puts, and the spans that it deletes. The spans are sorted and disjoint. */
type WriteSet = { puts: Set<string>; deletions: readonly Span[] };

/**
 * Looks for two writes of one branch that touch the same key: no key may be put twice, or be put and lie in a deleted
 * range. The two branches of a nested transaction may overlap each other, since only one runs. As in etcd, a range end
 * of one zero byte ("no upper bound") is taken literally, so such a deletion never overlaps.
 *
 * A request may hold a hundred thousand operations, so they are not compared pairwise. Keys are looked up in a set, and
 * spans by binary search.
 * @returns the error "server/duplicate-key", or undefined.
 */
export function findOverlap(operations: readonly RequestOp[]): ServerFault | undefined {
  return writeSetOf(operations) === undefined ? { code: "server/duplicate-key" } : undefined;
}

/** @returns undefined if two of the writes overlap. */
function writeSetOf(operations: readonly RequestOp[]): WriteSet | undefined {
  const writeSet: WriteSet = { puts: new Set(), deletions: deletedSpansOf(operations) };
  for (const { request } of operations) {
    if (request?.kind !== "requestTxn") continue;
    if (!addNested(writeSet, request.value.success, request.value.failure)) return undefined;
  }
  for (const { request } of operations) {
    if (request?.kind !== "requestPut") continue;
    const key = toLatin1(request.value.key);
    if (writeSet.puts.has(key) || isCovered(writeSet.deletions, key)) return undefined;
    writeSet.puts.add(key);
  }
  return writeSet;
}

/** Adds the writes of both branches of a nested transaction. @returns false if it finds an overlap. */
function addNested(into: WriteSet, success: readonly RequestOp[], failure: readonly RequestOp[]): boolean {
  const first = writeSetOf(success);
  const second = writeSetOf(failure);
  if (first === undefined || second === undefined) return false;
  for (const branch of [first, second]) {
    if (intersects(branch.puts, into.puts)) return false;
    if (into.deletions.length === 0) continue;
    for (const key of branch.puts) if (isCovered(into.deletions, key)) return false;
  }
  into.puts = union(into.puts, union(first.puts, second.puts));
  into.deletions = mergeSpans(into.deletions, mergeSpans(first.deletions, second.deletions));
  return true;
}

function deletedSpansOf(operations: readonly RequestOp[]): readonly Span[] {
  const spans: Span[] = [];
  for (const { request } of operations) {
    if (request?.kind !== "requestDeleteRange") continue;
    const span = spanOf(request.value);
    if (span.start < span.end) spans.push(span);
  }
  spans.sort((a, b) => (a.start < b.start ? -1 : a.start > b.start ? 1 : 0));
  return mergeSpans(spans, []);
}

function spanOf({ key, rangeEnd }: DeleteRangeRequest): Span {
  const start = toLatin1(key);
  return { start, end: rangeEnd.length === 0 ? `${start}\0` : toLatin1(rangeEnd) };
}

/** Merges two sorted lists of spans, and coalesces the spans that overlap or touch. */
function mergeSpans(one: readonly Span[], other: readonly Span[]): readonly Span[] {
  const spans: { start: string; end: string }[] = [];
  let [a, b] = [0, 0];
  while (a < one.length || b < other.length) {
    const [left, right] = [one[a], other[b]];
    const takesLeft = right === undefined || (left !== undefined && left.start <= right.start);
    const next = (takesLeft ? left : right) as Span;
    if (takesLeft) a++;
    else b++;
    const last = spans.at(-1);
    if (last === undefined || last.end < next.start) spans.push({ ...next });
    else if (last.end < next.end) last.end = next.end;
  }
  return spans;
}

function isCovered(spans: readonly Span[], key: string): boolean {
  let [low, high] = [0, spans.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((spans[middle] as Span).start <= key) low = middle + 1;
    else high = middle;
  }
  const span = spans[low - 1];
  return span !== undefined && key < span.end;
}

function intersects(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  const [small, large] = one.size < other.size ? [one, other] : [other, one];
  for (const key of small) if (large.has(key)) return true;
  return false;
}

/** Adds the smaller set to the larger one and returns that. The caller must not use the arguments afterwards. */
function union(one: Set<string>, other: Set<string>): Set<string> {
  const [small, large] = one.size < other.size ? [one, other] : [other, one];
  for (const key of small) large.add(key);
  return large;
}

function toLatin1(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}
