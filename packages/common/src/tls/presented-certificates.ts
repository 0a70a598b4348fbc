// Only `getPeerX509Certificate` gives every certificate of a handshake. In older versions of Node, such as 22.15, it removes them from the
// connection and never frees the intermediates. There each distinct chain is read once, and the total is limited.
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";

type Chain = readonly X509Certificate[];

/** Further certificates of a handshake are ignored. */
const chainLengthMax = 100;

/** Reads the certificate chains of connections, and bounds the memory that older Node versions leak in doing so. */
export class ChainReader {
  readonly #limits: Readonly<{ knownChainsMax: number; leakedBytesMax: number }>;
  /** The chains that have been read, by their fingerprints. The least recently used comes first. */
  readonly #known = new Map<string, Chain>();
  /** Unknown until a chain with intermediates has been read. */
  #isLeaking: boolean | undefined;
  #leakedBytes = 0;

  /** @param limits counts the encoded size of certificates. A parsed one takes about ten times as much. */
  constructor(limits = { knownChainsMax: 256, leakedBytesMax: 2 * 1024 * 1024 }) {
    this.#limits = limits;
  }

  read(socket: TLSSocket): Chain {
    if (this.#isLeaking !== true || socket.isSessionReused()) return this.#readFullChain(socket);
    const linked = readLinkedChain(socket);
    const key = [socket.authorizationError, ...linked.map(({ fingerprint256 }) => fingerprint256)].join();
    const known = this.#known.get(key);
    if (known === undefined && this.#leakedBytes >= this.#limits.leakedBytesMax) {
      return linked.map(({ raw }) => new X509Certificate(raw));
    }
    const chain = known ?? this.#readFullChain(socket);
    this.#known.delete(key);
    this.#known.set(key, chain);
    if (this.#known.size > this.#limits.knownChainsMax) this.#known.delete(this.#known.keys().next().value ?? key);
    return chain;
  }

  #readFullChain(socket: TLSSocket): Chain {
    const chain: X509Certificate[] = [];
    for (let one = socket.getPeerX509Certificate(); one !== undefined; one = one.issuerCertificate) {
      if (chain.length > 0) this.#leakedBytes += one.raw.length;
      if (chain.push(one) === chainLengthMax) break;
    }
    if (chain.length > 1) this.#isLeaking ??= socket.getPeerX509Certificate()?.issuerCertificate === undefined;
    return chain;
  }
}

const reader = new ChainReader();
const chainsBySocket = new WeakMap<TLSSocket, Chain>();

/**
 * The certificates that the other end sent, in its order. In a resumed session, a server has only the first of them,
 * and a client has none.
 * @param restored the chain of the session that this connection resumes. Later calls return it too.
 */
export function presentedCertificates(socket: TLSSocket, restored?: Chain): Chain {
  const chain = restored ?? chainsBySocket.get(socket) ?? reader.read(socket);
  chainsBySocket.set(socket, chain);
  socket.getPeerX509Certificate = () => chain[0];
  return chain;
}

/** Early versions of Node 24 crash when they describe a key on a curve such as secp256k1, which anybody can send as an intermediate. */
const canReadLinkedChain = process.versions.node.startsWith("22.");

/** The chain as Node's older interface links it, which is complete for certificates in the usual order, or only the leaf. */
function readLinkedChain(socket: TLSSocket): DetailedPeerCertificate[] {
  const linked: DetailedPeerCertificate[] = [];
  for (
    let one = socket.getPeerCertificate(canReadLinkedChain) as DetailedPeerCertificate;
    one?.raw && !linked.includes(one);
    one = one.issuerCertificate
  ) {
    linked.push(one);
  }
  return linked;
}
