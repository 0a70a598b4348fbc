import type { PersistentStream, PersistentStreamHooks } from "@quorate/client";
import { WatchRequest, type WatchResponse } from "@quorate/proto";
import { tryDecode } from "../members/decode.js";

/** A stream to any member, which reconnects when it breaks. */
export type WatchStream = Pick<
  PersistentStream,
  "isOpen" | "start" | "send" | "stop" | "markHealthy" | "pause" | "resume"
>;

/** Creates a watch stream with one caller identity. It is opened by `start`. */
export type OpenWatchStream = (hooks: PersistentStreamHooks) => WatchStream;

/** Decodes a member's response, and removes the namespace prefix from its keys. @throws ProtoError */
export type DecodeResponse = (message: Uint8Array) => WatchResponse;

/** Whether the sender of this progress response sends one only when all watchers have caught up. */
export type TrustsProgress = (response: WatchResponse) => boolean;

type Request = NonNullable<WatchRequest["requestUnion"]>;

/** Sends a request on a watch stream. */
export function sendRequest(stream: WatchStream, requestUnion: Request): void {
  stream.send(WatchRequest.encode({ requestUnion }));
}

/**
 * @returns undefined for a malformed response, which is ignored: a retry would not make the member's responses
 * readable.
 */
export function tryDecodeResponse(decode: DecodeResponse, message: Uint8Array): WatchResponse | undefined {
  return tryDecode({ decode }, message);
}
