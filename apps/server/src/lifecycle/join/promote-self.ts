import type { MemberId } from "@quorate/common";
import { TransientJoinError, type JoinEndpoint, type JoinPorts } from "./join-ports.js";
import { sleep, retryEndpoints } from "./retry-endpoints.js";

/** How often the member checks whether it has applied its promotion. */
const pollMs = 50;

type Learner = Readonly<{
  id: MemberId;
  /** The client URLs of the members that can be asked for the promotion. */
  urls: readonly string[];
  /** According to the entries that this member has applied. */
  isVoter(): boolean;
  /** Aborted when the member stops. */
  signal: AbortSignal;
}>;

/**
 * Asks the cluster to promote this learner once it has caught up. Resolves when the promotion is applied locally, or
 * the member stops.
 * Refusals are logged and retried: the learner does no harm, and its credential files can be corrected meanwhile.
 */
export async function promoteSelf({ id, urls, isVoter, signal }: Learner, ports: JoinPorts): Promise<void> {
  const retry = { urls, logMessage: "waiting to be promoted", stopsOnFatalError: false, signal };
  try {
    // An operator may promote the member, and so may an attempt whose response was lost.
    if (!isVoter())
      await retryEndpoints(retry, async (endpoint) => isVoter() || promoteIfReachable(id, endpoint), ports);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  while (!isVoter() && !signal.aborted) await sleep(ports.clock, pollMs, signal);
  if (signal.aborted) return;
  // Remove the marker file that makes each start continue the join.
  await ports.files.write("joining", undefined);
  ports.logger.info("joined the cluster as a voting member", { "local-member-id": id.toString(16) });
}

/**
 * Promotes the learner only if all running voters can dial it. A learner can also catch up over connections that it has
 * opened itself, but two such members could not reach each other as voters.
 */
async function promoteIfReachable(id: MemberId, endpoint: JoinEndpoint): Promise<void> {
  const names = await endpoint.votersNotConnectedTo(id);
  if (names.length === 0) return endpoint.promote(id);
  throw new TransientJoinError(
    `these members cannot connect to this member's peer URL: ${names.join(", ")}`,
    "Check that --listen-peer-urls accepts connections at --initial-advertise-peer-urls, that no firewall blocks them, and the peer TLS settings.",
  );
}
