import type { PeerInfo } from "@quorate/transport";
import type { HttpCall } from "@quorate/transport/internal";
import { JsonStream } from "./json-stream.js";
import type { Route } from "./routes.js";
import type { WholeChunks } from "./whole-chunks.js";

/** Schedules work to run later, charged to a client's fair share of the thread. */
export type ClientTurn = (run: () => void, client: PeerInfo) => void;

/**
 * Bytes of a message that are converted to JSON in one step of a few milliseconds. Heartbeats and other work run in
 * between.
 */
export const sliceBytes = 262_144;

/** Yields the JSON of a message in consecutive slices. */
export function jsonPieces(route: Route, message: Uint8Array, bytesMax = sliceBytes): Generator<string> {
  return new JsonStream(route.responseType, message.length, bytesMax).push(message);
}

/**
 * Sends a body slice by slice. Each is produced only when the socket is writable and other work has had a chance to
 * run.
 */
export function sendPieces(http: HttpCall, chunks: WholeChunks, pieces: Iterator<string>, turn: ClientTurn): void {
  let isGone = false;
  http.onGone(() => {
    isGone = true;
    chunks.release();
  });
  const next = (): void => {
    if (isGone) return;
    const piece = pieces.next();
    if (piece.done === true) {
      chunks.write(""); // completes the chunk, or the message of a WebSocket
      http.end();
    } else if (chunks.write(piece.value, { isPart: true })) turn(next, http.info);
  };
  http.onDrain(() => turn(next, http.info));
  next();
}
