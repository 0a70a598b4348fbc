import type { MemberId, PeerReceiver } from "@quorate/common";
import type { OriginChecker } from "@quorate/common/internal";

type Side = Readonly<{ judge: OriginChecker | undefined; isRunning(): boolean }>;

/** The handshake of the real peer network: nothing arrives from a process before its claim has been admitted. */
export class Handshakes {
  readonly #sides = new Map<MemberId, Side>();

  guard(member: MemberId, side: Side, receiver: PeerReceiver): PeerReceiver {
    this.#sides.set(member, side);
    const admitted = new Set<Side | undefined>();
    const admits = (from: MemberId): boolean => {
      const caller = this.#sides.get(from);
      if (admitted.has(caller)) return true;
      if (caller?.isRunning() !== true || side.judge?.refusal(from, caller.judge?.claim()) !== undefined) return false;
      admitted.add(caller);
      return true;
    };
    return {
      capabilities: receiver.capabilities,
      linkLost: (peer) => receiver.linkLost(peer),
      message: (from, payload) => void (admits(from) && receiver.message(from, payload)),
      snapshot: (from, header, bytes) => (admits(from) ? receiver.snapshot(from, header, bytes) : undefined),
      answer: (from, request) =>
        admits(from) ? receiver.answer(from, request) : Promise.reject(new Error("data origin mismatch")),
    };
  }
}
