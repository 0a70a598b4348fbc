import { constants, randomBytes, type X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { createSecureContext, createServer, type SecureContextOptions, type Server, type TLSSocket } from "node:tls";
import {
  type Authorities,
  authoritiesOf,
  commonNameOf as commonNameIn,
  joinHostPort,
  loadPeerVerifier,
  type PeerVerifier,
  presentedCertificates,
  unmappedAddress,
} from "@quorate/common";

/** TLS of a listener. */
export interface TlsOptions {
  /**
   * Certificate, key and trusted authorities, asked for at each handshake, so that files may change under a running server. Equal answers
   * (the same object) are turned into a context once. May throw: that handshake then fails.
   */
  readonly context: () => SecureContextOptions;
  /** "none": no client certificate is asked for; "verify": one is needed and must chain to `ca`; "ifGiven": verified when there. */
  readonly clientCertificate?: "none" | "ifGiven" | "verify";
  /**
   * A last look at a verified client certificate's names. A text refuses it, for the log. Nothing is read from the client before the answer.
   * @param deviates tells whether the chain passed only because OpenSSL accepts it, and Go would not.
   */
  readonly checkClient?: (
    socket: TLSSocket,
    deviates?: () => boolean,
  ) => string | undefined | Promise<string | undefined>;
  /** Plain connections are served too. False: they are closed without an answer. */
  readonly allowsPlain?: boolean;
}

/** How many clients' intermediate certificates are kept for the resumption of their sessions. */
const resumableChainsMax = 256;

/** Does the server side of TLS handshakes, on sockets that somebody else has accepted. */
export class TlsAcceptor {
  readonly options: TlsOptions;
  private readonly server: Server;
  private lastOptions: SecureContextOptions | undefined;
  private authorities: Authorities | undefined;
  private verifier: PeerVerifier | undefined;
  /** A session holds only the client's own certificate. These are the whole chains, by its fingerprint. */
  private readonly resumableChains = new Map<string, readonly X509Certificate[]>();
  /** Where clients connect from. A socket that has been closed no longer tells. */
  private readonly addresses = new WeakMap<Socket, string>();

  /** `secured` gets each connection whose handshake is done, `failed` those whose handshake is not, with the client's address. */
  constructor(
    options: TlsOptions,
    settings: {
      handshakeMs: number;
      prefersHttp1: boolean;
      /** Runs the verification of a client, now or later. */
      schedule: (socket: TLSSocket, work: () => void) => void;
      secured: (socket: TLSSocket) => void;
      failed: (socket: Socket, failure: { readonly address: string; readonly reason: string }) => void;
      /** Runs before `failed` when the handshake has taken too long. */
      timedOut: (socket: Socket) => void;
    },
  ) {
    this.options = options;
    this.server = createServer({
      requestCert: (options.clientCertificate ?? "none") !== "none",
      rejectUnauthorized: false, // looked at in `refusalOf`, which can say why
      ALPNProtocols: settings.prefersHttp1 ? ["http/1.1", "h2"] : ["h2", "http/1.1"],
      handshakeTimeout: settings.handshakeMs,
    });
    const fail = (socket: TLSSocket, reason: string): void =>
      settings.failed(socket, { address: this.addresses.get(plainSocketOf(socket)) ?? addressOf(socket), reason });
    const decide = (socket: TLSSocket, refusal: string | undefined): void => {
      if (refusal === undefined) settings.secured(socket);
      else fail(socket, refusal);
    };
    const verify = (socket: TLSSocket): void => {
      const refusal = this.judge(socket);
      if (!(refusal instanceof Promise)) return decide(socket, refusal);
      refusal.then(
        (text) => socket.destroyed || decide(socket, text),
        (error: Error) => decide(socket, error.message),
      );
    };
    this.server.on("secureConnection", (socket) => {
      socket.on("error", () => {}); // it may go away meanwhile
      settings.schedule(socket, () => socket.destroyed || verify(socket));
    });
    this.server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
      if (error.code === "ERR_TLS_HANDSHAKE_TIMEOUT") settings.timedOut(socket);
      fail(socket, reasonOf(error));
    });
  }

  /** Begins the handshake on a socket whose first bytes are still to be read. @throws what `context` throws, or OpenSSL's error for bad certificates. */
  accept(socket: Socket): void {
    const options = this.options.context();
    if (options !== this.lastOptions) {
      // A second handshake could bring a certificate that nobody verifies. Go refuses it too.
      const once = { ...options, secureOptions: (options.secureOptions ?? 0) | constants.SSL_OP_NO_RENEGOTIATION };
      this.server.setSecureContext(once);
      if (options.allowPartialTrustChain === true) trustPartialChains(this.server, once);
      this.authorities = authoritiesOf(options);
      this.lastOptions = options;
    }
    this.addresses.set(socket, addressOf(socket));
    this.server.emit("connection", socket);
  }

  /** A check that fails lets nobody in. */
  private judge(socket: TLSSocket): string | undefined | Promise<string | undefined> {
    try {
      return this.refusalOf(socket);
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  }

  /** Why the client of a finished handshake is refused, or undefined. */
  private refusalOf(socket: TLSSocket): string | undefined | Promise<string | undefined> {
    const mode = this.options.clientCertificate ?? "none";
    if (mode === "none") return undefined;
    if (this.authorities !== undefined && this.verifier === undefined) {
      return loadPeerVerifier().then((verifier) => {
        this.verifier = verifier;
        return socket.destroyed ? undefined : this.refusalOf(socket);
      });
    }
    const isGiven = Object.keys(socket.getPeerCertificate()).length > 0;
    if (!isGiven) return mode === "verify" ? "tls: client didn't provide a certificate" : undefined;
    const reason = this.whyUnverified(socket);
    if (reason !== undefined) return `tls: failed to verify certificate: ${reason}`;
    return this.options.checkClient?.(socket, () => this.deviates(socket));
  }

  private deviates(socket: TLSSocket): boolean {
    const { authorities, verifier } = this;
    if (authorities === undefined || verifier === undefined) return false;
    const presented = presentedCertificates(socket);
    return verifier({ role: "client", presented, isAuthorized: false, authorities }) !== undefined;
  }

  /** A resumed session is verified like a new one, since its certificates may have expired or been revoked meanwhile. */
  private whyUnverified(socket: TLSSocket): string | undefined {
    const { authorities, verifier } = this;
    if (authorities === undefined || verifier === undefined)
      return socket.authorized ? undefined : reasonOfRefusal(socket);
    const { fingerprint256 } = socket.getPeerCertificate();
    const isResumed = socket.isSessionReused();
    const presented = presentedCertificates(socket, isResumed ? this.resumableChains.get(fingerprint256) : undefined);
    const reason = verifier({ role: "client", presented, isAuthorized: socket.authorized, authorities });
    if (reason === undefined && !isResumed && presented.length > 1) this.remember(fingerprint256, presented);
    return reason;
  }

  private remember(fingerprint: string, chain: readonly X509Certificate[]): void {
    if (this.resumableChains.size >= resumableChainsMax && !this.resumableChains.has(fingerprint)) {
      // New ticket keys end all sessions, so the clients whose chains are dropped send them again.
      this.server.setTicketKeys(randomBytes(48));
      this.resumableChains.clear();
    }
    this.resumableChains.set(fingerprint, chain);
  }
}

