import type { Socket } from "node:net";
import process from "node:process";
import type { PeerCertificate, SecureContext, SecureContextOptions, TLSSocket } from "node:tls";
import { withCode } from "../coded-error.js";
import { acceptedNames, sniNameOf, checkServerName, type SocketPlace } from "../net/server-address.js";
import { type Authorities, authoritiesOf, loadPeerVerifier } from "./verify-peer.js";
import { verificationErrorOf, verifyServerChain } from "./openssl-verdict.js";
import { presentedCertificates } from "./presented-certificates.js";
import { allowUnreadHandshake } from "./unread-handshake.js";

/** The TLS settings of a client. */
export type ClientTls = Readonly<{
  context: SecureContext;
  /** The trusted certificates of `context`; `clientContext` makes both. With them Go's rules apply, otherwise OpenSSL's. */
  authorities?: Authorities | undefined;
  /**
   * `context` in two parts, which `clientContext` makes for a client with a certificate. OpenSSL would otherwise append
   * trusted certificates to the chain that the client presents.
   */
  separated?: Readonly<{ identity: SecureContext; trustStore(): SecureContext }> | undefined;
  /** If false, any server certificate is accepted. */
  verifiesServer: boolean;
  /** The name that the server's certificate must be valid for. */
  serverName: string;
  /** An additional check of a certificate that has passed verification. */
  checkServer?: ((certificate: PeerCertificate) => Error | undefined) | undefined;
  /** The ALPN protocol, "h2" by default. */
  protocol?: "h2" | "http/1.1";
}>;

/** Prepares TLS options for connections to servers. @throws OpenSSL's error for certificates that it cannot use. */
export function clientContext(options: SecureContextOptions): Pick<ClientTls, "context" | "authorities" | "separated"> {
  // Loaded lazily, so that a command that uses no TLS starts faster.
  const { createSecureContext } = process.getBuiltinModule("node:tls");
  const combined = { context: createSecureContext(options), authorities: authoritiesOf(options) };
  if (combined.authorities === undefined || options.cert === undefined) return combined;
  const trustStore = (): SecureContext =>
    createSecureContext({ ca: options.ca, allowPartialTrustChain: true, minVersion: "TLSv1.2" });
  return { ...combined, separated: { identity: createSecureContext({ ...options, ca: [] }), trustStore } };
}

/**
 * Performs the client's handshake on a connected socket. Resolves only after the server has been verified.
 * @param signal aborts a handshake that is still in progress.
 */
export async function connectTls(
  plainSocket: Socket,
  { place, tls }: { place: SocketPlace; tls: ClientTls },
  signal: AbortSignal,
): Promise<TLSSocket> {
  // `place` is the server's address: a host and port, or the path of a Unix socket.
  const { context, authorities, separated, verifiesServer, serverName, checkServer, protocol = "h2" } = tls;
  plainSocket.on("error", () => {}); // It is reported below.
  const verify = verifiesServer && authorities !== undefined ? await loadPeerVerifier() : undefined;
  signal.throwIfAborted();
  if (plainSocket.destroyed) throw plainSocket.errored ?? closedEarly("before");
  const servername = sniNameOf(serverName);
  const socket = process.getBuiltinModule("node:tls").connect({
    socket: plainSocket,
    host: serverName,
    ...(servername === undefined ? {} : { servername }),
    secureContext: separated?.identity ?? context,
    ALPNProtocols: [protocol],
    rejectUnauthorized: verifiesServer && verify === undefined,
    checkServerIdentity: (_, certificate) => checkServerName(place, serverName, certificate),
  });
  if (protocol === "http/1.1") allowUnreadHandshake(socket);

  async function findVerificationError(): Promise<Error | undefined> {
    if (!verifiesServer) return undefined;
    const certificate = socket.getPeerCertificate();
    if (verify === undefined || authorities === undefined) return checkServer?.(certificate);
    const presented = presentedCertificates(socket);
    const server = { role: "server", hostnames: acceptedNames(place, serverName), presented, authorities } as const;
    if (verify({ ...server, isAuthorized: false }) === undefined) return checkServer?.(certificate);
    // Go would refuse the chain. It may still pass if OpenSSL accepts it.
    const code =
      separated === undefined
        ? verificationErrorOf(socket)
        : await verifyServerChain(presented, separated.trustStore());
    const mismatch = code === undefined ? checkServerName(place, serverName, certificate) : undefined;
    const reason = verify({ ...server, isAuthorized: code === undefined && mismatch === undefined });
    if (reason === undefined) return checkServer?.(certificate);
    const message = `tls: failed to verify certificate: ${reason}`;
    return mismatch ?? Object.assign(new Error(message), { code: code ?? "CERT_REJECTED" });
  }

  return new Promise((resolve, reject) => {
    const onAbort = (): void => void socket.destroy(withCode("net/aborted", new Error("given up")));
    signal.addEventListener("abort", onAbort, { once: true });
    socket.on("error", (error) => {
      reject(error);
      socket.destroy(); // After a corrupt record, Node would keep it open and buffer all further input.
    });
    socket.once("close", () => signal.removeEventListener("abort", onAbort));
    socket.once("secureConnect", async () => {
      // A second handshake could bring another certificate. Go refuses it too.
      socket.on("secureConnect", () =>
        socket.destroy(withCode("net/tls-renegotiated", new Error("tls: the server renegotiated the connection"))),
      );
      const error = await findVerificationError().catch((cause: Error) => cause);
      signal.removeEventListener("abort", onAbort);
      if (error === undefined && !socket.destroyed) return resolve(socket);
      socket.destroy();
      reject(error ?? socket.errored ?? closedEarly("during"));
    });
  });
}

function closedEarly(when: "before" | "during"): Error {
  return Object.assign(new Error(`the connection closed ${when} the TLS handshake`), { code: "ECONNRESET" });
}
