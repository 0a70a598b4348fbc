import { createHash } from "node:crypto";
import type { MemberId } from "@quorate/common";

/**
 * The id of a member: the first eight bytes of SHA-1 over its peer URLs, sorted, and the token.
 * @param peerUrls as they are written; host names are not lowered.
 * @see etcd 3.7.1, membership.NewMember.
 */
export function memberIdOf(peerUrls: readonly string[], token: string): MemberId {
  const text = [...peerUrls].sort(byBytes).join("") + token;
  return createHash("sha1").update(text).digest().readBigUInt64BE(0) as MemberId;
}

function byBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
