import type { ByteString } from "./byte-string.js";

/** A protobuf field, decoded without a schema. The caller interprets the field number. */
export type Field = Readonly<{ number: number; wireType: number; value: bigint | ByteString }>;

/** Reads the fields of a protobuf message. @returns undefined if the bytes are not a valid message. */
export function readFields(bytes: ByteString): readonly Field[] | undefined {
  const fields: Field[] = [];
  let at = 0;
  const varint = (): bigint | undefined => {
    let value = 0n;
    for (let shift = 0n; shift < 70n && at < bytes.length; shift += 7n) {
      const byte = bytes.charCodeAt(at);
      at += 1;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return undefined;
  };
  while (at < bytes.length) {
    const tag = varint();
    if (tag === undefined || tag >> 3n === 0n || tag >> 3n > 536_870_911n) return undefined;
    const number = Number(tag >> 3n);
    // The wire type: 0 is a varint, 1 is 64 bits, 2 has a length prefix, and 5 is 32 bits.
    const kind = Number(tag & 7n);
    if (kind === 0) {
      const value = varint();
      if (value === undefined) return undefined;
      fields.push({ number, wireType: kind, value });
      continue;
    }
    const length = kind === 2 ? varint() : kind === 1 ? 8n : kind === 5 ? 4n : undefined;
    if (length === undefined || BigInt(at) + length > BigInt(bytes.length)) return undefined;
    fields.push({ number, wireType: kind, value: bytes.slice(at, at + Number(length)) as ByteString });
    at += Number(length);
  }
  return fields;
}

/**
 * Like `readFields`, but only for the shortest encoding of those fields, which every encoder writes. Different bytes
 * therefore never give the same fields.
 */
export function readExactFields(bytes: ByteString): readonly Field[] | undefined {
  const fields = readFields(bytes);
  const varintBytes = (value: number | bigint): number => Math.ceil(value.toString(2).length / 7);
  let length = 0;
  for (const { number, wireType, value } of fields ?? []) {
    length += varintBytes(number * 8);
    if (typeof value === "string") length += value.length + (wireType === 2 ? varintBytes(value.length) : 0);
    else if (value < 2n ** 64n) length += varintBytes(value);
  }
  return length === bytes.length ? fields : undefined;
}

/** The bytes of a non-repeated field. As protobuf specifies, the last occurrence wins. */
export function bytesOf(fields: readonly Field[], number: number): ByteString | undefined {
  const value = fields.findLast((field) => field.number === number)?.value;
  return typeof value === "string" ? value : undefined;
}

export function allBytesOf(fields: readonly Field[], number: number): readonly ByteString[] {
  return fields
    .filter((field) => field.number === number)
    .flatMap(({ value }) => (typeof value === "string" ? [value] : []));
}

export function numberOf(fields: readonly Field[], number: number): bigint | undefined {
  const value = fields.findLast((field) => field.number === number)?.value;
  return typeof value === "bigint" ? value : undefined;
}
