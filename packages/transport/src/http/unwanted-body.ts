import type { IncomingMessage } from "node:http";
import { withCode } from "@quorate/common";

/** As much as Go's server reads of a body that its handler has left unread. */
const unwantedBytesMax = 256 * 1024;

/**
 * Reads what is left of a body that nobody wants, so that the connection can be used again; not of
 * a long one.
 */
export function throwAwayBody(request: IncomingMessage): void {
  let left = unwantedBytesMax;
  request.on("data", (chunk: Buffer) => {
    left -= chunk.length;
    if (left < 0) request.socket.destroy();
  });
  request.resume();
}

/**
 * What a handler hears of a body that is not what its headers promise, in the words of Go's server
 * where it has some.
 */
export function bodyError(error: Error & { code?: string }): Error {
  const isChunk = error.code === "HPE_INVALID_CHUNK_SIZE";
  return withCode(
    "transport/bad-body",
    new Error(isChunk ? "invalid byte in chunk length" : error.message, { cause: error }),
  );
}
