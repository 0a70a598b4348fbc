import type { RequestHead } from "./request-head.js";
import type { Stream, StreamConsumer } from "./stream.js";

/** Handles the requests of HTTP/2 connections. */
export interface Application {
  /**
   * Called when a request's headers are complete. `isEnded` means that it has no body. It may respond immediately.
   * @returns the consumer of the request body, or undefined if the response is sent and the body is to be discarded.
   */
  open(stream: Stream, head: RequestHead, isEnded: boolean): StreamConsumer | undefined;
}
