// A link is the network path between this member and one peer. Both ends measure it by exchanging small reports.

/** The names appear in metrics and diagnoses. If the two ends of a link disagree, the name listed first wins. */
export const linkFaults = ["drops-large-packets", "lossy", "cut", "slow"] as const;
export type LinkFault = (typeof linkFaults)[number];
/**
 * `down`: the peer refuses connections. `unsteady`: late too rarely to act on. `unknown`: the peer sends no reports,
 * like etcd.
 */
export type LinkState = LinkFault | "down" | "unsteady" | "good" | "unknown";

/** The state of the link to a peer, as it is reported to operators. */
export type LinkSummary = Readonly<{
  state: LinkState;
  /** The last measured round trip. */
  roundTripMs: number | undefined;
  /** The peer's reports arrive, whether or not it gets this member's. */
  isReceiving: boolean;
  /** The peer refuses connections, so its process has probably ended. */
  isRefusing: boolean;
}>;

export function isLinkFault(state: string | undefined): state is LinkFault {
  return linkFaults.includes(state as LinkFault);
}
