/** The reason why a connection attempt failed or a connection ended without an orderly shutdown. */
export type LostConnection = Readonly<
  /** A socket or protocol error. `hasBegun` is true if the server's first SETTINGS frame had arrived. */
  | { kind: "failed"; error: Error; hasBegun?: boolean }
  /** The server closed the socket. */
  | { kind: "closed"; hasBegun: boolean }
  /** The connection attempt timed out. */
  | { kind: "late"; afterMs: number }
  /** A keep-alive ping timed out. */
  | { kind: "silent"; afterMs: number }
>;

/** ENOENT is a Unix socket whose file is gone. */
const refusedOrClosedCodes: ReadonlySet<string | undefined> = new Set([
  "ECONNREFUSED",
  "ECONNRESET",
  "EPIPE",
  "ENOENT",
]);

/**
 * True when the other end refused or closed the connection, as opposed to staying silent. A TCP
 * proxy whose server is gone accepts a connection and then closes it.
 */
export function isRefusedOrClosed(lost: LostConnection): boolean {
  if (lost.kind === "failed") return refusedOrClosedCodes.has((lost.error as NodeJS.ErrnoException).code);
  return lost.kind === "closed";
}

/** The default error message for a lost connection. */
export function describeLoss(lost: LostConnection): string {
  switch (lost.kind) {
    case "failed":
      return lost.error.message;
    case "closed":
      return "the connection to the server is lost";
    case "late":
      return `no connection within ${lost.afterMs} ms`;
    case "silent":
      return "the server gives no sign of life";
  }
}
