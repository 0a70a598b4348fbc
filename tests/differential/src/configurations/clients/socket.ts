import type { X509Certificate } from "node:crypto";
import { connect, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from "node:tls";

/** A port on loopback, and the client's TLS options if it uses TLS. */
export type Target = Readonly<{ port: number; tls: ConnectionOptions | undefined }>;

export const urlOf = ({ port, tls }: Target): string => `${tls ? "https" : "http"}://127.0.0.1:${port}`;

/** A failure shows as the socket's `close`. */
export function dial({ port, tls }: Target, ...ALPNProtocols: string[]): Socket {
  const address = { host: "127.0.0.1", port };
  const socket = tls === undefined ? connect(address) : connectTls({ ...address, ...tls, ALPNProtocols });
  return socket.setNoDelay().on("error", () => {});
}

/** The subjects of the certificates that the other end sent. */
export function chainOf(socket: TLSSocket): string {
  const subjects = (one?: X509Certificate): string[] => (one ? [one.subject, ...subjects(one.issuerCertificate)] : []);
  return subjects(socket.getPeerX509Certificate()).join(", ");
}
