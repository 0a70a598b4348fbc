// The checks of the settings from which a member gets its ID, up to the first call of a peer or a discovery service.
import type { MemberFiles } from "@quorate/datadir";
import { messageOf } from "@quorate/common/internal";
import { checkGeneratedCertificate } from "../../serving/listen/generated-peer-certificate.js";
import type { Config } from "../../config/config.js";
import { discoveryFailed, type StartFailure } from "../../failure/start-failure.js";
import { connectEndpoint } from "../join/connect-endpoint.js";
import type { MemberSettings } from "../../member/member-options.js";
import type { ProcessContext } from "../process/daemon.js";
import { checkRegistryState } from "../start/cluster/discover-cluster.js";
import { readInitialCluster, resolveIdentity } from "../start/cluster/resolve-identity.js";

export type IdentityServices = Pick<ProcessContext, "resolve" | "openRegistry">;

const httpGet = (): Promise<never> => Promise.reject(new Error("no peer is asked"));

/** For a member without a log and without --join. */
export async function checkNewIdentity(config: Config, services: IdentityServices): Promise<StartFailure | undefined> {
  const { bootstrapError, srv, registry, isNewCluster, forcesNewCluster } = config.bootstrap;
  if (bootstrapError !== undefined) return discoveryFailed(bootstrapError);
  const certificateFailure = forcesNewCluster ? undefined : checkGeneratedCertificate(config);
  if (registry !== undefined) {
    const clientFailure = await services.openRegistry(registry).then(
      (client) => void client.close(),
      (error: unknown) => discoveryFailed(`cannot use the --discovery-* settings: ${messageOf(error)}`),
    );
    return checkRegistryState(config) ?? clientFailure ?? certificateFailure;
  }
  if (srv !== undefined) return certificateFailure;
  const cluster = readInitialCluster(config);
  if ("kind" in cluster) return cluster;
  // A member that enters an existing cluster gets its ID from the others.
  if (!isNewCluster && cluster.size > 1) return certificateFailure;
  const identity = await resolveIdentity(config, { resolve: services.resolve, httpGet });
  if (identity.kind === "failure") return identity;
  return cluster.size === 1 ? undefined : certificateFailure;
}

/** What the bootstrap settings tell a member that has a log. It starts even if they are wrong. */
export async function initialSettings(
  config: Config,
  files: MemberFiles,
  { resolve }: IdentityServices,
): Promise<Partial<MemberSettings>> {
  if (files.has("joining") || !config.bootstrap.isNewCluster) return { isJoining: true };
  const found = await resolveIdentity(config, { resolve, httpGet });
  return found.kind === "failure" ? {} : { initialMembers: found.knownMembers };
}

/** Reads the password and the certificates of --join. A client connects only when it is used. @throws JoinRefused. */
export function checkJoin({ bootstrap: { join }, limits }: Config): void {
  if (join === undefined) return;
  for (const { url } of join.endpoints) connectEndpoint(url, join, limits.requestTimeoutMs).close();
}
