import type { PeerInfo } from "@quorate/transport";
import type { HttpCall } from "@quorate/transport/internal";
import { JsonStream } from "./json-stream.js";
import type { Route } from "./routes.js";
import type { WholeChunks } from "./whole-chunks.js";

/** Runs work later, in a client's share of the thread. */
export type ClientTurn = (run: () => void, client: PeerInfo) => void;

/**
 * Bytes of a message that are turned into JSON in one go, some milliseconds of work. Whoever else
 * wants the thread, heartbeats among them, gets it in between.
 */
export const sliceBytes = 262_144;

/** The JSON of a message in pieces that make it when they are put together. */
export function jsonPieces(route: Route, message: Uint8Array, bytesMax = sliceBytes): Generator<string> {
  return new JsonStream(route.responseType, message.length, bytesMax).push(message);
}

/**
 * Sends a body piece by piece: the next one is made when the client has room, and others had a
 * turn.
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
