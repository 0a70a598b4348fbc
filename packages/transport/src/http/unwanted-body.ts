import type { IncomingMessage } from "node:http";
import { withCode } from "@quorate/common/internal";

/** As much as Go's server reads of a body that its handler has left unread. */
const unwantedBytesMax = 256 * 1024;

/** Discards the rest of an unread body, so that the connection can be reused. A long body closes the connection. */
export function discardBody(request: IncomingMessage): void {
  let left = unwantedBytesMax;
  request.on("data", (chunk: Buffer) => {
    left -= chunk.length;
    if (left < 0) request.socket.destroy();
  });
  request.resume();
}

/** The error that a handler receives for a malformed body, with the message of Go's server where it has one. */
export function bodyError(error: Error & { code?: string }): Error {
  const isChunk = error.code === "HPE_INVALID_CHUNK_SIZE";
  return withCode(
    "transport/bad-body",
    new Error(isChunk ? "invalid byte in chunk length" : error.message, { cause: error }),
  );
}
