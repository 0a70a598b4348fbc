/** Why there is no connection, or none any more, when neither side has ended it in an orderly way. */
export type LostConnection = Readonly<
  /** If it `hasBegun`, the other side had spoken HTTP/2 before the error. */
  | { kind: "failed"; error: Error; hasBegun?: boolean }
  /** The other side has closed it. Until it `hasBegun` it had not spoken HTTP/2. */
  | { kind: "closed"; hasBegun: boolean }
  /** It took longer than a connection may take. */
  | { kind: "late"; afterMs: number }
  /** It has not answered a ping. */
  | { kind: "silent"; afterMs: number }
>;

/** ENOENT is a Unix socket whose file is gone. */
const refusalCodes: ReadonlySet<string | undefined> = new Set(["ECONNREFUSED", "ECONNRESET", "EPIPE", "ENOENT"]);

/**
 * True when the other end rejected or closed the connection, as opposed to staying silent. A TCP
 * proxy whose server is gone accepts a connection and then closes it.
 */
export function isRejected(lost: LostConnection): boolean {
  if (lost.kind === "failed") return refusalCodes.has((lost.error as NodeJS.ErrnoException).code);
  return lost.kind === "closed";
}

/** Says it in a sentence. */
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
