import { constants, type X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import { createSecureContext, type SecureContext, type SecureContextOptions, TLSSocket } from "node:tls";
import {
  type Authorities,
  authoritiesOf,
  loadPeerVerifier,
  type PeerVerifier,
  presentedCertificates,
  type Timer,
} from "@quorate/common";
import {
  commonNameOf as commonNameIn,
  joinHostPort,
  messageOf,
  unmappedAddress,
  verificationErrorOf,
} from "@quorate/common/internal";

/** TLS of a listener. */
export interface TlsOptions {
  /**
   * Returns the certificate, key and trusted CAs. It is called for each handshake, so that the files can change while
   * the server runs. The TLS context is rebuilt only when it returns a different object. If it throws, the handshake
   * fails.
   */
  readonly context: () => SecureContextOptions;
  /** "none": no client certificate is asked for; "verify": one is needed and must chain to `ca`; "ifGiven": verified when there. */
  readonly clientCertificate?: "none" | "ifGiven" | "verify";
  /**
   * An additional check of a verified client certificate's names. Returning a string rejects the client, and the string
   * is logged. Nothing is read from the client until the check completes.
   * @param isValidOnlyForOpenSsl tells whether the chain passed only because OpenSSL accepts it, and Go would not.
   */
  readonly checkClient?: (
    socket: TLSSocket,
    isValidOnlyForOpenSsl?: () => boolean,
  ) => string | undefined | Promise<string | undefined>;
  /** Whether plaintext connections are served too. Otherwise they are closed without a response. */
  readonly allowsPlain?: boolean;
}

/** How many clients' intermediate certificates are kept for the resumption of their sessions. */
const resumableChainsMax = 256;
/** How many accepted chains are kept in parsed form. */
const knownChainsMax = 64;

type KnownChain = Readonly<{ chain: readonly X509Certificate[]; commonName: string | undefined }>;

const commonNames = new WeakMap<TLSSocket, string | undefined>();

type AcceptorSettings = Readonly<{
  prefersHttp1: boolean;
  /** Starts the time limit of a handshake. */
  deadline: (socket: Socket, expired: () => void) => Timer;
  /** Runs the verification of a client, now or later. */
  schedule: (socket: TLSSocket, work: () => void) => void;
  /** Called for each connection whose handshake and verification succeeded. */
  secured: (socket: TLSSocket, plain: Socket) => void;
  /** Called for each connection whose handshake or verification failed. */
  failed: (socket: Socket, failure: { readonly address: string; readonly reason: string }) => void;
}>;

/**
 * The TLS contexts for `options`. A connection starts with `initial`, and then switches to `verifying`, if there is
 * one, which has the trusted certificates (see `contextsOf`).
 */
type Contexts = Readonly<{ options: SecureContextOptions; initial: SecureContext; verifying?: SecureContext }>;

/** Performs the server side of TLS handshakes on sockets that the listener has accepted. */
export class TlsAcceptor {
  readonly options: TlsOptions;
  private readonly settings: AcceptorSettings;
  private contexts: Contexts | undefined;
  /** The trusted CAs for verifying a client by Go's rules. If undefined, OpenSSL's own verification decides. */
  private authorities: Authorities | undefined;
  private verifier: PeerVerifier | undefined;
  /** The full chains by leaf fingerprint, for resumed sessions. A TLS session stores only the leaf certificate. */
  private readonly resumableChains = new Map<string, readonly X509Certificate[]>();
  /** Connections with the same chain share its objects, and what has been computed from them. Each is still verified. */
  private readonly knownChains = new Map<string, KnownChain>();

  constructor(options: TlsOptions, settings: AcceptorSettings) {
    this.options = options;
    this.settings = settings;
  }

  /** Begins the handshake on a socket whose first bytes are still to be read. @throws what `context` throws, or OpenSSL's error for bad certificates. */
  accept(plain: Socket): void {
    const { settings } = this;
    const address = addressOf(plain); // Read now, because a closed socket no longer reports it.
    const socket = this.wrap(plain);
    const fail = (reason: string): void => settings.failed(socket, { address, reason });
    let isHandshaking = true;
    const endHandshake = (failure?: string): void => {
      if (!isHandshaking) return;
      isHandshaking = false;
      deadline?.cancel();
      deadline = undefined;
      if (failure !== undefined) return fail(failure);
      if (this.asksForCertificate) {
        const code = verificationErrorOf(socket);
        Object.assign(socket, { authorized: code === undefined, authorizationError: code ?? null });
      }
      settings.schedule(socket, () => socket.destroyed || this.admit(socket, plain, fail));
    };
    let deadline: Timer | undefined = settings.deadline(plain, () => endHandshake("TLS handshake timeout"));
    socket.on("secure", () => endHandshake());
    // After a corrupt record, Node keeps the socket open and buffers all further input. For a socket that its own server
    // has not made, it reports that only as `_tlsError`.
    for (const event of ["error", "_tlsError"]) {
      socket.on(event, (error: Error) => {
        endHandshake(reasonOf(error));
        socket.destroy();
      });
    }
    socket.on("close", () => endHandshake("socket hang up"));
    if (this.asksForCertificate) ignoreLeftoverErrors(socket, () => isHandshaking);
    feedClientHello(plain, socket);
  }

  private get asksForCertificate(): boolean {
    return (this.options.clientCertificate ?? "none") !== "none";
  }

  private wrap(plain: Socket): TLSSocket {
    const options = this.options.context();
    if (options !== this.contexts?.options) {
      this.contexts = contextsOf(options);
      this.authorities = authoritiesOf(options);
    }
    const { initial, verifying } = this.contexts;
    const socket = new TLSSocket(plain, {
      isServer: true,
      secureContext: initial,
      requestCert: this.asksForCertificate,
      rejectUnauthorized: false, // Checked in `rejectionReason`, which can report the reason.
      ALPNProtocols: this.settings.prefersHttp1 ? ["http/1.1", "h2"] : ["h2", "http/1.1"],
    });
    // Node has passed the list to OpenSSL. Its own copy would keep a whole slab of the buffer pool alive.
    const { _tlsOptions: copied } = socket as { _tlsOptions?: { ALPNProtocols?: unknown } };
    if (copied !== undefined) copied.ALPNProtocols = undefined;
    if (verifying !== undefined) socket.setKeyCert(verifying);
    return socket;
  }

  /** Verifies the client of a completed handshake, and then passes the connection to `secured` or `fail`. */
  private admit(socket: TLSSocket, plain: Socket, fail: (reason: string) => void): void {
    const decide = (rejection: string | undefined): void =>
      rejection === undefined ? this.settings.secured(socket, plain) : fail(rejection);
    const rejection = this.checkClientOrError(socket);
    if (!(rejection instanceof Promise)) return decide(rejection);
    rejection.then(
      (text) => socket.destroyed || decide(text),
      (error: Error) => decide(error.message),
    );
  }

  /** Calls `rejectionReason`, and treats an exception as a rejection. */
  private checkClientOrError(socket: TLSSocket): string | undefined | Promise<string | undefined> {
    try {
      return this.rejectionReason(socket);
    } catch (error) {
      return messageOf(error);
    }
  }

  /** Why the client of a finished handshake is refused, or undefined. */
  private rejectionReason(socket: TLSSocket): string | undefined | Promise<string | undefined> {
    const mode = this.options.clientCertificate ?? "none";
    if (mode === "none") return undefined;
    if (this.authorities !== undefined && this.verifier === undefined) {
      return loadPeerVerifier().then((verifier) => {
        this.verifier = verifier;
        return socket.destroyed ? undefined : this.rejectionReason(socket);
      });
    }
    const leaf = this.authorities === undefined ? socket.getPeerCertificate() : presentedCertificates(socket)[0];
    const fingerprint256 = leaf?.fingerprint256;
    if (fingerprint256 === undefined) return mode === "verify" ? "tls: client didn't provide a certificate" : undefined;
    const reason = this.verifyChain(socket, fingerprint256);
    if (reason !== undefined) return `tls: failed to verify certificate: ${reason}`;
    return this.options.checkClient?.(socket, () => this.isValidOnlyForOpenSsl(socket));
  }

  private isValidOnlyForOpenSsl(socket: TLSSocket): boolean {
    const { authorities, verifier } = this;
    if (authorities === undefined || verifier === undefined) return false;
    const presented = presentedCertificates(socket);
    return verifier({ role: "client", presented, isAuthorized: false, authorities }) !== undefined;
  }

  /** A resumed session is verified like a new one, since its certificates may have expired or been revoked meanwhile. */
  private verifyChain(socket: TLSSocket, fingerprint256: string): string | undefined {
    const { authorities, verifier } = this;
    if (authorities === undefined || verifier === undefined)
      return socket.authorized ? undefined : verificationErrorMessage(socket);
    const isResumed = socket.isSessionReused();
    // `sent` is the client's chain. `presented` is the same chain, with the cached objects if it is known.
    const sent = presentedCertificates(socket, isResumed ? this.resumableChains.get(fingerprint256) : undefined);
    const key = sent.map((one) => one.fingerprint256).join();
    const known = this.knownChains.get(key);
    const presented = presentedCertificates(socket, known?.chain);
    const reason = verifier({ role: "client", presented, isAuthorized: socket.authorized, authorities });
    if (reason !== undefined) return reason;
    if (!isResumed && presented.length > 1) this.storeResumableChain(fingerprint256, presented);
    const accepted = known ?? { chain: presented, commonName: commonNameOf(socket) };
    if (known === undefined && this.knownChains.size === knownChainsMax) this.knownChains.clear();
    this.knownChains.set(key, accepted);
    commonNames.set(socket, accepted.commonName);
    return undefined;
  }

  private storeResumableChain(fingerprint: string, chain: readonly X509Certificate[]): void {
    if (this.resumableChains.size >= resumableChainsMax && !this.resumableChains.has(fingerprint)) {
      // A new context has new ticket keys. That ends all sessions, so the clients whose chains are dropped send them again.
      this.contexts = undefined;
      this.resumableChains.clear();
    }
    this.resumableChains.set(fingerprint, chain);
  }
}

/**
 * OpenSSL's own attempt to verify a chain can leave errors in its queue, as when it tries the wrong one of two authorities
 * with the same name. If the rest of the client's handshake has not been read yet, Node takes them for a failure.
 * A real failure also has an error of the SSL library itself, and OpenSSL never continues after one.
 */
function ignoreLeftoverErrors(socket: TLSSocket, isHandshaking: () => boolean): void {
  const { ssl } = socket as { ssl?: { onerror?(error: Error): void } | null };
  if (ssl?.onerror === undefined) return;
  const { onerror } = ssl;
  ssl.onerror = (error) => {
    const isLeftover = error.message.includes(":error:") && !error.message.includes(":SSL routines:");
    if (!(isLeftover && isHandshaking())) onerror.call(ssl, error);
  };
}

/** Node starts with an input buffer of 1 KiB, and permanently adds 16 KiB if a single chunk fills it. */
const helloChunkBytes = 1000;

/**
 * Feeds the already buffered ClientHello to TLS in small chunks, through an undocumented method. Otherwise Node would
 * feed it in one chunk.
 */
function feedClientHello(plain: Socket, socket: TLSSocket): void {
  const { ssl } = socket as { ssl?: { receive?(bytes: Buffer): void } | null };
  while (ssl?.receive !== undefined && plain.readableLength > 0 && !socket.destroyed) {
    const chunk = plain.read(Math.min(plain.readableLength, helloChunkBytes)) as Buffer | null;
    if (chunk === null) return;
    ssl.receive(chunk);
  }
}

export function addressOf(socket: Socket): string {
  return joinHostPort(unmappedAddress(socket.remoteAddress ?? ""), socket.remotePort ?? 0);
}

/** The verification error with Go's message, which operators search for. Rare errors keep OpenSSL's code. */
function verificationErrorMessage(socket: TLSSocket): string {
  const code = String(socket.authorizationError);
  return goMessagesByCode.find(([codes]) => codes.test(code))?.[1] ?? code;
}

const goMessagesByCode: readonly (readonly [RegExp, string])[] = [
  [/^UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)|SELF_SIGNED/, "x509: certificate signed by unknown authority"],
  [/^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/, "x509: certificate has expired or is not yet valid"],
  [/^INVALID_PURPOSE$/, "x509: certificate specifies an incompatible key usage"],
];

