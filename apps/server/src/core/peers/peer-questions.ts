import type { MemberId } from "@quorate/common";

/**
 * The kinds of request between members, outside Raft. The number is the first byte on the wire, so never change one.
 */
export const PeerQuestion = {
  leaseRenew: 1,
  leaseTimeToLive: 2,
  memberPromote: 3,
  serverVersion: 4,
  hashKv: 5,
  entryParts: 6,
  traces: 7,
  trace: 8,
  condition: 9,
  changes: 10,
  migration: 11,
  leaderLease: 12,
  backup: 13,
  largeEntries: 14,
  etcdFacts: 15,
  dataFormat: 16,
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
} as const;

/** The error message for a request kind of a later release. Other members rely on this text. */
export const unknownQuestion = "a question that this version does not know";

type Answerer = (body: Uint8Array, from: MemberId) => Promise<Uint8Array>;

/** Routes the requests of other members to their handlers. */
export class PeerQuestions {
  readonly #answerers = new Map<number, Answerer>();

  /**
   * @param kind a value of `PeerQuestion`.
   * @param answer gets the request without its first byte. If it rejects, the sender gets a `PeerError`.
   */
  register(kind: number, answer: Answerer): void {
    this.#answerers.set(kind, answer);
  }

  /** Rejects if the request is unknown or malformed, or if its handler rejects. */
  async answer(from: MemberId, question: Uint8Array): Promise<Uint8Array> {
    const answerer = this.#answerers.get(question[0] ?? 0);
    if (answerer === undefined) throw new Error(unknownQuestion);
    return answerer(question.subarray(1), from);
  }
}

/** Encodes a peer request: its kind, followed by its payload. */
export function encodeQuestion(kind: number, body: Uint8Array): Uint8Array {
  const out = new Uint8Array(1 + body.length);
  out[0] = kind;
  out.set(body, 1);
  return out;
}
