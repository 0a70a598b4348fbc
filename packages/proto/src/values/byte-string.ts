/**
 * Bytes stored as a string with one character, U+0000 to U+00FF, for each byte. Unlike a `Uint8Array`, it compares with
 * `<` in etcd's key order and can be a Map key. It also takes only one byte per character, which matters for a million
 * keys.
 */
export type ByteString = string & { readonly __bytes: true };

export const noBytes = "" as ByteString;

/** @throws if the text is not base64. */
export function fromBase64(text: string | undefined): ByteString {
  return atob(text ?? "") as ByteString;
}

export function toBase64(bytes: ByteString): string {
  return btoa(bytes);
}

export function toArray(bytes: ByteString): Uint8Array<ArrayBuffer> {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at += 1) array[at] = bytes.charCodeAt(at);
  return array;
}

/** The most arguments that one call of `String.fromCharCode` gets, because too many overflow the stack. */
const argumentsMax = 8192;

export function fromArray(array: Uint8Array): ByteString {
  let bytes = "";
  for (let at = 0; at < array.length; at += argumentsMax) {
    bytes += String.fromCharCode(...array.subarray(at, at + argumentsMax));
  }
  return bytes as ByteString;
}

/** Encodes text as UTF-8. */
export function fromText(text: string): ByteString {
  return fromArray(new TextEncoder().encode(text));
}

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Decodes UTF-8. Returns undefined if the bytes are not valid UTF-8. */
export function toText(bytes: ByteString): string | undefined {
  if (isAscii(bytes)) return bytes;
  try {
    return strict.decode(toArray(bytes));
  } catch {
    return undefined;
  }
}

export function isAscii(bytes: string): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: all of ASCII is meant
  return /^[\u0000-\u007f]*$/.test(bytes);
}

/**
 * Parses hexadecimal such as "00 ff", in either case and with or without spaces. @returns undefined if it is invalid.
 */
export function fromHex(text: string): ByteString | undefined {
  const digits = text.replace(/\s+/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return undefined;
  return fromArray(Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16)));
}

export function toHex(bytes: ByteString): string {
  return Array.from(bytes, (byte) => byteHex(byte.charCodeAt(0))).join(" ");
}

export function byteHex(byte: number): string {
  return byte.toString(16).padStart(2, "0");
}
