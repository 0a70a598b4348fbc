import { isUint8Array } from "node:util/types";
import { decodeJson, encodeJson, withCode } from "@quorate/common/internal";

/** Converts values to bytes and back. Both functions are synchronous, and the same on all members. */
export type Codec<Value> = Readonly<{
  encode(value: Value): Uint8Array;
  decode(bytes: Uint8Array): Value;
}>;

/**
 * The default codec of commands. It leaves out undefined properties, and refuses other values that JSON would change.
 * Every member applies the decoded command, so all see the same one, whatever their version.
 */
export const commandCodec: Codec<unknown> = { encode: (value) => encodeJson(value, "value"), decode: decodeJson };

/** The codec of the library's own records, which may have shared objects because nothing changes them. */
export const jsonCodec: Codec<unknown> = {
  encode: (value) => encodeJson(value, "value", { ignoresStructure: true }),
  decode: decodeJson,
};

/**
 * Guards a user's codec. Bytes are copied in both directions, so it may reuse or keep its buffers.
 * Each encoded value is decoded once: bytes that no member can decode must not reach the log.
 */
export function guardCodec(codec: Codec<unknown>): Codec<unknown> {
  const decode = (bytes: Uint8Array): unknown => {
    // In Node's shared pool, a codec that reads `bytes.buffer` would find other bytes on each member.
    const copy = Buffer.allocUnsafeSlow(bytes.length);
    copy.set(bytes);
    return codec.decode(copy);
  };
  const encode = (value: unknown): Uint8Array => {
    const bytes = codec.encode(value);
    if (!isUint8Array(bytes))
      throw withCode("argument/invalid", new TypeError("the codec's encode must return a Uint8Array"));
    const copy = Buffer.from(bytes);
    if (decode(copy) instanceof Promise)
      throw withCode("argument/invalid", new TypeError("the codec's decode must be synchronous"));
    return copy;
  };
  return { encode, decode };
}