export function addressOf(socket: Socket): string {
  return joinHostPort(unmappedAddress(socket.remoteAddress ?? ""), socket.remotePort ?? 0);
}

/** The connection below TLS. Node has no documented name for it; a test of a handshake that is given up notices if it ever gets another. */
function plainSocketOf(socket: TLSSocket): Socket {
  return (socket as TLSSocket & { readonly _parent?: Socket })._parent ?? socket;
}

/** Why a certificate was not accepted, in Go's words, which operators look for. Rare reasons keep OpenSSL's name. */
function reasonOfRefusal(socket: TLSSocket): string {
  const code = String(socket.authorizationError);
  return refusals.find(([codes]) => codes.test(code))?.[1] ?? code;
}

const refusals: readonly (readonly [RegExp, string])[] = [
  [/^UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)|SELF_SIGNED/, "x509: certificate signed by unknown authority"],
  [/^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/, "x509: certificate has expired or is not yet valid"],
  [/^INVALID_PURPOSE$/, "x509: certificate specifies an incompatible key usage"],
];

/** OpenSSL's reason without its places in the source; the client's own alert as Go tells it. */
function reasonOf(error: Error): string {
  const { reason } = error as Error & { reason?: string };
  if (reason === undefined) return error.message;
  const alert = /^(?:ssl\/tls|tlsv1|sslv3) alert (.*)$/.exec(reason)?.[1];
  return alert === undefined ? `tls: ${reason}` : `remote error: tls: ${alert}`;
}

/**
 * Node's server drops `allowPartialTrustChain` from the options it is given, so it gets a whole context made of them. The field has no
 * documented name; a test with an intermediate authority notices if it ever gets another.
 */
function trustPartialChains(server: Server, options: SecureContextOptions): void {
  // Sessions are resumed only under the name of the server that began them.
  const context = createSecureContext({ sessionIdContext: "quorate", honorCipherOrder: true, ...options });
  Object.assign(server, { _sharedCreds: context });
}

/** Common name of the client's certificate. Only trustworthy when it was verified. */
export function commonNameOf(socket: TLSSocket): string | undefined {
  return commonNameIn(socket.getPeerCertificate());
}
