import { type SpanContext, TraceFlags } from "@opentelemetry/api";
import type { ProposedEntry } from "@quorate/raft";

/**
 * A command or membership change as encoded in the log: a flags byte, the proposer's position in the member list (4
 * bytes), `epoch`, `sequence` and `previous` (6 bytes each), a trace and span ID if it is sampled, and the payload.
 * `epoch` identifies one run of the proposer's process and `sequence` numbers its proposals, which allows
 * deduplication.
 */
export type Proposal = Readonly<{
  /**
   * The entry belongs to an `Adoption`, which replaces all members' states with one member's. It begins the adoption
   * or, with a `sequence` of 0, continues it.
   */
  isAdoption?: boolean | undefined;
  proposer: number;
  epoch: number;
  sequence: number;
  /** The proposer's unfinished proposal that must be applied before this one, or 0. */
  previous: number;
  trace: SpanContext | undefined;
  payload: Uint8Array;
}>;

const headerBytes = 23;
const spanIdAt = headerBytes + 16;
const tracedHeaderBytes = spanIdAt + 8;
const tracedFlag = 1;
/** Set in the proposer field, so that older versions stop at an adoption entry instead of applying it as a command. */
const adoptionBit = 2 ** 31;

export function encodeProposal(proposal: Proposal): Uint8Array {
  const { isAdoption, proposer, epoch, sequence, previous, trace, payload } = proposal;
  const payloadAt = trace === undefined ? headerBytes : tracedHeaderBytes;
  const bytes = Buffer.allocUnsafe(payloadAt + payload.length);
  bytes[0] = trace === undefined ? 0 : tracedFlag;
  bytes.writeUInt32BE(isAdoption ? proposer + adoptionBit : proposer, 1);
  bytes.writeUIntBE(epoch, 5, 6);
  bytes.writeUIntBE(sequence, 11, 6);
  bytes.writeUIntBE(previous, 17, 6);
  if (trace !== undefined)
    bytes.fill(0, headerBytes, payloadAt).write(trace.traceId + trace.spanId, headerBytes, 24, "hex");
  bytes.set(payload, payloadAt);
  return bytes;
}

export function decodeProposal(data: Uint8Array): Proposal {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  const trace =
    bytes[0] === tracedFlag
      ? {
          traceId: bytes.toString("hex", headerBytes, spanIdAt),
          spanId: bytes.toString("hex", spanIdAt, tracedHeaderBytes),
          traceFlags: TraceFlags.SAMPLED,
          isRemote: true,
        }
      : undefined;
  return {
    isAdoption: bytes.readUInt32BE(1) >= adoptionBit,
    proposer: bytes.readUInt32BE(1) & ~adoptionBit,
    epoch: bytes.readUIntBE(5, 6),
    sequence: bytes.readUIntBE(11, 6),
    previous: bytes.readUIntBE(17, 6),
    trace,
    payload: bytes.subarray(trace === undefined ? headerBytes : tracedHeaderBytes),
  };
}

/** The span of a sampled command. */
export function traceOf({ kind, data }: ProposedEntry): SpanContext | undefined {
  return kind === "normal" && data[0] === tracedFlag ? decodeProposal(data).trace : undefined;
}
