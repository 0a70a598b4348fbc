import { KeyValue } from "@quorate/proto";

const keyTag = 0x0a;

/** The key of an encoded mvccpb.KeyValue, as latin1 text. */
export function keyTextOf(record: Uint8Array): string {
  const length = record[1];
  // Fast path: in nearly all records, the key is the first field and its length fits into one byte.
  if (record[0] === keyTag && length !== undefined && length < 0x80) {
    return Buffer.from(record.buffer, record.byteOffset + 2, length).toString("latin1");
  }
  return Buffer.from(KeyValue.decode(record).key).toString("latin1");
}
