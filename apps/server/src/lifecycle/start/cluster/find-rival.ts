// A member with --join can be restored as a cluster of one, which the others rejoin. An operator who restores every
// host instead, as etcd requires, would get several clusters behind the same client URLs. Only one of them may start.
import type { Clock, Logger } from "@quorate/common";
import { parseInitialCluster } from "@quorate/datadir/internal";
import { listAt } from "../../join/enroll.js";
import { sleep } from "../../join/retry-endpoints.js";
import type { Join, PeerHistories } from "../host.js";

const pauseMs = 250;

/** `cluster` is the hexadecimal ID of the restored cluster. */
type Restored = Readonly<{ name: string; cluster: string; initialCluster: string }>;
type Ports = Readonly<{ histories: PeerHistories; join: Join; clock: Clock; logger: Logger }>;

/**
 * Each restored member publishes its history before it asks, so of two that start together, at least one sees the
 * other. The one with the higher cluster ID gives way, and the other waits to see that it has.
 * @returns the name or URL of a member whose cluster takes precedence.
 */
export async function findRival(
  { name, cluster, initialCluster }: Restored,
  ports: Ports,
): Promise<string | undefined> {
  const listed = parseInitialCluster(initialCluster);
  const peers = (typeof listed === "string" ? [] : [...listed]).filter(([peer]) => peer !== name);
  if (peers.length === 0) return findByClientUrl(cluster, ports);
  for (let round = 0; ; round++) {
    const responses = await Promise.all(
      peers.map(async ([peer, urls]) => {
        const history = await Promise.any(urls.map(({ text }) => ports.histories.fetch(text))).catch(() => undefined);
        return history === undefined || history.cluster === cluster ? [] : [{ peer, ...history }];
      }),
    );
    const others = responses.flat();
    const rival = others.find((other) => {
      const isStartingAlone = other.claim.started === undefined && other.members?.length === 1;
      return !isStartingAlone || other.cluster < cluster;
    });
    if (rival !== undefined || others.length === 0) return rival?.peer;
    if (round === 0) {
      const members = others.map(({ peer }) => peer);
      ports.logger.warn("waiting for members that were also restored as a cluster of one", { members });
    }
    await sleep(ports.clock, pauseMs, undefined);
  }
}

/** A host that was added with --join knows no peer URLs, and so finds only a cluster that already serves. */
async function findByClientUrl(cluster: string, { join }: Ports): Promise<string | undefined> {
  const access = await join.load();
  const views = await Promise.all(join.urls.map((url) => listAt(url, access)));
  return join.urls.find((_, at) => (views[at]?.cluster.toString(16) ?? cluster) !== cluster);
}
