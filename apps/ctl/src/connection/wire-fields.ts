const varintType = 0;
const lengthType = 2;

/** A field of an encoded message. It begins at `start`, and the content of a message, string or bytes at `contentStart`. */
export type WireField = Readonly<{ number: number; start: number; contentStart: number; end: number }>;

/**
 * Yields the positions of a protobuf message's fields without decoding them. A field that cannot be parsed is yielded
 * with the number 0 and extends to the end, so that the message's decoder can handle it.
 */
export function* wireFields(bytes: Uint8Array): Generator<WireField> {
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1, byte = 128; byte > 127; scale *= 128) {
      byte = bytes[at++] ?? 0;
      value += (byte & 127) * scale;
    }
    return value;
  };
  while (at < bytes.length) {
    const start = at;
    const tag = varint();
    const type = tag % 8;
    const value = varint();
    const end = type === lengthType ? at + value : at;
    if ((type !== varintType && type !== lengthType) || !(end <= bytes.length)) {
      return yield { number: 0, start, contentStart: bytes.length, end: bytes.length };
    }
    yield { number: Math.floor(tag / 8), start, contentStart: at, end };
    at = end;
  }
}
