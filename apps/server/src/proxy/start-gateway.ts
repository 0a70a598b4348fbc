import { readFileSync } from "node:fs";
import { parseEndpoint } from "@quorate/client/internal";
import { readTlsFiles } from "@quorate/common";
import { readRereadable, reloading } from "@quorate/common/internal";
import { createLogger } from "@quorate/telemetry";
import { boundAddress } from "@quorate/transport/internal";
import { defaultLogSettings } from "../config/log-settings.js";
import { loadTlsFiles } from "../config/tls-paths.js";
import { reasonOf } from "../failure/system-error.js";
import { readAll, StartupError, orStartupError } from "./startup-error.js";
import { discoverMembers, verifyMembers } from "./discover.js";
import { readAddress } from "./listen-address.js";
import type { ProgramPorts, RunningProgram } from "./running-program.js";
import type { Route } from "./tcp/routes.js";
import { addressOf, TcpGateway } from "./tcp/tcp-gateway.js";
import type { FlagValues } from "./flags/flag-table.js";
import type { gatewayFlags } from "./flags/flags.js";

type Flags = FlagValues<typeof gatewayFlags>;
type Address = Readonly<{ host: string; port: number }>;

/**
 * Starts a gateway, which forwards TCP connections to members. A route is the address of one member, and `ports.world`
 * is the injected process, with its output and name resolution.
 * @throws StartupError
 */
export async function startGateway(flags: Flags, ports: ProgramPorts): Promise<RunningProgram> {
  const { world } = ports;
  const [listen, configuredRoutes] = readAll(
    () => readAddress(flags["listen-addr"]),
    () => readAll<Route[]>(...flags.endpoints.map((url) => () => routeTo(url))),
  );
  const routes = flags["discovery-srv"] === "" ? configuredRoutes : await discoverRoutes(flags, ports);
  if (routes.length === 0) throw new StartupError("no endpoints found");
  await rejectSelfAsEndpoint(routes, listen, ports);
  if ((flags.cert === "") !== (flags.key === "")) throw new StartupError("--cert and --key are needed together");
  const files = { certFile: flags.cert, keyFile: flags.key, trustedCaFile: "" };
  // The client certificate for health probes. Its files are read again later, so that a renewal needs no restart.
  const certificate = reloading(
    () => orStartupError(() => readTlsFiles(loadTlsFiles(files, readRereadable))),
    () => ports.clock.monotonicMs(),
  );
  const logger = createLogger(defaultLogSettings, world);
  const gateway = new TcpGateway({ listen, routes, certificate, retryMs: flags["retry-delay"] }, { ...ports, logger });
  try {
    await gateway.start();
  } catch (error) {
    throw new StartupError(`listen tcp ${addressOf(listen)}: bind: ${reasonOf(error)}`, { cause: error });
  }
  return { logger, stop: () => gateway.stop() };
}

/** A gateway that lists itself as an endpoint would connect to itself endlessly. @throws StartupError */
async function rejectSelfAsEndpoint(routes: readonly Route[], listen: Address, { world }: ProgramPorts): Promise<void> {
  const resolve = async (host: string): Promise<string[]> => [await world.resolve(host).catch(() => host)].flat();
  const listenIp = boundAddress(await resolve(listen.host));
  const isListenIp = (address: string): boolean =>
    address === listenIp || (listenIp === "::" && /^(?:127\.|::1?$|0\.0\.0\.0$)/.test(address));
  const samePortRoutes = routes.filter(({ port }) => port === listen.port);
  for (const [route, addresses] of samePortRoutes.map((one) => [one, resolve(one.host)] as const)) {
    const address = (await addresses).find(isListenIp);
    if (address === undefined) continue;
    const member = `${addressOf(route)}->${addressOf({ host: address, port: route.port })}`;
    throw new StartupError(
      `SRV or endpoint (${member}) should not resolve to the gateway listen addr (${addressOf(listen)})`,
    );
  }
}

function routeTo(url: string): Route {
  const { host, port } = orStartupError(() => parseEndpoint(url, false));
  if (port === undefined) throw new StartupError(`cannot use the endpoint "${url}": it is no TCP address`);
  return { host, port, priority: 0, weight: 0 };
}

async function discoverRoutes(flags: Flags, { world }: ProgramPorts): Promise<readonly Route[]> {
  const domain = flags["discovery-srv"];
  const isInsecure = flags["insecure-discovery"];
  const found = await discoverMembers(
    { domain, suffix: flags["discovery-srv-name"], isInsecure },
    world.resolveService,
  );
  if (isInsecure) return found;
  const trustedCaFile = flags["trusted-ca-file"];
  const tls = orStartupError(() =>
    readTlsFiles(loadTlsFiles({ certFile: "", keyFile: "", trustedCaFile }, readFileSync)),
  );
  return verifyMembers(found, { domain, tls });
}
