/** One connection of a client, as the API layer (the part that serves client sockets) sees it. */
export type ClientConnection = Readonly<{
  /** Distinguishes connections from the same address. */
  id: number;
  /** Without the port; empty for a Unix socket. */
  address: string;
  /** The common name of the verified client certificate, or empty. */
  certificateName: string;
  userAgent: string;
}>;

const textLengthMax = 100;

/** A connection travels with each request as one string, which is cheap to look up and to pass between threads. */
export function encodeConnection({ id, address, certificateName, userAgent }: ClientConnection): string {
  return JSON.stringify([id, address, certificateName.slice(0, textLengthMax), userAgent.slice(0, textLengthMax)]);
}

export function decodeConnection(encoded: string): ClientConnection {
  const [id, address, certificateName, userAgent] = JSON.parse(encoded) as [number, string, string, string];
  return { id, address, certificateName, userAgent };
}
