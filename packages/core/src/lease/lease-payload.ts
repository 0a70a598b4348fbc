import type { LeaseId } from "@quorate/common";

const leaseIdBytes = 8;
/** The lease and whether its keys are wanted. The trace context of a sampled request follows. */
export const leasePayloadBytes = leaseIdBytes + 1;

/** Encodes the payload of a renewal or TTL request between members. */
export function encodeLeasePayload(lease: bigint, wantsKeys = false): Uint8Array {
  const payload = new Uint8Array(leasePayloadBytes);
  new DataView(payload.buffer).setBigInt64(0, lease);
  payload[leaseIdBytes] = wantsKeys ? 1 : 0;
  return payload;
}

/** @throws RangeError if the payload is truncated, which rejects the request. */
export function decodeLeasePayload(payload: Uint8Array): { lease: LeaseId; wantsKeys: boolean } {
  const lease = new DataView(payload.buffer, payload.byteOffset, payload.length).getBigInt64(0) as LeaseId;
  return { lease, wantsKeys: payload[leaseIdBytes] === 1 };
}

/** Encodes the response to a renewal. */
export function secondsToBytes(seconds: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, seconds);
  return bytes;
}

/** Undefined when the bytes are not those of `secondsToBytes`. */
export function readSeconds(bytes: Uint8Array): number | undefined {
  return bytes.length === 8 ? new DataView(bytes.buffer, bytes.byteOffset, 8).getFloat64(0) : undefined;
}
