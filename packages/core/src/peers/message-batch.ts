import { type SpanContext, TraceFlags } from "@opentelemetry/api";
import type { LogIndex, MemberId, Term } from "@quorate/common";
import { varintLength, writeVarint } from "@quorate/common/internal";
import { decodeMessage, RaftError, type RaftMessage } from "@quorate/raft";
import type { TermBinding, ProposeMessage } from "../propose/forwarded-proposals.js";
import { readFixed, writeFixed } from "../wire/fixed-number.js";
import { decodeRequestTerm } from "../wire/read-index-context.js";

/**
 * The wire format of a batch of Raft messages from one member to another: a header, then sections. The header has the
 * format version, the incarnation (a random ID of one run of a process) of the sender, that of the receiver as far as
 * the sender knows it, and the batch number. A section has its kind, its length and its bytes. A forwarded message
 * also names the member that it comes from.
 */
const formatVersion = 1;
/**
 * `inTerm`: a proposal that only the leader of one term may append. `checked`: the same, with the index at which its
 * permissions were checked. `returned`: one that the leader sends back because that check is outdated.
 */
const sectionKind = { own: 0, forwarded: 1, traces: 2, inTerm: 3, checked: 4, returned: 5 } as const;
const incarnationBytes = 6;
/**
 * The lowest incarnation number. Release 0.6.0, which `OldPeers` admits for a moment, sends the sections from `inTerm`
 * on only to a member with at least this one.
 */
export const extendedProtocolIncarnationMin = 3 * 2 ** 46;
const incarnationOffset = 1;
const receiverIncarnationOffset = incarnationOffset + incarnationBytes;
const numberOffset = receiverIncarnationOffset + incarnationBytes;
const idBytes = 8;
const traceIdBytes = 16;
const spanIdBytes = 8;
/** The size of a trace record: entry position, trace ID, span ID and flags. */
const traceRecordBytes = 4 + traceIdBytes + spanIdBytes + 1;

/**
 * `incarnation` is the sender's incarnation, and `to` the receiver's, or 0 while that is unknown. Batches are numbered per
 * receiver and incarnation.
 */
export type BatchHeader = Readonly<{ incarnation: number; to: number; number: number }>;

/**
 * A message of a batch. `traces` are the spans that its entries belong to, by their position in the message; for a
 * ReadIndex request, the spans of the reads that share it.
 */
export type DecodedMessage = Readonly<{
  from: MemberId;
  message: RaftMessage;
  traces: ReadonlyMap<number, SpanContext> | undefined;
}>;

/** The bytes are not a valid message batch. */
export class BatchFormatError extends Error {}

export function encodeBatchHeader(header: BatchHeader): Uint8Array {
  const out = new Uint8Array(numberOffset + varintLength(header.number));
  out[0] = formatVersion;
  writeFixed(out, incarnationOffset, receiverIncarnationOffset, header.incarnation);
  writeFixed(out, receiverIncarnationOffset, numberOffset, header.to);
  writeVarint(out, numberOffset, header.number);
  return out;
}

/**
 * Encodes the header that precedes a message. @param from the member that the message comes from, if it is forwarded.
 */
export function encodeSectionHeader(byteLength: number, from: MemberId | undefined): Uint8Array {
  const offset = from === undefined ? 1 : 1 + idBytes;
  const out = new Uint8Array(offset + varintLength(byteLength));
  out[0] = from === undefined ? sectionKind.own : sectionKind.forwarded;
  if (from !== undefined) new DataView(out.buffer).setBigUint64(1, from);
  writeVarint(out, offset, byteLength);
  return out;
}

/** Encodes the header of a proposal that only the leader of one term may append. */
export function encodeBoundSectionHeader(
  byteLength: number,
  { onlyInTerm, checkedAt, isReturned }: TermBinding,
): Uint8Array {
  const numbers = checkedAt === undefined ? [onlyInTerm, byteLength] : [onlyInTerm, checkedAt, byteLength];
  const out = new Uint8Array(numbers.reduce((length, number) => length + varintLength(number), 1));
  if (checkedAt !== undefined) out[0] = sectionKind.checked;
  else out[0] = isReturned ? sectionKind.returned : sectionKind.inTerm;
  let offset = 1;
  for (const number of numbers) offset = writeVarint(out, offset, number);
  return out;
}

/**
 * A link report, which measures the network path to a peer, travels as a ReadIndex response of term 0. Release 0.7.0
 * expects it in that form.
 */
export function wrapReport(context: Uint8Array): RaftMessage {
  return { kind: "read-index-response", term: 0 as Term, index: 0 as LogIndex, context };
}

export function unwrapReport(message: RaftMessage): Uint8Array | undefined {
  return message.kind === "read-index-response" && message.term === 0 ? message.context : undefined;
}

/** The section that follows a message some of whose entries are traced. */
export function encodeTraces(traces: ReadonlyMap<number, SpanContext>): Uint8Array {
  const length = traces.size * traceRecordBytes;
  const headerBytes = 1 + varintLength(length);
  const out = Buffer.alloc(headerBytes + length);
  out[0] = sectionKind.traces;
  writeVarint(out, 1, length);
  let offset = headerBytes;
  for (const [position, { traceId, spanId, traceFlags }] of traces) {
    offset = out.writeUInt32BE(position, offset);
    offset += out.write(traceId, offset, traceIdBytes, "hex");
    offset += out.write(spanId, offset, spanIdBytes, "hex");
    offset = out.writeUInt8(traceFlags, offset);
  }
  return out;
}

