import type { TLSSocket } from "node:tls";

type Handle = { hasPendingRead?(): boolean };

/**
 * Prepares a new TLS connection, made on a connected socket, for Node's HTTP client. That client takes any unread bytes
 * for an unsolicited response, and fails the request with "socket hang up". Here they are the server's handshake
 * messages or session tickets. Node exempts only a socket that is still connecting, and has no option for this.
 * The check applies again once the connection has carried a request.
 */
export function allowUnreadHandshake(socket: TLSSocket): TLSSocket {
  const { _handle: handle } = socket as TLSSocket & { _handle: Handle };
  const { hasPendingRead } = handle;
  handle.hasPendingRead = () => socket.bytesWritten > 0 && hasPendingRead?.call(handle) === true;
  return socket;
}
