import type { PersistentStream, PersistentStreamHooks } from "@quorate/client";
import { WatchRequest, type WatchResponse } from "@quorate/proto";
import { decodeIfSound } from "../members/malformed.js";

/** A stream to any member, which reconnects when it breaks. */
export type KeptStream = Pick<
  PersistentStream,
  "isOpen" | "start" | "send" | "stop" | "markHealthy" | "pause" | "resume"
>;

/** Creates a watch stream with one caller identity. It is opened by `start`. */
export type OpenWatchStream = (hooks: PersistentStreamHooks) => KeptStream;

/** Decodes a member's response, and removes the namespace prefix from its keys. @throws ProtoError */
export type DecodeAnswer = (message: Uint8Array) => WatchResponse;

/** Whether the sender of this progress response sends one only when all watchers have caught up. */
export type TrustsProgress = (answer: WatchResponse) => boolean;

type Request = NonNullable<WatchRequest["requestUnion"]>;

/** Sends a request on a watch stream. */
export function say(stream: KeptStream, requestUnion: Request): void {
  stream.send(WatchRequest.encode({ requestUnion }));
}

/**
 * @returns undefined for a malformed response, which is ignored: a retry would not make the member's responses
 * readable.
 */
export function readAnswer(decode: DecodeAnswer, message: Uint8Array): WatchResponse | undefined {
  return decodeIfSound({ decode }, message);
}
