import { createHash } from "node:crypto";
import { type ByteString, byteHex, toText } from "@quorate/proto/internal/values";

/** Characters that cannot be seen (U+2800 is Braille's blank), white space at the end, and a backslash that would look like an escape. */
const unclear = /[^\p{L}\p{M}\p{N}\p{P}\p{S} \t]|[\p{DI}\u2800]|[ \t]$|\\(?=x[0-9a-f]{2})/gu;
/** A character with those that Unicode's normal form may join to it: marks, and the parts of a Korean syllable. */
const cluster = /.[\p{M}\u1160-\u11ff]*/gsu;

export const byteStringOf = (bytes: Uint8Array): ByteString =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1") as ByteString;

/** Writes each byte as `\xNN`. */
export const escaped = (bytes: string): string => bytes.replace(/./gs, (byte) => `\\x${byteHex(byte.charCodeAt(0))}`);

/**
 * Converts bytes to one printable line, which no other bytes have. The only escape is `\xNN`, so that the backslashes of
 * JSON and of paths stay as they are.
 */
export function exactText(bytes: string): string {
  const text = toText(bytes as ByteString);
  if (text === undefined) return bytes.replace(/[^ -~]| $|\\(?=x[0-9a-f]{2})/g, escaped);
  const visible = text.replace(unclear, escapedUtf8);
  if (visible.normalize() === visible) return visible;
  // An "e" with a combining accent is drawn like "é".
  return visible.replace(cluster, (one) => (one.normalize() === one ? one : one.replace(/\P{ASCII}/gu, escapedUtf8)));
}

const escapedUtf8 = (text: string): string => escaped(byteStringOf(Buffer.from(text)));

export const digestOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** Describes bytes that cannot be shown. */
export function binarySummary(bytes: string): string {
  return `${bytes.length} bytes, sha256 ${digestOf(Buffer.from(bytes, "latin1"))}`;
}

/** Whether a line ends as `binarySummary` does. */
export const looksLikeSummary = (line: string): boolean => /\d bytes, sha256 [0-9a-f]{64}\)?$/.test(line);
