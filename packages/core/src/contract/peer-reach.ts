import type { MemberId, PeerNetwork } from "@quorate/common";

/**
 * The monotonic time since which a peer has been reachable, over a connection in either direction. Undefined while it
 * is unreachable.
 */
export function reachableSinceMs(network: Pick<PeerNetwork, "status"> | undefined, id: MemberId): number | undefined {
  const { activeSinceMs, inboundSinceMs } = network?.status(id) ?? {};
  if (activeSinceMs === undefined || inboundSinceMs === undefined) return activeSinceMs ?? inboundSinceMs;
  return Math.min(activeSinceMs, inboundSinceMs);
}
