import { checkBytes } from "@quorate/common";
import type { HeaderField } from "../hpack/header-field.js";
import { Code, type Status } from "../grpc/status.js";
import { nonGrpcStatus, statusOf } from "./response-status.js";
import type { CallFailure } from "./call-outcome.js";
import { type OpenCall, prefixBytes, writePrefix } from "./open-call.js";
import { SendQueue } from "./send-queue.js";

/** The callbacks of a streaming call. None runs after `ended` or after a cancellation. */
export type CallStreamEvents = Readonly<{
  /** The response headers have arrived. */
  begun?: (headers?: readonly HeaderField[]) => void;
  /** Receives a message. The receiver may retain the bytes. */
  message: (bytes: Buffer) => void;
  ended: (status: Status, trailers?: readonly HeaderField[]) => void;
}>;

/** The client side of a bidirectional streaming call. */
export interface CallStream {
  /** False only if the server has certainly not processed the call, so that a retry is safe. */
  readonly wasSent: boolean;
  /**
   * Sends a message immediately, as far as flow control allows. The bytes must not change afterwards.
   * @param taken runs once the whole message is written to the socket, unless the call has ended by then.
   */
  write(message: Uint8Array, taken?: () => void): void;
  /** Half-closes the call: no more messages will be written. */
  end(): void;
  /** Stops sending WINDOW_UPDATEs. Messages that fit the remaining window are still delivered. */
  pause(): void;
  resume(): void;
  /** Resets the stream. `ended` is not called. */
  cancel(): void;
}

/** The operations that a connection provides to one streaming call. */
export interface StreamTransport {
  /** Sends and flushes as much queued data as flow control allows. */
  push(): void;
  /** Sends a WINDOW_UPDATE if one is due. */
  replenishWindow(): void;
  /** Removes the call from the connection, and sends RST_STREAM unless the stream has ended for the server too. */
  drop(isClosedByServer: boolean): void;
}

const longMessageBytes = 1024 * 1024;

/** The client's state of a streaming call. It queues messages until `attach` gives it a connection. */
export class StreamingClientCall implements OpenCall, CallStream {
  readonly unsent: SendQueue = new SendQueue();
  sendWindow = 0;
  unacknowledgedBytes = 0;
  deadlineMs = Number.POSITIVE_INFINITY;
  readonly #events: CallStreamEvents;
  readonly #messageBytesMax: number;
  #transport: StreamTransport | undefined;
  /** The callbacks of `write`, each with the stream offset at which its message ends. */
  #writeCallbacks: { readonly end: number; readonly taken: () => void }[] = [];
  /** The total bytes queued by `write`, including message prefixes. */
  #written = 0;
  #chunks: Buffer[] = [];
  /** The preallocated buffer of a long message, filled up to `#length`. Joining chunks would take twice the memory. */
  #longMessage: Buffer | undefined;
  /** The received bytes that have not yet been delivered as messages. */
  #length = 0;
  #headers: readonly HeaderField[] = [];
  #wasSent = false;
  #isPaused = false;
  #isOver = false;

