// Reads and events as plain values. The store itself returns encoded records, which a server frames
// without copying. Bytes returned from here are copies, so callers may keep and change them.
import { assert, type Revision } from "@quorate/common";
import { VarintReader } from "@quorate/common/internal";
import type { Change, KeyMeta, Mvcc, RangeQuery, RangeResult } from "../mvcc.js";
import { parseRecord } from "../record/record.js";
import { kvTag, prevKvTag, typeTag } from "../watch/event-list.js";
import type { WatchBatch } from "../watch/watch-types.js";

/** One version of a key. `value` is empty after a read with `keysOnly`. */
export type KeyValue = KeyMeta & Readonly<{ key: Uint8Array; value: Uint8Array }>;

/** A `RangeResult` with its records decoded. */
export type DecodedRange = Omit<RangeResult, "records"> & Readonly<{ entries: readonly KeyValue[] }>;

/** One change of one key. `previous` is undefined when there was none, it is compacted, or the watcher did not ask for it. */
export type DecodedEvent = Readonly<{ key: Uint8Array; revision: Revision; previous: KeyValue | undefined }> &
  (Readonly<{ kind: "put"; entry: KeyValue }> | Readonly<{ kind: "delete" }>);

/**
 * Reads a range of a store, an open transaction or a `Mirror` (read replica).
 * @throws MvccError "mvcc/compacted", "mvcc/future-revision".
 */
export function readRange(source: Pick<Mvcc, "range">, query: RangeQuery): DecodedRange {
  const { revision, count, more, records } = source.range(query);
  return { revision, count, more, entries: records.map(decodeRecord) };
}

/**
 * Reads one key, at the newest revision by default.
 * @returns undefined when the key does not exist at that revision.
 * @throws as `readRange`.
 */
export function readKey(source: Pick<Mvcc, "range">, key: Uint8Array, revision?: Revision): KeyValue | undefined {
  return readRange(source, { range: { kind: "key", key }, revision }).entries[0];
}

/** Decodes an mvccpb.KeyValue that the store has returned. @throws AssertionError for other bytes. */
export function decodeRecord(record: Uint8Array): KeyValue {
  const { keyStart, keyEnd, valueStart, valueEnd, ...meta } = parseRecord(record);
  const key = new Uint8Array(record.subarray(keyStart, keyEnd));
  return { key, value: new Uint8Array(record.subarray(valueStart, valueEnd)), ...meta };
}

/** Decodes a change of `commit` or `history`. It reads the previous version, so the store must be open. */
export function decodeChange(change: Change): DecodedEvent {
  return eventOf(change.kind, change.record, change.previous);
}

/** Decodes what `WatchHub` delivers to a sink, in order. */
export function decodeEvents(batch: Pick<WatchBatch, "parts">): DecodedEvent[] {
  return batch.parts.map((part) => {
    const event = fieldAt(part, 0).bytes;
    // A put has no type field, since its type is zero.
    const isDelete = event[0] === typeTag;
    const record = fieldAt(event, isDelete ? 2 : 0);
    const previous = record.end < event.length ? fieldAt(event, record.end) : undefined;
    assert(record.tag === kvTag && (previous?.tag ?? prevKvTag) === prevKvTag, "an event is an mvccpb.Event");
    return eventOf(isDelete ? "delete" : "put", record.bytes, previous?.bytes);
  });
}

function eventOf(kind: Change["kind"], record: Uint8Array, previous: Uint8Array | undefined): DecodedEvent {
  const entry = decodeRecord(record);
  const shared = { key: entry.key, revision: entry.modRevision, previous: previous && decodeRecord(previous) };
  return kind === "put" ? { kind, ...shared, entry } : { kind, ...shared };
}

/** The length-delimited protobuf field that starts at `start`. */
function fieldAt(message: Uint8Array, start: number): { tag: number | undefined; bytes: Uint8Array; end: number } {
  const reader = new VarintReader(message, start + 1);
  const length = reader.next();
  assert(!Number.isNaN(length), "a field has a length");
  const end = reader.at + length;
  return { tag: message[start], bytes: message.subarray(reader.at, end), end };
}
