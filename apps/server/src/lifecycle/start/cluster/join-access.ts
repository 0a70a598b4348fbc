import type { MemberRecord } from "@quorate/datadir";
import type { Config } from "../../../config/config.js";
import type { JoinSettings } from "../../../config/join-settings.js";
import type { LogLine } from "../../../config/log-line.js";
import { instanceHeader } from "../../../serving/http/peer-pages.js";
import { connectEndpoint } from "../../join/connect-endpoint.js";
import { type JoinAccess, TransientJoinError, JoinRefused, type PeerUrlOwner } from "../../join/join-ports.js";
import { checkMigrationOnJoin } from "./etcd-cluster.js";
import { type HttpGet, fetchVersions, isCompatible, hasClusterVersion } from "./remote-cluster.js";

/** `instanceId` is the random ID that this process reports on its peer port, by which it recognizes itself. */
type JoinDependencies = Readonly<{ httpGet: HttpGet; instanceId: string }>;

/** How `--join` reaches the cluster over real sockets. Only a member that joins loads this, and with it the client library. */
export function joinAccess(config: Config, settings: JoinSettings, dependencies: JoinDependencies): JoinAccess {
  // Longer than the server's own timeout, whose error is more informative.
  const timeoutMs = config.limits.requestTimeoutMs + 1000;
  return {
    connect: (url) => connectEndpoint(url, settings, timeoutMs),
    ownerOf: (url) => ownerOf(url, dependencies),
    checkPeers: (others) => checkPeers(config, others, dependencies.httpGet),
  };
}

function ownerOf(peerUrl: string, { httpGet, instanceId }: JoinDependencies): Promise<PeerUrlOwner> {
  return httpGet(`${peerUrl}/version`).then(
    (response) => (response.header(instanceHeader) === instanceId ? "this-process" : "another-process"),
    () => "nobody",
  );
}

/** Runs before any change, so that a member that could never catch up leaves the cluster as it is. */
async function checkPeers(config: Config, others: readonly MemberRecord[], httpGet: HttpGet): Promise<void> {
  const lines: LogLine[] = [];
  const versions = await fetchVersions(others, httpGet, lines);
  if (!versions.some(hasClusterVersion)) {
    const errors = lines.map(({ fields }) => `; ${fields?.address}: ${fields?.error}`).join("");
    const advice = "Check that this member reaches the peer URLs of the others with its peer TLS settings.";
    throw new TransientJoinError(`no member reports the cluster version at its peer URL${errors}`, advice);
  }
  if (!isCompatible(versions, lines)) {
    throw new JoinRefused("incompatible with current running cluster", "Use the release that the other members run.");
  }
  if ((await checkMigrationOnJoin(config, versions, httpGet)) === undefined) return;
  throw new JoinRefused(
    "--join does not support a cluster that runs etcd or is migrating from it",
    'Add the member with "etcdctl member add --learner", and start it with the printed settings and --migrate-from-etcd, without --join.',
  );
}
