import { type ByteString, fromBase64 } from "../../bytes/byte-string.js";
import type { AskOptions, Connection } from "../../member/connection.js";

/** The state of a lease at the time of the query. */
export type Lease = Readonly<{
  id: string;
  /** It has expired or was revoked. */
  isGone: boolean;
  endsMs: number;
  grantedSeconds: number;
  keys: readonly ByteString[];
}>;

type LeaseAnswer = Readonly<{ TTL?: string; grantedTTL?: string; keys?: readonly string[] }>;

export async function readLease(connection: Connection, id: string, options: AskOptions = {}): Promise<Lease> {
  const answer = await connection.ask<LeaseAnswer>("lease/timetolive", { ID: id, keys: true }, options);
  return {
    id,
    isGone: Number(answer.grantedTTL ?? 0) === 0,
    endsMs: Date.now() + 1000 * Number(answer.TTL ?? 0),
    grantedSeconds: Number(answer.grantedTTL ?? 0),
    keys: (answer.keys ?? []).map(fromBase64),
  };
}
