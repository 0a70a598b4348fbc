import { emptyBytes } from "../reader.js";

/** The subset of Node's Buffer that is used here. Browsers have no Buffer, and use the slower fallbacks. */
type NodeBuffer = Readonly<{
  from(text: string, encoding: "base64"): Uint8Array<ArrayBuffer>;
  from(buffer: ArrayBufferLike, offset: number, length: number): { toString(encoding: "base64"): string };
}>;
const nodeBuffer = (globalThis as { Buffer?: NodeBuffer }).Buffer;

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
/** Marks the entries of a decoding table that are not in the alphabet. */
const invalidCharacter = 255;
function decodeTable(alphabet: string): Uint8Array {
  const table = new Uint8Array(256).fill(invalidCharacter);
  for (let value = 0; value < 64; value++) table[alphabet.charCodeAt(value)] = value;
  return table;
}
const standardTable = decodeTable(`${letters}+/`);
const urlTable = decodeTable(`${letters}-_`);

/** Base64 with padding, in the standard alphabet. */
export function encodeBase64(bytes: Uint8Array): string {
  if (nodeBuffer !== undefined) return nodeBuffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("base64");
  let binary = "";
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary);
}

/**
 * Decodes base64 as Go's protobuf JSON mapping does. It accepts the standard or the URL alphabet but not a mix, and
 * complete padding or none. Line breaks and the unused bits of the last character are ignored.
 * @returns undefined for invalid input.
 */
export function decodeBase64(text: string): Uint8Array | undefined {
  if (text === "") return emptyBytes;
  return (nodeBuffer === undefined ? undefined : decodeWithBuffer(text, nodeBuffer)) ?? decodeLenient(text);
}

/**
 * The fast path for padded, standard base64, at a third of the cost. Node skips invalid characters, so a result of the
 * expected length proves that the input was valid.
 */
function decodeWithBuffer(text: string, buffer: NodeBuffer): Uint8Array | undefined {
  if (text.length % 4 !== 0 || text.includes("-") || text.includes("_")) return undefined;
  const padding = text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0;
  const bytes = buffer.from(text, "base64");
  if (bytes.length !== (text.length / 4) * 3 - padding) return undefined;
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The slow path, which decodes every accepted form character by character. */
export function decodeLenient(text: string): Uint8Array | undefined {
  const table = text.includes("-") || text.includes("_") ? urlTable : standardTable;
  const bytes = new Uint8Array((text.length * 3) >>> 2);
  let to = 0;
  // `group` collects the bits of up to four characters, and `count` says how many characters it has.
  let group = 0;
  let count = 0;
  let at = 0;
  for (; at < text.length; at++) {
    const code = text.charCodeAt(at);
    const value = code < 256 ? table[code]! : invalidCharacter;
    if (value === invalidCharacter) {
      if (code === 10 || code === 13) continue;
      break;
    }
    group = (group << 6) | value;
    if (++count < 4) continue;
    bytes[to++] = group >>> 16;
    bytes[to++] = group >>> 8;
    bytes[to++] = group;
    group = 0;
    count = 0;
  }
  // As in Go, the length including line breaks decides whether padding is required.
  const padding = text.length % 4 === 0 && count > 1 ? "=".repeat(4 - count) : "";
  if (count === 1 || text.slice(at).replace(/[\r\n]/g, "") !== padding) return undefined;
  if (count >= 2) bytes[to++] = count === 2 ? group >>> 4 : group >>> 10;
  if (count === 3) bytes[to++] = group >>> 2;
  return to === bytes.length ? bytes : bytes.subarray(0, to);
}
