import type { PeerInfo } from "../http2/engine.js";

/** Lets a host decide which connections and streams it has memory for. */
export interface ConnectionGate {
  /** The reason for a refusal, for the log and the client. */
  readonly refusal: string;
  /**
   * A connection has been accepted. `isLocal`: it comes from this host. The gate may `close` it at any later time.
   * @returns undefined to refuse it.
   */
  admit(connection: Readonly<{ address: string; isLocal: boolean; close(): void }>): ConnectionPermit | undefined;
  /** Whether an HTTP/2 connection that has `own` of its listener's `total` streams may open another. */
  admitsStream(own: number, total: number): boolean;
}

/** Follows one connection. A method that returns false refuses it. */
export interface ConnectionPermit {
  beginHandshake(): boolean;
  /** The client is known, and has been sent nothing but its TLS handshake. */
  establish(peer: PeerInfo, protocol: "http1" | "http2"): boolean;
  /** It has closed. */
  release(): void;
}
