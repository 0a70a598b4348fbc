import type { PeerInfo } from "@quorate/transport";
import type { HttpCall } from "@quorate/transport/internal";
import { JsonStream } from "./json-stream.js";
import type { Route } from "./routes.js";
import type { ChunkAssembler } from "./chunk-assembler.js";

/** Schedules work to run later, charged to a client's fair share of the thread. */
export type DeferForClient = (run: () => void, client: PeerInfo) => void;

/**
 * Bytes of a message that are converted to JSON in one step of a few milliseconds. Heartbeats and other work run in
 * between.
 */
export const sliceBytes = 262_144;

/** Yields the JSON of a message in consecutive slices. */
export function jsonSlices(route: Route, message: Uint8Array, bytesMax = sliceBytes): Generator<string> {
  return new JsonStream(route.responseType, message.length, bytesMax).push(message);
}

/**
 * Sends a body slice by slice. Each is produced only when the socket is writable and other work has had a chance to
 * run. `assembler` joins the slices into one HTTP chunk if there is memory for that.
 */
export function sendSlices(
  http: HttpCall,
  assembler: ChunkAssembler,
  slices: Iterator<string>,
  defer: DeferForClient,
): void {
  let isClientGone = false;
  http.onGone(() => {
    isClientGone = true;
    assembler.release();
  });
  const next = (): void => {
    if (isClientGone) return;
    const slice = slices.next();
    if (slice.done === true) {
      assembler.write(""); // completes the chunk, or the message of a WebSocket
      http.end();
    } else if (assembler.write(slice.value, { isPart: true })) defer(next, http.info);
  };
  http.onDrain(() => defer(next, http.info));
  next();
}