  constructor(events: CallStreamEvents, options: { messageBytesMax: number }) {
    this.#events = events;
    this.#messageBytesMax = options.messageBytesMax;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get wasSent(): boolean {
    return this.#wasSent;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Binds the call to a connection. */
  attach(transport: StreamTransport, sendWindow: number): void {
    this.#transport = transport;
    this.#wasSent = true;
    this.sendWindow = sendWindow;
  }

  write(message: Uint8Array, taken?: () => void): void {
    checkBytes(message, "message");
    if (this.#isOver) return;
    const prefix = Buffer.allocUnsafe(prefixBytes);
    writePrefix(prefix, 0, message.length);
    this.unsent.push(prefix);
    this.unsent.push(
      message instanceof Buffer ? message : Buffer.from(message.buffer, message.byteOffset, message.length),
    );
    this.#written += prefixBytes + message.length;
    if (taken !== undefined) this.#writeCallbacks.push({ end: this.#written, taken });
    this.#transport?.push();
  }

  end(): void {
    if (this.#isOver) return;
    this.unsent.isLast = true;
    this.#transport?.push();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#isOver) this.#transport?.replenishWindow();
  }

  cancel(): void {
    this.#close(false);
  }

  collectWriteCallbacks(callbacks: (() => void)[]): void {
    const sent = this.#written - this.unsent.length;
    let count = 0;
    for (const { end, taken } of this.#writeCallbacks) {
      if (end > sent) break;
      callbacks.push(() => this.#isOver || taken());
      count++;
    }
    if (count > 0) this.#writeCallbacks = this.#writeCallbacks.slice(count);
  }

  onHeaders(fields: readonly HeaderField[]): void {
    this.#headers = fields;
    const rejection = nonGrpcStatus(fields);
    if (rejection === undefined) this.#events.begun?.(fields);
    else this.#abort(rejection.code, rejection.message);
  }

  /** Always returns true, because a streaming call resets its stream itself when it fails. */
  receive(chunk: Buffer): true {
    if (this.#longMessage === undefined) this.#chunks.push(chunk);
    else {
      const rest = chunk.subarray(chunk.copy(this.#longMessage, this.#length));
      if (this.#length + chunk.length >= this.#longMessage.length) {
        this.#chunks = rest.length > 0 ? [this.#longMessage, rest] : [this.#longMessage];
        this.#longMessage = undefined;
      }
    }
    this.#length += chunk.length;
    while (!this.#isOver && this.#longMessage === undefined && this.#length >= prefixBytes) {
      const message = this.#takeMessage();
      if (message === undefined) break;
      this.#events.message(message);
    }
    return true;
  }

  onTrailers(fields: readonly HeaderField[]): void {
    const status = statusOf(fields, this.#headers);
    const isTruncated = status.code === Code.OK && this.#length > 0;
    const truncated = { code: Code.Internal, message: "the answer ends in the middle of a message" };
    this.#finish(isTruncated ? truncated : status, fields);
  }

  fail({ status, message, wasSent }: CallFailure): void {
    this.#wasSent = wasSent;
    this.#finish({ code: status, message });
  }

  #takeMessage(): Buffer | undefined {
    let bytes = this.#chunks[0] as Buffer;
    if (bytes.length < prefixBytes) bytes = this.#join();
    const length = bytes.readUInt32BE(1);
    if (bytes[0] !== 0) {
      return this.#abort(Code.Internal, `grpc: received unexpected payload format ${bytes[0]}`);
    }
    if (length > this.#messageBytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${this.#messageBytesMax})`;
      return this.#abort(Code.ResourceExhausted, message);
    }
    const end = prefixBytes + length;
    if (this.#length < end) {
      if (length >= longMessageBytes) {
        this.#longMessage = Buffer.allocUnsafe(end);
        this.#join().copy(this.#longMessage);
        this.#chunks = [];
      }
      return undefined;
    }
    if (bytes.length < end) bytes = this.#join();
    this.#length -= end;
    if (bytes.length === end) this.#chunks.shift();
    else this.#chunks[0] = bytes.subarray(end);
    return bytes.subarray(prefixBytes, end);
  }

  #join(): Buffer {
    const bytes = Buffer.concat(this.#chunks);
    this.#chunks = [bytes];
    return bytes;
  }

  #abort(code: number, message: string): undefined {
    this.#close(false);
    this.#events.ended({ code, message });
  }

  #finish(status: Status, trailers?: readonly HeaderField[]): void {
    if (this.#isOver) return;
    this.#close(true);
    this.#events.ended(status, trailers);
  }

  #close(isClosedByServer: boolean): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#chunks = [];
    this.#longMessage = undefined;
    this.#writeCallbacks = [];
    this.unsent.clear();
    this.#transport?.drop(isClosedByServer);
  }
}
