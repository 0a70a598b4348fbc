import { type SpanContext, TraceFlags } from "@opentelemetry/api";
import type { LogIndex, MemberId, Term } from "@quorate/common";
import { varintLength, writeVarint } from "@quorate/common/internal";
import { decodeMessage, RaftError, type RaftMessage } from "@quorate/raft";
import type { Binding, ProposeMessage } from "../propose/forwarded-proposals.js";
import { readFixed, writeFixed } from "../wire/fixed-number.js";
import { withoutAskedIn } from "../wire/read-question.js";

/**
 * The wire format of a batch of Raft messages from one member to another: a header, then sections. The header has the
 * format version, the incarnation (a random ID of one run of a process) of the sender, that of the receiver as far as
 * the sender knows it, and the batch number. A section has its kind, its length and its bytes. A forwarded message
 * also names the member that it comes from.
 */
const formatVersion = 1;
const section = { own: 0, passedOn: 1, traces: 2, inTerm: 3, checked: 4, returned: 5 } as const;
const lifeBytes = 6;
/** The lowest incarnation number. 0.6.0 sends the sections from `inTerm` on only to a member with at least this one. */
export const currentLifeMin = 3 * 2 ** 46;
const lifeAt = 1;
const toAt = lifeAt + lifeBytes;
const numberAt = toAt + lifeBytes;
const idBytes = 8;
const traceBytes = 16;
const spanBytes = 8;
/** The size of a trace record: entry position, trace ID, span ID and flags. */
const tracedBytes = 4 + traceBytes + spanBytes + 1;

/**
 * `life` is the sender's incarnation, and `to` the receiver's, or 0 while that is unknown. Batches are numbered per
 * receiver and incarnation.
 */
export type FrameHead = Readonly<{ life: number; to: number; number: number }>;

/**
 * A message of a batch. `traces` are the spans that its entries belong to, by their position in the message; for a
 * ReadIndex request, the spans of the reads that share it.
 */
export type Delivered = Readonly<{
  from: MemberId;
  message: RaftMessage;
  traces: ReadonlyMap<number, SpanContext> | undefined;
}>;

/** The bytes are not a valid message batch. */
export class FrameError extends Error {}

export function encodeFrameHead(head: FrameHead): Uint8Array {
  const out = new Uint8Array(numberAt + varintLength(head.number));
  out[0] = formatVersion;
  writeFixed(out, lifeAt, toAt, head.life);
  writeFixed(out, toAt, numberAt, head.to);
  writeVarint(out, numberAt, head.number);
  return out;
}

/**
 * Encodes the header that precedes a message. @param from the member that the message comes from, if it is forwarded.
 */
export function encodeMessageHead(byteLength: number, from: MemberId | undefined): Uint8Array {
  const at = from === undefined ? 1 : 1 + idBytes;
  const out = new Uint8Array(at + varintLength(byteLength));
  out[0] = from === undefined ? section.own : section.passedOn;
  if (from !== undefined) new DataView(out.buffer).setBigUint64(1, from);
  writeVarint(out, at, byteLength);
  return out;
}

/** Encodes the header of a proposal that only the leader of one term may append. */
export function encodeBoundHead(byteLength: number, { onlyInTerm, checkedAt, isReturned }: Binding): Uint8Array {
  const numbers = checkedAt === undefined ? [onlyInTerm, byteLength] : [onlyInTerm, checkedAt, byteLength];
  const out = new Uint8Array(numbers.reduce((length, number) => length + varintLength(number), 1));
  if (checkedAt !== undefined) out[0] = section.checked;
  else out[0] = isReturned ? section.returned : section.inTerm;
  let at = 1;
  for (const number of numbers) at = writeVarint(out, at, number);
  return out;
}

/** A link report travels as a ReadIndex response of term 0. 0.6.0 expects it in that form. */
export function wrapReport(context: Uint8Array): RaftMessage {
  return { kind: "read-index-response", term: 0 as Term, index: 0 as LogIndex, context };
}

export function unwrapReport(message: RaftMessage): Uint8Array | undefined {
  return message.kind === "read-index-response" && message.term === 0 ? message.context : undefined;
}

/** The section that follows a message some of whose entries are traced. */
export function encodeTraces(traces: ReadonlyMap<number, SpanContext>): Uint8Array {
  const length = traces.size * tracedBytes;
  const head = 1 + varintLength(length);
  const out = Buffer.alloc(head + length);
  out[0] = section.traces;
  writeVarint(out, 1, length);
  let at = head;
  for (const [position, { traceId, spanId, traceFlags }] of traces) {
    at = out.writeUInt32BE(position, at);
    at += out.write(traceId, at, traceBytes, "hex");
    at += out.write(spanId, at, spanBytes, "hex");
    at = out.writeUInt8(traceFlags, at);
  }
  return out;
}

