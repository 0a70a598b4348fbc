import { isDeepStrictEqual } from "node:util";
import { checkBytes, checkType } from "@quorate/common";
import { decodeJson, encodeJson, hasSharedObject, isBytes, withCode } from "@quorate/common/internal";
import { checked } from "./checks.js";

/** Bytes as a caller may give them: text stands for its UTF-8 form. */
export type Bytes = string | Uint8Array;

/** Turns values of a program into bytes of the store and back. */
export interface Codec<T> {
  /** @throws any error, which fails the call before anything is sent. */
  encode(value: T): Uint8Array;
  /** Gets a view of a network buffer: copy what you keep. What it throws reaches the caller as "client/bad-value". */
  decode(bytes: Uint8Array): T;
  /** The bytes that every encoded key begins with. `from` and `everything` stay within them. `prefixed` sets this. */
  readonly keyPrefix?: Uint8Array | undefined;
}

const encoder = new TextEncoder();
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The UTF-8 bytes of a text; bytes are passed through. */
export function toBytes(value: Bytes): Uint8Array {
  return typeof value === "string" ? encodeText(value) : checkedBytes(value, "a name or value that is not a string");
}

/**
 * Encodes into a buffer of its own, because operations, watches and paged reads keep the bytes, while the caller or the
 * codec may reuse its buffer.
 */
export function encodeCopy<T>(codec: Codec<T>, value: T): Uint8Array {
  const encoded = checkedBytes(codec.encode(value), "the result of a codec");
  return codec.encode === encodeText ? encoded : new Uint8Array(encoded);
}

/** Bytes as a string with one character for each, which can be the key of a `Map`, and sorts as the bytes do. */
export function latin1Of(value: Uint8Array): string {
  return Buffer.from(value.buffer, value.byteOffset, value.length).toString("latin1");
}

function encodeText(value: string): Uint8Array {
  if (typeof value === "string" && value.isWellFormed()) return encoder.encode(value);
  return checked("client/bad-value", () => {
    checkType(value, "a key or value for the codec text", "string");
    throw withCode("client/bad-value", new TypeError("a key or value has a lone surrogate, which UTF-8 cannot encode"));
  });
}

function checkedBytes(value: Uint8Array, name: string): Uint8Array {
  if (!isBytes(value)) checked("client/bad-value", () => checkBytes(value, name));
  return value;
}

/** UTF-8 text, both ways exact: bytes that are not UTF-8 are refused and never replaced. */
export const text: Codec<string> = {
  encode: encodeText,
  decode: (bytes) => strictDecoder.decode(bytes),
};

/** Bytes as they are. Results are copies of their own. */
export const bytes: Codec<Uint8Array> = {
  encode: (value) => checkedBytes(value, "a key or value for the codec bytes"),
  decode: (value) => new Uint8Array(value),
};

/**
 * Values as JSON text. A value that would not be read back the same is refused, such as a `Set`, `NaN` or a `Date`.
 * @param check turns the parsed value into a `T` or throws: pass the `parse` of a schema to trust nothing that others wrote.
 * It checks written values too, and one that it rebuilds exactly, such as a `Date` from its text, is accepted.
 */
export function json<T = unknown>(check?: (value: unknown) => T): Codec<T> {
  const decode = (encoded: Uint8Array): T =>
    check === undefined ? (decodeJson(encoded) as T) : check(decodeJson(encoded));
  const encodeIfRebuilt = (value: T): Uint8Array | undefined => {
    try {
      const encoded = encoder.encode(JSON.stringify(value));
      return isDeepStrictEqual(decode(encoded), value) && !hasSharedObject(value) ? encoded : undefined;
    } catch {
      return undefined; // The caller goes on to find out what is wrong.
    }
  };
  const encode = (value: T): Uint8Array => {
    if (check === undefined) return encodeJson(value, "value");
    const rebuilt = encodeIfRebuilt(value);
    if (rebuilt !== undefined) return rebuilt;
    const encoded = encodeJson(value, "value");
    decode(encoded);
    return encoded;
  };
  return { encode: (value) => checked("client/bad-value", () => encode(value)), decode };
}

/** A key codec that adds the prefix `start` when it encodes, and removes it when it decodes. */
export function prefixed<T>(start: Bytes, rest: Codec<T>): Codec<T> {
  const prefixBytes = new Uint8Array(toBytes(start));
  return {
    keyPrefix: Uint8Array.from([...prefixBytes, ...(rest?.keyPrefix ?? [])]),
    encode(value) {
      const suffix = checkedBytes(rest.encode(value), "the result of a codec");
      const joined = new Uint8Array(prefixBytes.length + suffix.length);
      joined.set(prefixBytes);
      joined.set(suffix, prefixBytes.length);
      return joined;
    },
    decode(value) {
      for (let at = 0; at < prefixBytes.length; at += 1) {
        if (value[at] !== prefixBytes[at])
          throw withCode("client/bad-value", new RangeError("the key does not begin with the prefix of its codec"));
      }
      return rest.decode(value.subarray(prefixBytes.length));
    },
  };
}
