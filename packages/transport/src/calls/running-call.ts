import type { HeaderField } from "../hpack/header-field.js";
import { Code } from "../grpc/status.js";
import { statusOf } from "./answer-status.js";
import type { CallFailure, CallOutcome } from "./call-outcome.js";
import { type OpenCall, prefixBytes, writePrefix } from "./open-call.js";
import { Unsent } from "./unsent.js";

/** The client's state of a unary call. It buffers the response until the trailers arrive. */
export class RunningCall implements OpenCall {
  readonly unsent: Unsent = new Unsent();
  sendWindow: number;
  unopened = 0;
  readonly isPaused = false;
  readonly #answerBytesMax: number;
  readonly #done: (outcome: CallOutcome) => void;
  #pieces: Buffer[] = [];
  #length = 0;
  #head: readonly HeaderField[] = [];
  #isOver = false;

  constructor(options: {
    message: Uint8Array;
    sendWindow: number;
    answerBytesMax: number;
    done: (outcome: CallOutcome) => void;
  }) {
    const { message } = options;
    const bytes = Buffer.allocUnsafe(prefixBytes + message.length); // Copied, because the caller may reuse its buffer.
    bytes.set(message, writePrefix(bytes, 0, message.length));
    this.unsent.push(bytes);
    this.unsent.isLast = true;
    this.sendWindow = options.sendWindow;
    this.#answerBytesMax = options.answerBytesMax;
    this.#done = options.done;
  }

  receive(piece: Buffer): boolean {
    this.#pieces.push(piece);
    this.#length += piece.length;
    if (this.#length <= prefixBytes + this.#answerBytesMax) return true;
    const message = `grpc: received message larger than max (${this.#length - prefixBytes} vs. ${this.#answerBytesMax})`;
    this.fail({ status: Code.ResourceExhausted, message, wasSent: true });
    return false;
  }

  taken(): void {}

  begin(fields: readonly HeaderField[]): void {
    this.#head = fields;
  }

  finish(fields: readonly HeaderField[]): void {
    const { code, message } = statusOf(fields, this.#head);
    if (code !== Code.OK) return this.fail({ status: code, message, wasSent: true });
    const bytes = this.#pieces.length === 1 ? (this.#pieces[0] as Buffer) : Buffer.concat(this.#pieces);
    const isWhole =
      bytes.length >= prefixBytes && bytes[0] === 0 && bytes.readUInt32BE(1) === bytes.length - prefixBytes;
    if (isWhole) this.#end({ kind: "answer", message: bytes.subarray(prefixBytes) });
    else this.fail({ status: Code.Internal, message: "the answer is not one whole message", wasSent: true });
  }

  fail(failure: CallFailure): void {
    this.#end({ kind: "failed", failure });
  }

  #end(outcome: CallOutcome): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#pieces = [];
    this.unsent.clear();
    this.#done(outcome);
  }
}
