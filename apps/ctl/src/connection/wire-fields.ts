import { VarintReader } from "@quorate/common/internal";

const varintType = 0;
const lengthType = 2;

/** A field of an encoded message. It begins at `start`, and the content of a message, string or bytes at `contentStart`. */
export type WireField = Readonly<{ number: number; start: number; contentStart: number; end: number }>;

/**
 * Yields the positions of a protobuf message's fields without decoding them. A field that cannot be parsed is yielded
 * with the number 0 and extends to the end, so that the message's decoder can handle it.
 */
export function* wireFields(bytes: Uint8Array): Generator<WireField> {
  const reader = new VarintReader(bytes);
  while (reader.at < bytes.length) {
    const start = reader.at;
    const tag = reader.next();
    const type = tag % 8;
    const value = reader.next();
    const end = type === lengthType ? reader.at + value : reader.at;
    if ((type !== varintType && type !== lengthType) || Number.isNaN(value) || end > bytes.length) {
      return yield { number: 0, start, contentStart: bytes.length, end: bytes.length };
    }
    yield { number: Math.floor(tag / 8), start, contentStart: reader.at, end };
    reader.at = end;
  }
}