/** Encodes one trace context, to follow the payload of a peer request. Members that do not expect it ignore it. */
export function encodeTrace(context: SpanContext): Uint8Array {
  return encodeTraces(new Map([[0, context]])).subarray(-traceRecordBytes);
}

/** Undefined when the bytes are not those of `encodeTrace`, such as when there are none. */
export function decodeTrace(bytes: Uint8Array): SpanContext | undefined {
  return bytes.length === traceRecordBytes ? decodeTraces(bytes).get(0) : undefined;
}

/** Decodes a batch's header, and returns the offset of its first section. @throws BatchFormatError. */
export function decodeBatchHeader(bytes: Uint8Array): { header: BatchHeader; start: number } {
  if (bytes.length <= numberOffset || bytes[0] !== formatVersion) throw new BatchFormatError("not a frame");
  const reader = new SectionReader(bytes, numberOffset);
  const header = {
    incarnation: readFixed(bytes, incarnationOffset, receiverIncarnationOffset),
    to: readFixed(bytes, receiverIncarnationOffset, numberOffset),
    number: reader.varint(),
  };
  return { header, start: reader.offset };
}

/**
 * Decodes the messages of a batch from `sender`. Their entries are views of `bytes`.
 * @throws BatchFormatError or RaftError "raft/malformed", and nothing else for any input.
 */
export function decodeBatchMessages(bytes: Uint8Array, start: number, sender: MemberId): DecodedMessage[] {
  const reader = new SectionReader(bytes, start);
  const messages: DecodedMessage[] = [];
  while (reader.offset < bytes.length) {
    const kind = reader.byte();
    const from = kind === sectionKind.forwarded ? (reader.id() as MemberId) : sender;
    if (kind > sectionKind.returned) throw new BatchFormatError(`unknown section ${kind}`);
    const binding = kind >= sectionKind.inTerm ? readBinding(kind, reader) : undefined;
    const content = reader.bytes();
    if (kind === sectionKind.traces) {
      const last = messages.pop();
      if (last === undefined || last.traces !== undefined) throw new BatchFormatError("traces of no message");
      messages.push({ ...last, traces: decodeTraces(content) });
      continue;
    }
    const message = decodeMessage(content);
    if (binding !== undefined) {
      if (message.kind !== "propose") throw new BatchFormatError("a term for a message that is no proposal");
      const bound: ProposeMessage = { kind: "propose", entries: message.entries, ...binding };
      messages.push({ from, message: bound, traces: undefined });
      continue;
    }
    const mayBeForwarded = message.kind === "propose" || message.kind === "read-index";
    if (kind === sectionKind.forwarded && !mayBeForwarded)
      throw new BatchFormatError("a message in another member's name");
    // A snapshot message travels with its data, on a separate stream.
    if (message.kind === "snapshot") throw new BatchFormatError("a snapshot in a frame");
    const isRead = message.kind === "read-index" || message.kind === "read-index-response";
    messages.push({ from, message: isRead ? decodeRequestTerm(message) : message, traces: undefined });
  }
  return messages;
}

/** True for a decoding error that is caused by malformed input rather than by a bug. */
export function isMalformedBatchError(error: unknown): error is Error {
  return error instanceof BatchFormatError || (error instanceof RaftError && error.fault.code === "raft/malformed");
}

function readBinding(kind: number, reader: SectionReader): TermBinding {
  const onlyInTerm = reader.varint() as Term;
  if (kind === sectionKind.checked) return { onlyInTerm, checkedAt: reader.varint() as LogIndex };
  return kind === sectionKind.returned ? { onlyInTerm, isReturned: true } : { onlyInTerm };
}

function decodeTraces(content: Uint8Array): ReadonlyMap<number, SpanContext> {
  if (content.length % traceRecordBytes !== 0) throw new BatchFormatError("traces of another length");
  const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
  const traces = new Map<number, SpanContext>();
  for (let offset = 0; offset < bytes.length; offset += traceRecordBytes) {
    const traceAt = offset + 4;
    const spanAt = traceAt + traceIdBytes;
    traces.set(bytes.readUInt32BE(offset), {
      traceId: bytes.toString("hex", traceAt, spanAt),
      spanId: bytes.toString("hex", spanAt, spanAt + spanIdBytes),
      traceFlags: bytes.readUInt8(spanAt + spanIdBytes) & TraceFlags.SAMPLED,
      isRemote: true,
    });
  }
  return traces;
}

class SectionReader {
  readonly #bytes: Uint8Array;
  offset: number;

  constructor(bytes: Uint8Array, offset: number) {
    this.#bytes = bytes;
    this.offset = offset;
  }

  byte(): number {
    const byte = this.#bytes[this.offset++];
    if (byte === undefined) throw new BatchFormatError("a frame that was cut off");
    return byte;
  }

  varint(): number {
    let value = 0;
    for (let factor = 1; factor <= 2 ** 49; factor *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new BatchFormatError("a number that does not end");
  }

  id(): bigint {
    const end = this.offset + idBytes;
    if (end > this.#bytes.length) throw new BatchFormatError("a frame that was cut off");
    const id = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + this.offset, idBytes).getBigUint64(0);
    this.offset = end;
    return id;
  }

  bytes(): Uint8Array {
    const end = this.varint() + this.offset;
    if (end > this.#bytes.length) throw new BatchFormatError("a section that was cut off");
    const bytes = this.#bytes.subarray(this.offset, end);
    this.offset = end;
    return bytes;
  }
}
