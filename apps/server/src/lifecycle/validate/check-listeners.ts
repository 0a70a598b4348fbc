import { lstatSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, resolve } from "node:path";
import { bindHost, listenOn } from "@quorate/transport/internal";
import type { Config } from "../../config/config.js";
import { fatal, type StartFailure } from "../../failure/start-failure.js";
import { codeOf, reasonOf } from "../../failure/system-error.js";
import { findDirectoryError } from "./check-paths.js";

/** The size of `sun_path` in the address of a Unix socket. */
const socketPathBytesMax = process.platform === "linux" ? 108 : 104;
const everyAddress = ["::", "0.0.0.0"];

/** A bound socket. For a Unix socket, `host` is the absolute path. */
type Socket = Readonly<{ host: string; port: number | "unix"; url: string }>;

/** The running member holds its ports, so each address is tried with a free port instead. */
export async function checkListeners(config: Config): Promise<StartFailure[]> {
  const failures: StartFailure[] = [];
  const earlier: Socket[] = [];
  for (const { address, urls } of [...config.peerListeners, ...config.clientListeners, ...config.metricsListeners]) {
    const url = urls.join(",");
    const { host, error } = "path" in address ? trySocketPath(address.path) : await tryHost(address.host);
    if (error !== undefined) {
      failures.push(fatal(`cannot listen on ${url}: ${error}`));
      continue;
    }
    const socket: Socket = { host, port: "path" in address ? "unix" : address.port, url };
    const mayShare = "port" in address && (address.port === 0 || address.sharesPort === true);
    const other = mayShare ? undefined : earlier.find((one) => collide(one, socket));
    earlier.push(socket);
    const shared = socket.port === "unix" ? "path" : "port";
    if (other !== undefined)
      failures.push(fatal(`cannot listen on both ${other.url} and ${url}, which have the same ${shared}`));
  }
  return failures;
}

function collide(a: Socket, b: Socket): boolean {
  return a.port === b.port && (a.host === b.host || [a, b].some(({ host }) => everyAddress.includes(host)));
}

type Attempt = Readonly<{ host: string; error?: string | undefined }>;

/** A socket that exists is the running member's, or is left from its last run. */
function trySocketPath(path: string): Attempt {
  const host = resolve(path);
  const bytes = Buffer.byteLength(path);
  if (bytes > socketPathBytesMax)
    return { host, error: `the path has ${bytes} bytes, and that of a socket can have ${socketPathBytesMax}` };
  const error = findDirectoryError(dirname(path), { isCreated: false });
  if (error !== undefined) return { host, error };
  const isSocket = lstatSync(host, { throwIfNoEntry: false })?.isSocket() ?? !path.endsWith("/");
  return { host, error: isSocket ? undefined : `${path} is not a socket` };
}

/** @returns the address that the host stands for. */
async function tryHost(given: string): Promise<Attempt> {
  let host = given;
  const server = createServer((socket) => socket.destroy());
  try {
    await bindHost(given, async (address) => {
      host = address;
      if (!everyAddress.includes(address)) await listenOn(server, { host: address, port: 0 });
    });
    return { host };
  } catch (error) {
    const isForeign = codeOf(error) === "EADDRNOTAVAIL";
    return { host, error: isForeign ? `${host} is not an address of this host` : reasonOf(error) };
  } finally {
    server.close();
  }
}
