import type { MemberRecord } from "@quorate/datadir";
import type { Config } from "../../../config/config.js";
import type { JoinSettings } from "../../../config/join-settings.js";
import type { LogLine } from "../../../config/log-line.js";
import { instanceHeader } from "../../../api/http/peer-pages.js";
import { connectEndpoint } from "../../join/connect-endpoint.js";
import { type JoinAccess, JoinDelayed, JoinRefused, type Occupant } from "../../join/join-ports.js";
import { judgeCluster } from "./etcd-cluster.js";
import { type AskUrl, fetchVersions, isCompatible, isDecided } from "./remote-cluster.js";

/** `instance` is the random ID that this process reports on its peer port, by which it recognizes itself. */
type JoinWorld = Readonly<{ ask: AskUrl; instance: string }>;

/** How `--join` reaches the cluster over real sockets. Only a member that joins loads this, and with it the client library. */
export function joinAccess(config: Config, settings: JoinSettings, world: JoinWorld): JoinAccess {
  // Longer than the server's own timeout, whose error is more informative.
  const timeoutMs = config.limits.requestTimeoutMs + 1000;
  return {
    connect: (url) => connectEndpoint(url, settings, timeoutMs),
    occupantOf: (url) => occupantOf(url, world),
    checkPeers: (others) => checkPeers(config, others, world.ask),
  };
}

function occupantOf(peerUrl: string, { ask, instance }: JoinWorld): Promise<Occupant> {
  return ask(`${peerUrl}/version`).then(
    (answer) => (answer.header(instanceHeader) === instance ? "this-process" : "another-process"),
    () => "nobody",
  );
}

/** Runs before any change, so that a member that could never catch up leaves the cluster as it is. */
async function checkPeers(config: Config, others: readonly MemberRecord[], ask: AskUrl): Promise<void> {
  const lines: LogLine[] = [];
  const versions = await fetchVersions(others, ask, lines);
  if (!versions.some(isDecided)) {
    const errors = lines.map(({ fields }) => `; ${fields?.address}: ${fields?.error}`).join("");
    const advice = "Check that this member reaches the peer URLs of the others with its peer TLS settings.";
    throw new JoinDelayed(`no member reports the cluster version at its peer URL${errors}`, advice);
  }
  if (!isCompatible(versions, lines)) {
    throw new JoinRefused("incompatible with current running cluster", "Use the release that the other members run.");
  }
  if ((await judgeCluster(config, versions, ask)) === undefined) return;
  throw new JoinRefused(
    "--join does not support a cluster that runs etcd or is migrating from it",
    'Add the member with "etcdctl member add --learner", and start it with the printed settings and --migrate-from-etcd, without --join.',
  );
}
