import type { MemberId } from "@quorate/common";

/**
 * The kinds of request between members, outside Raft. The number is the first byte on the wire, so never change one.
 * 14 and 16 are retired.
 */
export const PeerRequestKind = {
  leaseRenew: 1,
  leaseTimeToLive: 2,
  memberPromote: 3,
  serverVersion: 4,
  hashKv: 5,
  entryParts: 6,
  traces: 7,
  trace: 8,
  /** A member's status report. */
  condition: 9,
  /** The times and clients of revisions. */
  changes: 10,
  migration: 11,
  leaderLease: 12,
  backup: 13,
  etcdFacts: 15,
  repairOffer: 17,
  repairCopy: 18,
  repairRequest: 19,
  stateDigests: 20,
  load: 21,
  loadFindings: 22,
  adminCheck: 23,
  electionSpan: 24,
  witnessProbe: 25,
  witnessCheck: 26,
  witnessReadBack: 27,
  catchUp: 28,
  outvoted: 29,
  /** The version of the settings and quotas. */
  valuesVersion: 35,
} as const;

/** The error message for a request kind of a later release. Other members rely on this text. */
export const unknownRequestMessage = "a question that this version does not know";

type PeerRequestHandler = (payload: Uint8Array, from: MemberId) => Promise<Uint8Array>;

/** Routes the requests of other members to their handlers. */
export class PeerRequests {
  readonly #handlers = new Map<number, PeerRequestHandler>();

  /**
   * @param kind a value of `PeerRequestKind`.
   * @param handle gets the request without its first byte. If it rejects, the sender gets a `PeerError`.
   */
  register(kind: number, handle: PeerRequestHandler): void {
    this.#handlers.set(kind, handle);
  }

  /** Rejects if the request is unknown or malformed, or if its handler rejects. */
  async handle(from: MemberId, request: Uint8Array): Promise<Uint8Array> {
    const handler = this.#handlers.get(request[0] ?? 0);
    if (handler === undefined) throw new Error(unknownRequestMessage);
    return handler(request.subarray(1), from);
  }
}

/** Encodes a peer request: its kind, followed by its payload. */
export function encodePeerRequest(kind: number, payload: Uint8Array): Uint8Array {
  const out = new Uint8Array(1 + payload.length);
  out[0] = kind;
  out.set(payload, 1);
  return out;
}
