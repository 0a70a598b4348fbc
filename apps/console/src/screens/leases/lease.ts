import { type ByteString, fromBase64 } from "@quorate/proto/internal/values";
import type { RequestOptions, Connection } from "../../member/connection.js";
import { permissionDenied, RejectionError } from "../../member/gateway.js";

/** The state of a lease at the time of the query. */
export type Lease = Readonly<{
  id: string;
  /** Whether the lease has expired or was revoked. */
  isGone: boolean;
  expiresAtMs: number;
  grantedSeconds: number;
  keys: readonly ByteString[];
}>;

type LeaseResponse = Readonly<{ TTL?: string; grantedTTL?: string; keys?: readonly string[] }>;

export async function readLease(connection: Connection, id: string, options: RequestOptions = {}): Promise<Lease> {
  const response = await connection.call<LeaseResponse>("lease/timetolive", { ID: id, keys: true }, options);
  return {
    id,
    isGone: Number(response.grantedTTL ?? 0) === 0,
    expiresAtMs: Date.now() + 1000 * Number(response.TTL ?? 0),
    grantedSeconds: Number(response.grantedTTL ?? 0),
    keys: (response.keys ?? []).map(fromBase64),
  };
}

/** The IDs of all leases. As in etcd, a member denies the whole list if the user may not read one attached key. */
export async function listLeases(connection: Connection, signal: AbortSignal): Promise<readonly string[] | "denied"> {
  try {
    const response = await connection.call<{ leases?: { ID: string }[] }>("lease/leases", {}, { signal, isPoll: true });
    return (response.leases ?? []).map(({ ID }) => ID);
  } catch (error) {
    if (error instanceof RejectionError && error.code === permissionDenied) return "denied";
    throw error;
  }
}
