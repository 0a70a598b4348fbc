import type { PeerInfo } from "../http2/engine.js";

/** Lets the embedding program refuse connections and streams for which it has no memory. */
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

/** Tracks the stages of one admitted connection. Returning false from a method refuses the connection. */
export interface ConnectionPermit {
  beginHandshake(): boolean;
  /** Called once the client and its protocol are known, before anything but the TLS handshake has been sent to it. */
  establish(peer: PeerInfo, protocol: "http1" | "http2"): boolean;
  /** Called when the connection has closed. */
  release(): void;
}
