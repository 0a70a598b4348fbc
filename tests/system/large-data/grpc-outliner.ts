// Turns the bytes of a gRPC response into outlines as they arrive. It holds at most one record.
import assert from "node:assert/strict";
import { crc32 } from "node:zlib";
import { visitFields } from "@quorate/bench/load/wire.mjs";
import { type FieldDescriptor, messages } from "@quorate/proto";
import { digestOf, eventDigestOf, type Outline } from "./outline.ts";

/** A message whose fields are being read. `end` is a position in the stream. */
type Open = Readonly<{ fields: readonly FieldDescriptor[]; outline: Outline; end: number }>;

const fieldsOf = (type: string): readonly FieldDescriptor[] => messages.get(type)?.fields ?? [];

function eventOf(bytes: Buffer): number {
  const parts = [0, 0, 0, 0];
  visitFields(bytes, 0, bytes.length, (field: number, at: number, end: number) => {
    parts[field] = field === 1 ? (bytes[at] as number) : digestOf(bytes.subarray(at, end));
  });
  return eventDigestOf(parts[1] === 1, parts[2] as number, parts[3] as number);
}

/** The types that are read whole, and what is kept of them. */
const leaves: Record<string, (bytes: Buffer) => number | string> = {
  "mvccpb.KeyValue": digestOf,
  "mvccpb.Event": eventOf,
  bytes: (bytes) => crc32(bytes),
  string: (bytes) => bytes.toString(),
};

export class GrpcOutliner {
  readonly #type: string;
  readonly #emit: (outline: Outline, bytes: number) => void;
  readonly #open: Open[] = [];
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /** No progress is possible with fewer waiting bytes. */
  #neededBytes = 0;
  /** The position in the stream of the first waiting byte. */
  #position = 0;
  #messageBytes = 0;

  /** @param emit gets each complete message, and its encoded size. */
  constructor(type: string, emit: (outline: Outline, bytes: number) => void) {
    this.#type = type;
    this.#emit = emit;
  }

  get isBetweenMessages(): boolean {
    return this.#open.length === 0 && this.#waitingBytes === 0;
  }

  push(chunk: Buffer): void {
    this.#waiting.push(chunk);
    this.#waitingBytes += chunk.length;
    if (this.#waitingBytes < this.#neededBytes) return;
    const bytes = this.#waiting.length === 1 ? chunk : Buffer.concat(this.#waiting);
    let at = 0;
    for (;;) {
      this.#closeAt(this.#position + at);
      const next = this.#open.length === 0 ? this.#readPrefix(bytes, at) : this.#readField(bytes, at);
      this.#neededBytes = next - at;
      if (next > bytes.length) break;
      at = next;
    }
    this.#position += at;
    this.#waiting = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#waitingBytes = bytes.length - at;
  }

  #closeAt(position: number): void {
    for (let top = this.#open.at(-1); top !== undefined && top.end <= position; top = this.#open.at(-1)) {
      assert.equal(position, top.end, "a field runs past the end of its message");
      this.#open.pop();
      if (this.#open.length === 0) this.#emit(top.outline, this.#messageBytes);
    }
  }

  /** Like `#readField`, for the five bytes before a message. */
  #readPrefix(bytes: Buffer, at: number): number {
    if (at + 5 <= bytes.length) {
      this.#messageBytes = bytes.readUInt32BE(at + 1);
      const end = this.#position + at + 5 + this.#messageBytes;
      this.#open.push({ fields: fieldsOf(this.#type), outline: {}, end });
    }
    return at + 5;
  }

  /** @returns where to go on. If that is beyond `bytes`, nothing has been read. */
  #readField(bytes: Buffer, at: number): number {
    // Every field of a response has a tag of one byte, followed by a varint: its value or length.
    let start = at + 1;
    while ((bytes[start] ?? 0) >= 128) start++;
    if (++start > bytes.length) return start;
    const { fields, outline } = this.#open.at(-1) as Open;
    const tag = bytes[at] as number;
    const field = fields.find(({ number }) => number === tag >> 3);
    if (field === undefined) assert.fail(`unknown field ${tag >> 3} in a response`);
    if ((tag & 7) === 0) {
      let value = 0n;
      for (let i = start - 1; i > at; i--) value = (value << 7n) | BigInt((bytes[i] as number) & 127);
      store(outline, field, Number(BigInt.asIntN(64, value)));
      return start;
    }
    let length = 0;
    for (let i = start - 1; i > at; i--) length = length * 128 + ((bytes[i] as number) & 127);
    const leaf = leaves[field.type];
    if (leaf === undefined) {
      const inner = {};
      store(outline, field, inner);
      this.#open.push({ fields: fieldsOf(field.type), outline: inner, end: this.#position + start + length });
      return start;
    }
    if (start + length <= bytes.length) store(outline, field, leaf(bytes.subarray(start, start + length)));
    return start + length;
  }
}

function store(outline: Outline, { name, label }: FieldDescriptor, value: number | string | Outline): void {
  if (label !== "repeated") outline[name] = value;
  else if (outline[name] === undefined) outline[name] = [value as Outline];
  else (outline[name] as unknown[]).push(value);
}