/** OpenSSL's error reason without source locations. An alert from the client is formatted as Go does. */
function reasonOf(error: Error): string {
  const { reason } = error as Error & { reason?: string };
  if (reason === undefined) return error.message;
  const alert = /^(?:ssl\/tls|tlsv1|sslv3) alert (.*)$/.exec(reason)?.[1];
  return alert === undefined ? `tls: ${reason}` : `remote error: tls: ${alert}`;
}

/**
 * OpenSSL appends issuers from the initial context's trusted certificates to the chain that it presents, and Go does not.
 * So where the options ask for Go's rules, that context trusts nothing.
 */
function contextsOf(options: SecureContextOptions): Contexts {
  const all = {
    sessionIdContext: "quorate", // Sessions are resumed only under the name of the server that began them.
    honorCipherOrder: true,
    ...options,
    // A second handshake could bring a certificate that nobody verifies. Go refuses it too.
    secureOptions: (options.secureOptions ?? 0) | constants.SSL_OP_NO_RENEGOTIATION,
  };
  const fullContext = createSecureContext(all);
  if (options.allowPartialTrustChain !== true || options.cert === undefined) return { options, initial: fullContext };
  return { options, initial: createSecureContext({ ...all, ca: [] }), verifying: fullContext };
}

/** Common name of the client's certificate. Only trustworthy when it was verified. */
export function commonNameOf(socket: TLSSocket): string | undefined {
  return commonNames.get(socket) ?? commonNameIn(socket.getPeerCertificate());
}