/** Encodes one trace context, to follow the payload of a peer request. Members that do not expect it ignore it. */
export function encodeTrace(context: SpanContext): Uint8Array {
  return encodeTraces(new Map([[0, context]])).subarray(-tracedBytes);
}

/** Undefined when the bytes are not those of `encodeTrace`, such as when there are none. */
export function decodeTrace(bytes: Uint8Array): SpanContext | undefined {
  return bytes.length === tracedBytes ? decodeTraces(bytes).get(0) : undefined;
}

/** Decodes a batch's header, and returns the offset of its first section. @throws FrameError. */
export function decodeFrameHead(bytes: Uint8Array): { head: FrameHead; start: number } {
  if (bytes.length <= numberAt || bytes[0] !== formatVersion) throw new FrameError("not a frame");
  const reader = new SectionReader(bytes, numberAt);
  const head = { life: readFixed(bytes, lifeAt, toAt), to: readFixed(bytes, toAt, numberAt), number: reader.varint() };
  return { head, start: reader.at };
}

/**
 * Decodes the messages of a batch from `sender`. Their entries are views of `bytes`.
 * @throws FrameError or RaftError "raft/malformed", and nothing else for any input.
 */
export function decodeFrameBody(bytes: Uint8Array, start: number, sender: MemberId): Delivered[] {
  const reader = new SectionReader(bytes, start);
  const delivered: Delivered[] = [];
  while (reader.at < bytes.length) {
    const kind = reader.byte();
    const from = kind === section.passedOn ? (reader.id() as MemberId) : sender;
    if (kind > section.returned) throw new FrameError(`unknown section ${kind}`);
    const binding = kind >= section.inTerm ? readBinding(kind, reader) : undefined;
    const content = reader.bytes();
    if (kind === section.traces) {
      const last = delivered.pop();
      if (last === undefined || last.traces !== undefined) throw new FrameError("traces of no message");
      delivered.push({ ...last, traces: decodeTraces(content) });
      continue;
    }
    const message = decodeMessage(content);
    if (binding !== undefined) {
      if (message.kind !== "propose") throw new FrameError("a term for a message that is no proposal");
      const bound: ProposeMessage = { kind: "propose", entries: message.entries, ...binding };
      delivered.push({ from, message: bound, traces: undefined });
      continue;
    }
    const mayBePassedOn = message.kind === "propose" || message.kind === "read-index";
    if (kind === section.passedOn && !mayBePassedOn) throw new FrameError("a message in another member's name");
    // A snapshot message travels with its data, on a separate stream.
    if (message.kind === "snapshot") throw new FrameError("a snapshot in a frame");
    const isRead = message.kind === "read-index" || message.kind === "read-index-response";
    delivered.push({ from, message: isRead ? withoutAskedIn(message) : message, traces: undefined });
  }
  return delivered;
}

/** True for a decoding error that is caused by malformed input rather than by a bug. */
export function isFrameFault(error: unknown): error is Error {
  return error instanceof FrameError || (error instanceof RaftError && error.fault.code === "raft/malformed");
}

function readBinding(kind: number, reader: SectionReader): Binding {
  const onlyInTerm = reader.varint() as Term;
  if (kind === section.checked) return { onlyInTerm, checkedAt: reader.varint() as LogIndex };
  return kind === section.returned ? { onlyInTerm, isReturned: true } : { onlyInTerm };
}

function decodeTraces(content: Uint8Array): ReadonlyMap<number, SpanContext> {
  if (content.length % tracedBytes !== 0) throw new FrameError("traces of another length");
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  const traces = new Map<number, SpanContext>();
  for (let at = 0; at < bytes.length; at += tracedBytes) {
    const traceAt = at + 4;
    const spanAt = traceAt + traceBytes;
    traces.set(bytes.readUInt32BE(at), {
      traceId: bytes.toString("hex", traceAt, spanAt),
      spanId: bytes.toString("hex", spanAt, spanAt + spanBytes),
      traceFlags: bytes.readUInt8(spanAt + spanBytes) & TraceFlags.SAMPLED,
      isRemote: true,
    });
  }
  return traces;
}

class SectionReader {
  readonly #bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  byte(): number {
    const byte = this.#bytes[this.at++];
    if (byte === undefined) throw new FrameError("a frame that was cut off");
    return byte;
  }

  varint(): number {
    let value = 0;
    for (let factor = 1; factor <= 2 ** 49; factor *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new FrameError("a number that does not end");
  }

  id(): bigint {
    const end = this.at + idBytes;
    if (end > this.#bytes.length) throw new FrameError("a frame that was cut off");
    const id = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + this.at, idBytes).getBigUint64(0);
    this.at = end;
    return id;
  }

  bytes(): Uint8Array {
    const end = this.varint() + this.at;
    if (end > this.#bytes.length) throw new FrameError("a section that was cut off");
    const bytes = this.#bytes.subarray(this.at, end);
    this.at = end;
    return bytes;
  }
}
