import type { Config } from "../../config/config.js";

/** Members dial an absent peer at least every two seconds. */
const contactMs = 2500;

const loopbackUrl = /^(?:unixs?:|https?:\/\/(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]):)/i;

/**
 * How long a member that has just bootstrapped a single-member cluster waits before it serves clients. The member may
 * in fact belong to a larger cluster and have lost its data, and it has no peer to ask. But the other members of that
 * cluster would dial it within this time. With only loopback peer URLs no other machine can, so it does not wait.
 */
export function peerContactWaitMs({ advertisedPeerUrls }: Pick<Config["bootstrap"], "advertisedPeerUrls">): number {
  return advertisedPeerUrls.every(({ text }) => loopbackUrl.test(text)) ? 0 : contactMs;
}
