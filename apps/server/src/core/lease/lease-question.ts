import type { LeaseId } from "@quorate/common";

const leaseBytes = 8;
/** The lease and whether its keys are wanted. The trace context of a sampled request follows. */
export const leaseQuestionBytes = leaseBytes + 1;

/** Encodes the payload of a renewal or TTL request between members. */
export function encodeLeaseQuestion(lease: bigint, wantsKeys = false): Uint8Array {
  const body = new Uint8Array(leaseQuestionBytes);
  new DataView(body.buffer).setBigInt64(0, lease);
  body[leaseBytes] = wantsKeys ? 1 : 0;
  return body;
}

/** @throws RangeError if the payload is truncated, which rejects the request. */
export function decodeLeaseQuestion(body: Uint8Array): { lease: LeaseId; wantsKeys: boolean } {
  const lease = new DataView(body.buffer, body.byteOffset, body.length).getBigInt64(0) as LeaseId;
  return { lease, wantsKeys: body[leaseBytes] === 1 };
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
