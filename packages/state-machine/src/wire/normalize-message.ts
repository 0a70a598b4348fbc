import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { type MessageCodec, messages, ProtoError, Writer } from "@quorate/proto";

/**
 * How many messages may be nested in a logged request: 1,024 transactions, each inside an operation.
 * etcd's `--max-txn-ops` bounds the nesting, and the call stack allows no arbitrary depth here.
 */
export const loggedDepthMax = 2 * 1024 + 4;

const [varint, fixed64, delimited, groupStart, groupEnd, fixed32] = [0, 1, 2, 3, 4, 5];

/**
 * Encodes a message again, so that Quorate's decoder reads what the most lenient etcd does. Unknown
 * fields and groups are dropped. Bytes that are not UTF-8 become U+FFFD, as in the names of stored users.
 * @param type the full name of the message.
 * @returns undefined if it is malformed, or nested deeper than `loggedDepthMax`.
 */
export function normalizeMessage(type: string, bytes: Uint8Array): Uint8Array | undefined {
  const writer = new Writer();
  return copyFields(type, new Cursor(bytes), writer, 0) ? writer.finish() : undefined;
}

/** Decodes a flat message that etcd may have written. @throws ProtoError if etcd could not read it either. */
export function decodeLeniently<T>(codec: MessageCodec<T>, bytes: Uint8Array): T {
  try {
    return codec.decode(bytes);
  } catch (error) {
    const normalized = error instanceof ProtoError ? normalizeMessage(codec.name, bytes) : undefined;
    if (normalized === undefined) throw error;
    return codec.decode(normalized);
  }
}

function copyFields(type: string, cursor: Cursor, writer: Writer, depth: number): boolean {
  if (depth > loggedDepthMax) return false;
  const fields = messages.get(type)?.fields ?? [];
  for (let groups = 0; groups > 0 || !cursor.isAtEnd;) {
    const found = cursor.next();
    if (found === undefined) return false;
    const { number, wireType, value } = found;
    if (wireType === groupStart) groups++;
    if (wireType === groupEnd && --groups < 0) return false;
    const field = groups === 0 ? fields.find((one) => one.number === number) : undefined;
    if (field === undefined) continue;
    const isDelimited = field.kind === "message" || field.type === "string" || field.type === "bytes";
    if (wireType !== (isDelimited ? delimited : varint)) continue;
    if (field.kind === "message") {
      const mark = writer.begin(number);
      if (!copyFields(field.type, new Cursor(value), writer, depth + 1)) return false;
      writer.end(mark);
    } else if (isDelimited) {
      writer.tag(number, 2);
      writer.bytes(field.type === "string" && !isUtf8(value) ? textFor(field.name, value) : value);
    } else {
      writer.tag(number, 0);
      writer.raw(value);
    }
  }
  return true;
}

/** A password becomes its digest, since replacement characters would make it easier to guess. */
function textFor(fieldName: string, bytes: Uint8Array): Uint8Array {
  const isPassword = fieldName === "password";
  return Buffer.from(isPassword ? createHash("sha256").update(bytes).digest("hex") : Buffer.from(bytes).toString());
}

type WireField = Readonly<{ number: number; wireType: number; value: Uint8Array }>;

/** Reads fields without checking their numbers. */
class Cursor {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  /** @returns undefined if the field is malformed. */
  next(): WireField | undefined {
    const wireType = (this.#bytes[this.#at] ?? 0) & 7;
    const number = Math.floor(this.#varint() / 8);
    let start = this.#at;
    if (wireType === varint) {
      if (Number.isNaN(this.#varint())) return undefined;
    } else if (wireType === delimited) {
      const length = this.#varint();
      start = this.#at;
      this.#at += length;
    } else if (wireType === fixed64) this.#at += 8;
    else if (wireType === fixed32) this.#at += 4;
    else if (wireType !== groupStart && wireType !== groupEnd) return undefined;
    if (Number.isNaN(number) || !(this.#at <= this.#bytes.length)) return undefined;
    return { number, wireType, value: this.#bytes.subarray(start, this.#at) };
  }

  /** As in etcd, bits beyond the 64th are dropped. @returns NaN if it does not end within ten bytes. */
  #varint(): number {
    let value = 0;
    for (let shift = 0; shift < 64 && !this.isAtEnd; shift += 7) {
      const byte = this.#bytes[this.#at++] as number;
      value += (byte & (shift === 63 ? 1 : 0x7f)) * 2 ** shift;
      if (byte < 0x80) return value;
    }
    return Number.NaN;
  }
}
