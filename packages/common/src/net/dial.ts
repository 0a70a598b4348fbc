import type { NetConnectOpts, Socket } from "node:net";
import { withCode } from "../coded-error.js";
import { type HostPort, nodeNet, tcpKeepAliveMs } from "./address.js";
import { lookUpAddresses } from "./name-lookup.js";
import type { HttpProxy } from "./proxy-rules.js";
import { openTunnel, proxyError } from "./proxy-tunnel.js";
import type { SocketPlace } from "./server-address.js";

/** Whether a server is reached through a proxy. */
export type DialRoute = Readonly<{
  proxy?: HttpProxy | undefined;
  /** The proxy is used only when a direct connection fails or is slow to open. */
  isDirectFirst?: boolean;
}>;

export type DialOptions = DialRoute &
  Readonly<{
    /** Ends an attempt that is still in progress; the caller's timeout. It has no effect on the socket returned. */
    signal: AbortSignal;
    allowHalfOpen?: boolean;
    lookUp?: (host: string) => Promise<readonly string[]>;
  }>;

type Attempt = (signal: AbortSignal) => Promise<Socket>;

/** Head start of one address over the next; Go's value. */
const nextAddressMs = 300;
/** Head start of a direct connection over the proxy. */
const proxyFallbackMs = 1_000;

/**
 * Opens a connection as Go's `net.Dial` does: the name is resolved each time, all of its addresses are tried, and the socket has
 * `TCP_NODELAY` and keepalives. Node's own selection abandons an address after 250 ms, which a distant server can never meet.
 * @throws the system's error (ECONNREFUSED, ENOTFOUND, ...), or one with the code `EPROXY`.
 */
export function dial(socketAddress: SocketPlace, options: DialOptions): Promise<Socket> {
  if ("path" in socketAddress) return connect({ path: socketAddress.path.replace(/^@/, "\0") }, options.signal);
  const { proxy } = options;
  if (proxy === undefined) return dialHost(socketAddress, options);
  const direct: Attempt = (signal) => dialHost(socketAddress, { ...options, signal });
  const tunnelled: Attempt = async (signal) => {
    const socket = await dialHost(proxy, { ...options, signal }).catch((error: Error) => {
      throw proxyError(proxy, error.message);
    });
    return openTunnel(socket, { proxy, server: socketAddress }, signal);
  };
  if (options.isDirectFirst !== true) return tunnelled(options.signal);
  return firstConnected([direct, tunnelled], proxyFallbackMs, options.signal);
}

async function dialHost({ host, port }: HostPort, options: DialOptions): Promise<Socket> {
  const { signal, allowHalfOpen = false, lookUp = lookUpAddresses } = options;
  const found = await unlessAborted(lookUp(host), signal);
  // As in Go, "::" also reaches a machine whose IPv6 is off.
  const addresses = found.length === 1 && found[0] === "::" ? ["::", "0.0.0.0"] : alternateFamilies(found);
  const settings = { port, allowHalfOpen, noDelay: true, keepAlive: true, keepAliveInitialDelay: tcpKeepAliveMs };
  const attempts = addresses.map((address): Attempt => {
    return (attemptSignal) => connect({ ...settings, host: address }, attemptSignal);
  });
  return firstConnected(attempts, nextAddressMs, signal);
}

/**
 * Interleaves IPv6 and IPv4, so that an unreachable family delays the other by only one attempt (RFC 8305 section 4).
 */
function alternateFamilies(addresses: readonly string[]): readonly string[] {
  const isPreferred = (address: string): boolean => address.includes(":") === addresses[0]?.includes(":");
  const others = addresses.filter((address) => !isPreferred(address));
  return [...addresses.filter(isPreferred).flatMap((address) => [address, ...others.splice(0, 1)]), ...others];
}

/** Starts each attempt when an earlier one has failed or had its head start. The first connection wins and ends the others. */
export function firstConnected(
  attempts: readonly Attempt[],
  headStartMs: number,
  signal: AbortSignal,
): Promise<Socket> {
  const [only] = attempts;
  if (only !== undefined && attempts.length === 1) return only(signal);
  return new Promise((resolve, reject) => {
    const raceAbort = new AbortController();
    /** The attempts that have not been started yet. */
    const waiting = [...attempts];
    const errors: Error[] = [];
    let timer: NodeJS.Timeout | undefined;
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", aborted);
      raceAbort.abort();
    };
    const aborted = (): void => {
      end();
      reject(timeoutError());
    };
    const connected = (socket: Socket): void => {
      if (raceAbort.signal.aborted) return void socket.destroy();
      end();
      resolve(socket);
    };
    const failed = (error: Error): void => {
      if (raceAbort.signal.aborted) return;
      if (errors.push(error) < attempts.length) return startNext();
      end();
      reject(errors.find((one) => !isAddressFamilyUnavailable(one)) ?? error);
    };
    const startNext = (): void => {
      clearTimeout(timer);
      waiting.shift()?.(raceAbort.signal).then(connected, failed);
      if (waiting.length > 0) timer = setTimeout(startNext, headStartMs);
    };
    if (signal.aborted) return aborted();
    signal.addEventListener("abort", aborted);
    startNext();
  });
}

/** Such an error describes this machine. The error of another address is more useful, as it describes the server. */
function isAddressFamilyUnavailable({ code }: NodeJS.ErrnoException): boolean {
  return code === "EAFNOSUPPORT" || code === "EADDRNOTAVAIL" || code === "ENETUNREACH";
}

async function connect(target: NetConnectOpts, signal: AbortSignal): Promise<Socket> {
  if (signal.aborted) throw timeoutError();
  const socket = nodeNet().connect(target);
  try {
    await unlessAborted(new Promise((resolve, reject) => socket.once("connect", resolve).on("error", reject)), signal);
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const aborted = (): void => reject(timeoutError());
    if (signal.aborted) aborted();
    else signal.addEventListener("abort", aborted);
    work.then(resolve, reject).finally(() => signal.removeEventListener("abort", aborted));
  });
}

function timeoutError(): Error {
  return withCode("net/timeout", new Error("no connection in time"));
}
