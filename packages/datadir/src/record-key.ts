import { KeyValue } from "@quorate/proto";

const keyTag = 0x0a;

/**
 * The length of the key in the encoded mvccpb.KeyValue from `start` to `end`, if that key begins at `start + 2`. In
 * nearly all records it does, because it is the first field and its length fits into one byte.
 */
export function shortKeyBytesOf(bytes: Uint8Array, start: number, end: number): number | undefined {
  const length = bytes[start + 1] as number;
  return bytes[start] === keyTag && length < 0x80 && start + 2 + length <= end ? length : undefined;
}

/** The key of an encoded mvccpb.KeyValue. */
export function keyOf(record: Uint8Array): Uint8Array {
  const length = shortKeyBytesOf(record, 0, record.length);
  return length === undefined ? KeyValue.decode(record).key : record.subarray(2, 2 + length);
}

/** The same as latin1 text. */
export function keyTextOf(record: Uint8Array): string {
  return Buffer.from(keyOf(record)).toString("latin1");
}
