import type { Config } from "../../config/config.js";

/** Members of version 0.4.0 dial an absent peer every two seconds. */
const contactMs = 2500;

const thisMachine = /^(?:unixs?:|https?:\/\/(?:localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]):)/i;

/**
 * How long a member that has just bootstrapped a cluster of one keeps its clients waiting. It has nobody to ask whether
 * it has lost its data, but the members that it once added would call it. No other machine can call a loopback address.
 */
export function firstContactMs({ advertisedPeerUrls }: Pick<Config["bootstrap"], "advertisedPeerUrls">): number {
  return advertisedPeerUrls.every(({ text }) => thisMachine.test(text)) ? 0 : contactMs;
}
