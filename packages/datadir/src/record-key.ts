import { KeyValue } from "@quorate/proto";

const keyTag = 0x0a;

/** The key of the encoded mvccpb.KeyValue from `start` to `end`, as latin1 text. */
export function keyTextOf(bytes: Uint8Array, start = 0, end = bytes.length): string {
  const length = bytes[start + 1] as number;
  // Fast path: in nearly all records, the key is the first field and its length fits into one byte.
  if (bytes[start] === keyTag && length < 0x80 && start + 2 + length <= end && Buffer.isBuffer(bytes)) {
    return bytes.toString("latin1", start + 2, start + 2 + length);
  }
  return Buffer.from(KeyValue.decode(bytes.subarray(start, end)).key).toString("latin1");
}
