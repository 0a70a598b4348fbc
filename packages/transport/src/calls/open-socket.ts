import type { Socket } from "node:net";
import process from "node:process";
import type { PeerCertificate, SecureContext } from "node:tls";
import { announcedName, checkServerName, dial, type DialRoute, type SocketPlace } from "@quorate/common";

export type { SocketPlace };

/** How a server is spoken to over TLS. */
export type ClientTls = Readonly<{
  context: SecureContext;
  /** False: any certificate will do. */
  verifiesServer: boolean;
  /** What the certificate has to be for. */
  serverName: string;
  /** A last look at a certificate that is fine so far. */
  checkServer?: ((certificate: PeerCertificate) => Error | undefined) | undefined;
  /** What the handshake offers; "h2" by default. */
  protocol?: "h2" | "http/1.1";
}>;

/**
 * Opens a socket to a server, TLS included.
 * @param signal gives up an attempt that has not come to an end.
 * @param route by default a direct connection.
 */
export async function openSocket(
  place: SocketPlace,
  tls: ClientTls | undefined,
  signal: AbortSignal,
  route: DialRoute = {},
): Promise<Socket> {
  const socket = await dial(place, { ...route, signal });
  if (tls === undefined) return socket;
  try {
    signal.throwIfAborted();
    return await handshake(socket, { place, tls }, signal);
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function handshake(
  plain: Socket,
  { place, tls }: { place: SocketPlace; tls: ClientTls },
  signal: AbortSignal,
): Promise<Socket> {
  const { context, verifiesServer, serverName, checkServer, protocol = "h2" } = tls;
  const servername = announcedName(serverName);
  return new Promise((resolve, reject) => {
    // Asked for here, not imported: a command line that never speaks TLS would wait for it at each start.
    const socket = process.getBuiltinModule("node:tls").connect({
      socket: plain,
      host: serverName,
      ...(servername === undefined ? {} : { servername }),
      secureContext: context,
      ALPNProtocols: [protocol],
      rejectUnauthorized: verifiesServer,
      checkServerIdentity: (_, certificate) =>
        checkServerName(place, serverName, certificate) ?? checkServer?.(certificate),
    });
    const giveUp = (): void => void socket.destroy(new Error("given up"));
    signal.addEventListener("abort", giveUp, { once: true });
    socket.once("error", reject);
    socket.once("secureConnect", () => {
      signal.removeEventListener("abort", giveUp);
      resolve(socket);
    });
  });
}
