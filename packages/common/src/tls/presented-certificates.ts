import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";

type Chain = readonly X509Certificate[];

/** Further certificates of a handshake are ignored. */
const chainLengthMax = 100;

const chainsBySocket = new WeakMap<TLSSocket, Chain>();

/**
 * The certificates that the other end sent, in its order. In a resumed session, a server has only the first of them,
 * and a client has none.
 * @param restored the chain of the session that this connection resumes. Later calls return it too.
 */
export function presentedCertificates(socket: TLSSocket, restored?: Chain): Chain {
  const chain = restored ?? chainsBySocket.get(socket) ?? readChain(socket);
  chainsBySocket.set(socket, chain);
  socket.getPeerX509Certificate = () => chain[0];
  return chain;
}

/** Unlike `getPeerCertificate`, this interface gives every certificate of a handshake. */
function readChain(socket: TLSSocket): Chain {
  const chain: X509Certificate[] = [];
  for (let one = socket.getPeerX509Certificate(); one !== undefined; one = one.issuerCertificate) {
    if (chain.push(one) === chainLengthMax) break;
  }
  return chain;
}
