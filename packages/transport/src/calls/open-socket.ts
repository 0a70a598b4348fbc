import type { Socket } from "node:net";
import { type ClientTls, connectTls, dial, type SocketPlace } from "@quorate/common";
import type { DialRoute } from "@quorate/common/internal";

export type { ClientTls, SocketPlace };

/**
 * Opens a socket to a server, TLS included.
 * @param signal aborts the connection attempt.
 * @param route by default a direct connection.
 */
export async function openSocket(
  socketAddress: SocketPlace,
  tls: ClientTls | undefined,
  signal: AbortSignal,
  route: DialRoute = {},
): Promise<Socket> {
  const socket = await dial(socketAddress, { ...route, signal });
  if (tls === undefined) return socket;
  try {
    return await connectTls(socket, { place: socketAddress, tls }, signal);
  } catch (error) {
    socket.destroy();
    throw error;
  }
}
