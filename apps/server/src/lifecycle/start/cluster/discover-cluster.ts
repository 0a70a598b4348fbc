import type { Clock } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import { memberIdOf } from "@quorate/datadir";
import { directoriesOf } from "@quorate/datadir/internal";
import type { AppLogger } from "@quorate/telemetry";
import type { Config, RegistrySettings } from "../../../config/config.js";
import {
  bootstrapFailed,
  discoveryFailed,
  registryFailed,
  type StartFailure,
  withAdvice,
} from "../../../failure/start-failure.js";
import { type IdentityPorts, type ClusterIdentity, resolveIdentity } from "./resolve-identity.js";
import { writeLines } from "../../../config/log-line.js";
import { hidden, withoutSecret } from "../../../config/secrets.js";
import { retryingResolve } from "./retrying-resolve.js";
import { joinByRegistry, type Registry } from "./registry-discovery.js";
import type { HttpGet } from "./remote-cluster.js";
import { discoverBySrv, type ResolveService, type ServiceDomain } from "./srv-discovery.js";

/** Connects to a v3 discovery service (the registry). Rejects if its settings are unusable. */
export type OpenRegistry = (settings: RegistrySettings) => Promise<Registry>;

/** The dependencies of discovery. */
export type DiscoverPorts = Omit<IdentityPorts, "httpGet"> &
  Readonly<{
    clock: Clock;
    logger: AppLogger;
    resolveService: ResolveService;
    openRegistry: OpenRegistry;
    /**
     * Returns an HTTP getter that verifies peer certificates against this name, or against the URL's host if undefined.
     */
    peerGetterFor: (serverName: string | undefined) => HttpGet;
  }>;

/** A new member's IDs, and the name that its peers' certificates must have if that is not their host name. */
export type Discovery = Readonly<{
  clusterIdentity: ClusterIdentity | StartFailure;
  peerServerName?: string | undefined;
}>;

/** Determines the initial cluster from the settings, from DNS SRV records, or from a discovery service. */
export async function discoverCluster(
  config: Config,
  { isInitialised }: { isInitialised: boolean },
  ports: DiscoverPorts,
): Promise<Discovery> {
  const { registry, srv, bootstrapError: rejection } = config.bootstrap;
  if (!isInitialised && rejection !== undefined) return { clusterIdentity: discoveryFailed(rejection) };
  if (registry !== undefined && isInitialised) {
    const message = "discovery token is ignored since cluster already initialized; valid logs are found";
    ports.logger.warn(message, { "wal-dir": directoriesOf(config.dataDir, config.walDir).log });
  }
  if (!isInitialised && registry !== undefined)
    return { clusterIdentity: await discoverViaRegistry(config, registry, ports) };
  if (!isInitialised && srv !== undefined) return discoverViaSrv(config, srv, ports);
  // A member with a log starts whatever these settings resolve to, so it does not wait for them.
  const resolve = isInitialised ? ports.resolve : retryingResolve(ports);
  return { clusterIdentity: await resolveIdentity(config, { resolve, httpGet: ports.peerGetterFor(undefined) }) };
}

async function discoverViaSrv(config: Config, srv: ServiceDomain, ports: DiscoverPorts): Promise<Discovery> {
  const { bootstrap, name, peerTls } = config;
  const found = await discoverBySrv(srv, { name, advertised: bootstrap.advertisedPeerUrls }, ports);
  writeLines(ports.logger, found.lines);
  if ("error" in found) {
    const advice = `Check that the SRV records of ${srv.domain} list every initial member, member ${name} at its --initial-advertise-peer-urls.`;
    return { clusterIdentity: withAdvice(discoveryFailed(`error setting up initial cluster: ${found.error}`), advice) };
  }
  const { cluster: initialCluster } = found;
  // As in etcd, certificates must then name the domain: DNS could name any host, and any host can get a public
  // certificate.
  const isPublic = initialCluster.includes("https://") && peerTls?.trustedCaFile === undefined;
  const peerServerName = isPublic ? srv.domain : undefined;
  const httpGet = ports.peerGetterFor(peerServerName);
  const clusterIdentity = await resolveIdentity(
    { ...config, bootstrap: { ...bootstrap, initialCluster } },
    { resolve: retryingResolve(ports), httpGet },
  );
  return { clusterIdentity, peerServerName };
}

/** A discovery service can only bootstrap a cluster. */
export function checkRegistryState({ bootstrap, name }: Config): StartFailure | undefined {
  if (bootstrap.isNewCluster) return undefined;
  const advice = `Remove the --discovery-* settings of member ${name}, and give it the --initial-cluster that "quoratectl member add" printed.`;
  return withAdvice(bootstrapFailed("discovery URL should not be set when joining existing initial cluster"), advice);
}

/**
 * @see etcd 3.7.1, etcdserver.bootstrapNewClusterNoWAL and etcdmain.startEtcdOrProxyV2, for the wording of the log
 * messages.
 */
async function discoverViaRegistry(
  config: Config,
  settings: RegistrySettings,
  ports: DiscoverPorts,
): Promise<ClusterIdentity | StartFailure> {
  const { bootstrap, name } = config;
  const stateFailure = checkRegistryState(config);
  if (stateFailure !== undefined) return stateFailure;
  const { token } = settings;
  const logFields = {
    "discovery-token": hidden,
    "discovery-endpoints": withoutSecret("discovery-endpoints", settings.endpoints.join(",")),
  };
  const advertised = bootstrap.advertisedPeerUrls;
  const id = memberIdOf(
    advertised.map(({ text }) => text),
    token,
  );
  let registry: Registry | undefined;
  let initialCluster: string;
  try {
    registry = await ports.openRegistry(settings);
    initialCluster = await joinByRegistry(token, { id, name, advertised }, { ...ports, registry });
  } catch (error) {
    const reason = messageOf(error);
    return registryFailed(`failed to join discovery cluster (${reason})`, logFields);
  } finally {
    registry?.close();
  }
  ports.logger.info("discovery joined cluster successfully", { ...logFields, cluster: initialCluster });
  const httpGet = ports.peerGetterFor(undefined);
  return resolveIdentity(
    { ...config, bootstrap: { ...bootstrap, initialCluster, token } },
    { resolve: retryingResolve(ports), httpGet },
  );
}
