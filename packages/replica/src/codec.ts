import { isUint8Array } from "node:util/types";
import { parseJsonText, withCode } from "@quorate/common/internal";

/** Converts values to bytes and back. Both functions are synchronous, and the same on all members. */
export type Codec<Value> = Readonly<{
  encode(value: Value): Uint8Array;
  decode(bytes: Uint8Array): Value;
}>;

/** A JSON codec that rejects values that would not survive the round trip, such as a `Map`, a `Date` or `NaN`. */
export const jsonCodec: Codec<unknown> = {
  encode(value) {
    const text = JSON.stringify(value); // first, because it detects cycles
    const problem = findUnsupported(value);
    if (problem !== undefined)
      throw withCode("argument/invalid", new TypeError(`value${problem}, which JSON cannot represent; use a codec`));
    return Buffer.from(text);
  },
  decode: (bytes) => parseJsonText(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()),
};

/** @returns the path and kind of the first value that JSON does not preserve. Undefined properties are allowed. */
function findUnsupported(value: unknown): string | undefined {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return undefined;
  if (typeof value === "number") return Number.isFinite(value) ? undefined : ` is ${value}`;
  if (typeof value !== "object") return value === undefined ? " is undefined" : ` is a ${typeof value}`;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      const problem = findUnsupported(value[index]);
      if (problem !== undefined) return `[${index}]${problem}`;
    }
    return undefined;
  }
  const prototype = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  if (!isPlain) return ` is an instance of ${prototype.constructor?.name || "a class"}`;
  for (const [key, property] of Object.entries(value)) {
    const problem = property === undefined ? undefined : findUnsupported(property);
    if (problem !== undefined) return `.${key}${problem}`;
  }
  return undefined;
}

/**
 * Guards a user's codec. Bytes are copied in both directions, so it may reuse or keep its buffers.
 * Each encoded value is decoded once: bytes that no member can decode must not reach the log.
 */
export function guardCodec(codec: Codec<unknown> | undefined): Codec<unknown> {
  if (codec === undefined) return jsonCodec;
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
