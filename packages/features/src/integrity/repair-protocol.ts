// What members exchange during a repair, in which one replaces its corrupt database with a peer's copy. That member
// repeats `PeerRequestKind.repairCopy` until the copy has arrived on a snapshot stream, or the source refuses.
import { PeerError } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import { decodeSnapshotHeader, encodeSnapshotHeader, type SnapshotHeader } from "@quorate/core/snapshot";
import { MvccError } from "@quorate/mvcc";

/** Distinguishes a copy from a Raft snapshot, so that a running member never takes its sender for the leader. */
const copyHeaderTag = 0x80;

/** The term of the header's message is the sender's current term. */
export function encodeCopyHeader(header: SnapshotHeader): Uint8Array {
  return Buffer.concat([Uint8Array.of(copyHeaderTag), encodeSnapshotHeader(header)]);
}

export function decodeCopyHeader(bytes: Uint8Array): SnapshotHeader | undefined {
  return bytes[0] === copyHeaderTag ? decodeSnapshotHeader(new Uint8Array(bytes.subarray(1))) : undefined;
}

/** @param indexMin the copy must include this entry. */
export const encodeCopyRequest = (indexMin: number): Uint8Array => Buffer.from(String(indexMin));

export function decodeCopyRequest(bytes: Uint8Array): number {
  const indexMin = Number(Buffer.from(bytes).toString());
  if (!Number.isSafeInteger(indexMin)) throw new Error("malformed request for a copy");
  return indexMin;
}

/** Why a member does not take part in a repair, as the end of a sentence about that member. */
export function describeObstacle(error: unknown): string {
  if (error instanceof MvccError && error.fault.code === "mvcc/no-space") return error.fault.reason;
  if (!(error instanceof PeerError)) return messageOf(error);
  if (error.fault.code !== "peer/refused") return "it is unreachable";
  return error.fault.reason;
}
