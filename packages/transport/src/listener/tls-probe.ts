/**
 * An empty ClientHello, and the alert `decode_error` with which any TLS server responds. Peers test a faulty link with it,
 * so a listener does not log it as a failed handshake.
 */
export const tlsProbe = {
  request: Uint8Array.of(22, 3, 1, 0, 4, 1, 0, 0, 0),
  response: Uint8Array.of(21, 3, 3, 0, 2, 2, 50),
};
