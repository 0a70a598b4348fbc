import { lstat, unlink } from "node:fs/promises";
import { connect, type ListenOptions, type Server } from "node:net";
import { lookUpAddresses } from "@quorate/common/internal";

/** The address to listen on. Port 0 lets the system choose. `sharesPort` sets SO_REUSEPORT where it is supported. */
export type ListenAddress =
  { readonly host: string; readonly port: number; readonly sharesPort?: boolean } | { readonly path: string };

/** The kernel lowers this to its own limit (`somaxconn`), which is what Go asks for. Node's default is 511. */
const backlog = 65_535;

/** The errors from binding an IPv6 socket on a system without IPv6. */
const noIpv6: ReadonlySet<string | undefined> = new Set(["EAFNOSUPPORT", "EPROTONOSUPPORT", "EADDRNOTAVAIL"]);

/**
 * Makes a server listen where Go's `net.Listen` would.
 * @returns the port bound (0 for a path).
 * @throws the system's error: EADDRINUSE, EACCES, ENOTFOUND, ...
 */
export async function listenOn(server: Server, address: ListenAddress): Promise<number> {
  if ("path" in address) {
    await removeStaleSocket(address.path);
    await listen(server, { path: address.path });
    return 0;
  }
  const { port, sharesPort: reusePort = false } = address;
  await bindHost(address.host, (host) => listen(server, { host, port, reusePort }));
  const bound = server.address();
  return typeof bound === "object" && bound !== null ? bound.port : port;
}

/**
 * Calls `bind` with the IP address that a listener's host stands for. A name stands for its first IPv4 address, if it has one.
 * The empty host, `0.0.0.0` and `::` all stand for every address of both families, or of IPv4 where the system has no IPv6.
 * Node makes a socket on `::` dual-stack whatever `bindv6only` says.
 */
export async function bindHost(
  host: string,
  bind: (address: string) => Promise<void>,
  lookUp: (host: string) => Promise<readonly string[]> = lookUpAddresses,
): Promise<void> {
  const address = boundAddress(host === "" ? [] : await lookUp(host));
  if (address !== "::") return bind(address);
  try {
    await bind("::");
  } catch (error) {
    if (!noIpv6.has((error as NodeJS.ErrnoException).code)) throw error;
    await bind("0.0.0.0");
  }
}

/** Which of a host's addresses a listener binds; `::` for every address. */
export function boundAddress(addresses: readonly string[]): string {
  const address = addresses.find((one) => !one.includes(":")) ?? addresses[0] ?? "::";
  return address === "0.0.0.0" ? "::" : address;
}

function listen(server: Server, options: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const failed = (error: Error): void => {
      server.off("listening", listening);
      reject(error);
    };
    const listening = (): void => {
      server.off("error", failed);
      resolve();
    };
    server.once("error", failed).once("listening", listening);
    server.listen({ ...options, backlog });
  });
}

/** A process that was killed leaves its socket file behind. A socket in use, and any other file, stay: listening then fails. */
async function removeStaleSocket(path: string): Promise<void> {
  const file = await lstat(path).catch(() => undefined);
  if (file?.isSocket() !== true) return;
  const isStale = await new Promise<boolean>((resolve) => {
    const probe = connect({ path }, () => {
      probe.destroy();
      resolve(false);
    });
    probe.once("error", (error: NodeJS.ErrnoException) => resolve(error.code === "ECONNREFUSED"));
  });
  if (isStale) await unlink(path);
}
