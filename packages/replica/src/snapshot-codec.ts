import { type Codec, jsonCodec } from "./codec.js";
import { restoreStructure, type Structure, StructureReader } from "./structure.js";

/** Each snapshot has an encoder and a decoder of its own, which may remember the records that they have seen. */
export type SnapshotCodec = Readonly<{
  createEncoder(): Codec<unknown>["encode"];
  createDecoder(): Codec<unknown>["decode"];
}>;

/** JSON's four kinds of white space. Each stands for two bits. */
const digits = Buffer.from(" \t\n\r");
const digitValues = new Map(Array.from(digits, (digit, value) => [digit, value]));
/** Tells a structure from the white space with which another JSON encoder may have ended a record. */
const marker = Buffer.from("\t\r\t\r");

/**
 * The default codec of snapshots: a record comes back the same in every respect, or is refused. A record is JSON. If JSON
 * loses some of its `Structure`, that follows as white space. Versions up to 0.7.0 skip it and read what they would have
 * written themselves, so a cluster can upgrade member by member and roll back.
 */
const exactJsonCodec: SnapshotCodec = {
  createEncoder() {
    const reader = new StructureReader();
    return (record) => {
      const json = jsonCodec.encode(record);
      const structure = reader.describe(record);
      if (structure.length === 0) return json;
      return Buffer.concat([json, marker, toWhiteSpace(Buffer.from(JSON.stringify(structure)))]);
    };
  },
  createDecoder() {
    const frozen: object[] = [];
    return (bytes) => {
      const end = bytes.findLastIndex((byte) => !digitValues.has(byte)) + 1;
      const record = jsonCodec.decode(bytes.subarray(0, end));
      const structureAt = end + marker.length;
      if (!marker.equals(bytes.subarray(end, structureAt))) return record;
      const structure = jsonCodec.decode(fromWhiteSpace(bytes.subarray(structureAt))) as Structure;
      return restoreStructure(record, structure, frozen);
    };
  },
};

/** @param given the option `snapshotCodec`. */
export function toSnapshotCodec(given?: Codec<unknown>): SnapshotCodec {
  return given === undefined
    ? exactJsonCodec
    : { createEncoder: () => given.encode, createDecoder: () => given.decode };
}

function toWhiteSpace(bytes: Uint8Array): Uint8Array {
  const text = new Uint8Array(4 * bytes.length);
  for (let at = 0; at < text.length; at++)
    text[at] = digits[((bytes[at >>> 2] as number) >> (2 * (at % 4))) & 3] as number;
  return text;
}

function fromWhiteSpace(text: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(text.length / 4);
  for (let at = 0; at < text.length; at++)
    (bytes[at >>> 2] as number) |= (digitValues.get(text[at] as number) as number) << (2 * (at % 4));
  return bytes;
}
