import type { HeaderField } from "../hpack/header-field.js";
import type { CallFailure } from "./call-outcome.js";
import type { SendQueue } from "./send-queue.js";

/** The interface between a client connection and its unary or streaming calls. */
export interface OpenCall {
  /** Request bytes that flow control has held back. */
  readonly unsent: SendQueue;
  /** The stream's flow-control window for sending, in bytes. */
  sendWindow: number;
  /** Bytes received since the stream's last WINDOW_UPDATE. */
  unacknowledgedBytes: number;
  /** The monotonic time at which the timeout that was sent to the server ends, or infinity. */
  deadlineMs: number;
  /** True while the receiver applies backpressure. No WINDOW_UPDATE is sent then. */
  readonly isPaused: boolean;
  /** Called after data has moved to the output. Appends the callbacks that must run once that output is written. */
  collectWriteCallbacks(callbacks: (() => void)[]): void;
  /** Receives the initial response headers. */
  onHeaders(fields: readonly HeaderField[]): void;
  /** Receives response data. @returns false if the call has failed and its stream must be reset. */
  receive(chunk: Buffer): boolean;
  /** Receives the trailers, which end the response. */
  onTrailers(fields: readonly HeaderField[]): void;
  fail(failure: CallFailure): void;
}

/** The length of gRPC's message prefix: a compression flag and a 32-bit length. */
export const prefixBytes = 5;

/** Writes the prefix of a message that is not compressed. @returns the offset after it. */
export function writePrefix(target: Buffer, at: number, length: number): number {
  target[at] = 0;
  return target.writeUInt32BE(length, at + 1);
}
