import { checkBytes } from "@quorate/common";
import type { HeaderField } from "../hpack/header-field.js";
import { Code, type Status } from "../grpc/status.js";
import { refusalIn, statusOf } from "./answer-status.js";
import type { CallFailure } from "./call-outcome.js";
import { type OpenCall, prefixBytes, writePrefix } from "./open-call.js";
import { Unsent } from "./unsent.js";

/** What happens on a stream. Nothing more does after `ended`, or after it was cancelled. */
export type CallStreamEvents = Readonly<{
  /** The server has taken the call. */
  begun?: (headers?: readonly HeaderField[]) => void;
  /** A message, which is the receiver's to keep. */
  message: (bytes: Buffer) => void;
  ended: (status: Status, trailers?: readonly HeaderField[]) => void;
}>;

/** A call in which both sides send as many messages as they like. */
export interface CallStream {
  /** False only when it is certain that the server has not looked at the call. */
  readonly wasSent: boolean;
  /**
   * Sends a message, which must not change afterwards. It leaves at once, as far as the server's windows allow.
   * @param taken runs when the system has taken all of it. It does not when the call has ended.
   */
  write(message: Uint8Array, taken?: () => void): void;
  /** Says that there are no more messages. */
  end(): void;
  /** Lets the server send no more than the window still allows. What comes until then is handed over all the same. */
  pause(): void;
  resume(): void;
  /** Gives up. */
  cancel(): void;
}

/** What a stream asks of its connection. */
export interface StreamLine {
  /** Sends what the windows allow, now. */
  push(): void;
  /** Lets the server send more, if it may. */
  widen(): void;
  /** It is over. The server has to be told when it does not know. */
  drop(isKnown: boolean): void;
}

const longMessageBytes = 1024 * 1024;

/** A stream, which may begin before it has a connection. */
export class RunningStream implements OpenCall, CallStream {
  readonly unsent: Unsent = new Unsent();
  sendWindow = 0;
  unopened = 0;
  readonly #events: CallStreamEvents;
  readonly #messageBytesMax: number;
  #line: StreamLine | undefined;
  /** Who waits for a message to be taken, and which byte of the stream ends it. */
  #waiting: { readonly end: number; readonly taken: () => void }[] = [];
  #written = 0;
  #pieces: Buffer[] = [];
  /** A long message, of which `#length` bytes have arrived. Joining its pieces at the end would take twice the memory. */
  #long: Buffer | undefined;
  #length = 0;
  #head: readonly HeaderField[] = [];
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

  /** There is a connection. */
  attach(line: StreamLine, sendWindow: number): void {
    this.#line = line;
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
    if (taken !== undefined) this.#waiting.push({ end: this.#written, taken });
    this.#line?.push();
  }

  end(): void {
    if (this.#isOver) return;
    this.unsent.isLast = true;
    this.#line?.push();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#isOver) this.#line?.widen();
  }

  cancel(): void {
    this.#close(false);
  }

  taken(waiting: (() => void)[]): void {
    const sent = this.#written - this.unsent.length;
    let count = 0;
    for (const { end, taken } of this.#waiting) {
      if (end > sent) break;
      waiting.push(() => this.#isOver || taken());
      count++;
    }
    if (count > 0) this.#waiting = this.#waiting.slice(count);
  }

  begin(fields: readonly HeaderField[]): void {
    this.#head = fields;
    const refusal = refusalIn(fields);
    if (refusal === undefined) this.#events.begun?.(fields);
    else this.#refuse(refusal.code, refusal.message);
  }

  /** Tells the server by itself when it wants no more. */
  receive(piece: Buffer): true {
    if (this.#long === undefined) this.#pieces.push(piece);
    else {
      const rest = piece.subarray(piece.copy(this.#long, this.#length));
      if (this.#length + piece.length >= this.#long.length) {
        this.#pieces = rest.length > 0 ? [this.#long, rest] : [this.#long];
        this.#long = undefined;
      }
    }
    this.#length += piece.length;
    while (!this.#isOver && this.#long === undefined && this.#length >= prefixBytes) {
      const message = this.#takeMessage();
      if (message === undefined) break;
      this.#events.message(message);
    }
    return true;
  }

  finish(fields: readonly HeaderField[]): void {
    const status = statusOf(fields, this.#head);
    const isCut = status.code === Code.OK && this.#length > 0;
    const cut = { code: Code.Internal, message: "the answer ends in the middle of a message" };
    this.#finish(isCut ? cut : status, fields);
  }

  fail({ status, message, wasSent }: CallFailure): void {
    this.#wasSent = wasSent;
    this.#finish({ code: status, message });
  }

  #takeMessage(): Buffer | undefined {
    let bytes = this.#pieces[0] as Buffer;
    if (bytes.length < prefixBytes) bytes = this.#join();
    const length = bytes.readUInt32BE(1);
    if (bytes[0] !== 0) {
      return this.#refuse(Code.Internal, `grpc: received unexpected payload format ${bytes[0]}`);
    }
    if (length > this.#messageBytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${this.#messageBytesMax})`;
      return this.#refuse(Code.ResourceExhausted, message);
    }
    const end = prefixBytes + length;
    if (this.#length < end) {
      if (length >= longMessageBytes) {
        this.#long = Buffer.allocUnsafe(end);
        this.#join().copy(this.#long);
        this.#pieces = [];
      }
      return undefined;
    }
    if (bytes.length < end) bytes = this.#join();
    this.#length -= end;
    if (bytes.length === end) this.#pieces.shift();
    else this.#pieces[0] = bytes.subarray(end);
    return bytes.subarray(prefixBytes, end);
  }

  #join(): Buffer {
    const bytes = Buffer.concat(this.#pieces);
    this.#pieces = [bytes];
    return bytes;
  }

  #refuse(code: number, message: string): undefined {
    this.#close(false);
    this.#events.ended({ code, message });
  }

  #finish(status: Status, trailers?: readonly HeaderField[]): void {
    if (this.#isOver) return;
    this.#close(true);
    this.#events.ended(status, trailers);
  }

  #close(isKnown: boolean): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#pieces = [];
    this.#long = undefined;
    this.#waiting = [];
    this.unsent.clear();
    this.#line?.drop(isKnown);
  }
}
