import type { MemberId, PeerNetwork } from "@quorate/common";

/**
 * Since when this member can exchange messages with another, whichever of them has connected, on the
 * monotonic clock. Undefined while it cannot.
 */
export function reachableSinceMs(network: Pick<PeerNetwork, "status"> | undefined, id: MemberId): number | undefined {
  const { activeSinceMs, inboundSinceMs } = network?.status(id) ?? {};
  if (activeSinceMs === undefined || inboundSinceMs === undefined) return activeSinceMs ?? inboundSinceMs;
  return Math.min(activeSinceMs, inboundSinceMs);
}
