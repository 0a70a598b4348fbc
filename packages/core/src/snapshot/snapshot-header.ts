import { decodeMessage, encodeMessage, RaftError, type RaftMessage } from "@quorate/raft";

const formatVersion = 1;
const copyIdBytes = 8;
const prefixBytes = 1 + copyIdBytes;

/** The message that a snapshot travels with. */
export type SnapshotMessage = Extract<RaftMessage, { kind: "snapshot" }>;

/** Precedes the bytes of a snapshot on the wire. */
export type SnapshotHeader = Readonly<{
  /**
   * A random ID of the sender's copy of the database. Two copies at the same index may differ in their bytes, so a
   * transfer resumes only with the same ID.
   */
  copyId: number;
  message: SnapshotMessage;
}>;

export function encodeSnapshotHeader({ copyId, message }: SnapshotHeader): Uint8Array {
  const bytes = encodeMessage(message);
  const out = new Uint8Array(prefixBytes + bytes.length);
  out[0] = formatVersion;
  new DataView(out.buffer).setFloat64(1, copyId);
  out.set(bytes, prefixBytes);
  return out;
}

/** @returns undefined if the bytes, which are untrusted, are not a valid header. */
export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotHeader | undefined {
  if (bytes.length <= prefixBytes || bytes[0] !== formatVersion) return undefined;
  try {
    const message = decodeMessage(bytes.slice(prefixBytes));
    if (message.kind !== "snapshot" || message.snapshot.index <= 0) return undefined;
    const copyId = new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getFloat64(1);
    return { copyId, message };
  } catch (error) {
    if (error instanceof RaftError && error.fault.code === "raft/malformed") return undefined;
    throw error;
  }
}
