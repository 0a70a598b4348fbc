import type { HeaderField } from "../hpack/header-field.js";
import { Code } from "../grpc/status.js";
import { statusOf } from "./response-status.js";
import type { CallFailure, CallOutcome } from "./call-outcome.js";
import { type OpenCall, prefixBytes, writePrefix } from "./open-call.js";
import { SendQueue } from "./send-queue.js";

/** The client's state of a unary call. It buffers the response until the trailers arrive. */
export class UnaryClientCall implements OpenCall {
  readonly unsent: SendQueue = new SendQueue();
  sendWindow: number;
  unacknowledgedBytes = 0;
  deadlineMs = Number.POSITIVE_INFINITY;
  readonly isPaused = false;
  readonly #responseBytesMax: number;
  readonly #done: (outcome: CallOutcome) => void;
  #chunks: Buffer[] = [];
  #length = 0;
  #headers: readonly HeaderField[] = [];
  #isOver = false;

  constructor(options: {
    message: Uint8Array;
    sendWindow: number;
    responseBytesMax: number;
    done: (outcome: CallOutcome) => void;
  }) {
    const { message } = options;
    const bytes = Buffer.allocUnsafe(prefixBytes + message.length); // Copied, because the caller may reuse its buffer.
    bytes.set(message, writePrefix(bytes, 0, message.length));
    this.unsent.push(bytes);
    this.unsent.isLast = true;
    this.sendWindow = options.sendWindow;
    this.#responseBytesMax = options.responseBytesMax;
    this.#done = options.done;
  }

  receive(chunk: Buffer): boolean {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length <= prefixBytes + this.#responseBytesMax) return true;
    const message = `grpc: received message larger than max (${this.#length - prefixBytes} vs. ${this.#responseBytesMax})`;
    this.fail({ status: Code.ResourceExhausted, message, wasSent: true });
    return false;
  }

  collectWriteCallbacks(): void {}

  onHeaders(fields: readonly HeaderField[]): void {
    this.#headers = fields;
  }

  onTrailers(fields: readonly HeaderField[]): void {
    const { code, message } = statusOf(fields, this.#headers);
    if (code !== Code.OK) return this.fail({ status: code, message, wasSent: true });
    const bytes = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
    const isComplete =
      bytes.length >= prefixBytes && bytes[0] === 0 && bytes.readUInt32BE(1) === bytes.length - prefixBytes;
    if (isComplete) this.#end({ kind: "answer", message: bytes.subarray(prefixBytes) });
    else this.fail({ status: Code.Internal, message: "the answer is not one whole message", wasSent: true });
  }

  fail(failure: CallFailure): void {
    this.#end({ kind: "failed", failure });
  }

  #end(outcome: CallOutcome): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#chunks = [];
    this.unsent.clear();
    this.#done(outcome);
  }
}
