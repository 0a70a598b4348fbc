import type { Socket } from "node:net";
import process from "node:process";
import type { PeerCertificate, SecureContext, SecureContextOptions, TLSSocket } from "node:tls";
import { withCode } from "../coded-error.js";
import { acceptedNames, announcedName, checkServerName, type SocketPlace } from "../net/server-address.js";
import { type Authorities, authoritiesOf, loadPeerVerifier } from "./verify-peer.js";
import { verificationErrorOf, verifyServerChain } from "./openssl-verdict.js";
import { presentedCertificates } from "./presented-certificates.js";

/** How a server is spoken to over TLS. */
export type ClientTls = Readonly<{
  context: SecureContext;
  /** The trusted certificates of `context`; `clientContext` makes both. With them Go's rules apply, otherwise OpenSSL's. */
  authorities?: Authorities | undefined;
  /**
   * `context` in two parts, which `clientContext` makes for a client with a certificate. OpenSSL would otherwise append
   * trusted certificates to the chain that the client presents.
   */
  separated?: Readonly<{ identity: SecureContext; trustStore(): SecureContext }> | undefined;
  /** False: any certificate will do. */
  verifiesServer: boolean;
  /** What the certificate has to be for. */
  serverName: string;
  /** A last look at a certificate that is fine so far. */
  checkServer?: ((certificate: PeerCertificate) => Error | undefined) | undefined;
  /** What the handshake offers; "h2" by default. */
  protocol?: "h2" | "http/1.1";
}>;

/** Prepares TLS options for connections to servers. @throws OpenSSL's error for certificates that it cannot use. */
export function clientContext(options: SecureContextOptions): Pick<ClientTls, "context" | "authorities" | "separated"> {
  // Asked for here, not imported: a command line that never speaks TLS would wait for it at each start.
  const { createSecureContext } = process.getBuiltinModule("node:tls");
  const whole = { context: createSecureContext(options), authorities: authoritiesOf(options) };
  if (whole.authorities === undefined || options.cert === undefined) return whole;
  const trustStore = (): SecureContext =>
    createSecureContext({ ca: options.ca, allowPartialTrustChain: true, minVersion: "TLSv1.2" });
  return { ...whole, separated: { identity: createSecureContext({ ...options, ca: [] }), trustStore } };
}

/**
 * Makes the client's handshake on a connected socket. Nobody gets the TLS socket before the server is verified.
 * @param signal gives up an attempt that has not come to an end.
 */
export async function connectTls(
  plain: Socket,
  { place, tls }: { place: SocketPlace; tls: ClientTls },
  signal: AbortSignal,
): Promise<TLSSocket> {
  const { context, authorities, separated, verifiesServer, serverName, checkServer, protocol = "h2" } = tls;
  plain.on("error", () => {}); // It is reported below.
  const verify = verifiesServer && authorities !== undefined ? await loadPeerVerifier() : undefined;
  signal.throwIfAborted();
  if (plain.destroyed) throw plain.errored ?? closedEarly("before");
  const servername = announcedName(serverName);
  const socket = process.getBuiltinModule("node:tls").connect({
    socket: plain,
    host: serverName,
    ...(servername === undefined ? {} : { servername }),
    secureContext: separated?.identity ?? context,
    ALPNProtocols: [protocol],
    rejectUnauthorized: verifiesServer && verify === undefined,
    checkServerIdentity: (_, certificate) => checkServerName(place, serverName, certificate),
  });

  async function refusal(): Promise<Error | undefined> {
    if (!verifiesServer) return undefined;
    // It comes first because Node 22 forgets it when the chain is read.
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
    const giveUp = (): void => void socket.destroy(withCode("net/aborted", new Error("given up")));
    signal.addEventListener("abort", giveUp, { once: true });
    socket.on("error", (error) => {
      reject(error);
      socket.destroy(); // After a corrupt record, Node would keep it open and buffer all further input.
    });
    socket.once("close", () => signal.removeEventListener("abort", giveUp));
    socket.once("secureConnect", async () => {
      // A second handshake could bring another certificate. Go refuses it too.
      socket.on("secureConnect", () =>
        socket.destroy(withCode("net/tls-renegotiated", new Error("tls: the server renegotiated the connection"))),
      );
      const error = await refusal().catch((cause: Error) => cause);
      signal.removeEventListener("abort", giveUp);
      if (error === undefined && !socket.destroyed) return resolve(socket);
      socket.destroy();
      reject(error ?? socket.errored ?? closedEarly("during"));
    });
  });
}

function closedEarly(when: "before" | "during"): Error {
  return Object.assign(new Error(`the connection closed ${when} the TLS handshake`), { code: "ECONNRESET" });
}
