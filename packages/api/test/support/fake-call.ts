import type { Span } from "@opentelemetry/api";
import { type CallKind, Code, type Metadata, type PeerInfo, type Status } from "@quorate/transport";
import { emptyMetadata } from "@quorate/transport/internal";
import type { StreamCall, UnaryCall } from "@quorate/transport";

const peer = { remoteAddress: "127.0.0.1", remotePort: 40000 } as unknown as PeerInfo;
const certified = (commonName: string): PeerInfo => ({ ...peer, isTls: true, commonName });
/** Another connection of a client. */
export const newConnection = (): PeerInfo => ({ ...peer });
const ok: Status = { code: Code.OK, message: "" };

/** What both kinds of call share: how it ended, and what the handler wants to hear of. */
abstract class FakeEnd {
  readonly path: string;
  readonly kind: CallKind;
  readonly metadata: Metadata;
  readonly peer: PeerInfo;
  readonly deadlineMs: number | undefined;
  readonly span: Span | undefined;
  context: unknown = undefined;
  /** How the call ended; undefined while it runs. */
  status: Status | undefined;
  /** How often it was ended: more than once is a mistake of the handler. */
  ends = 0;
  /** What came behind the answer. */
  trailers: Metadata | undefined;
  /** Hears of the end, as a listener's `onHandled` does. */
  onEnded: ((code: number) => void) | undefined;
  /** Bytes the client has room for before `send` says that it is enough. */
  room: number;
  #onCancel: (() => void) | undefined;
  #onDrain: (() => void) | undefined;
  #queued = 0;
  #isDraining = false;
  /** The pieces of the message that is being sent, and how many of its bytes have yet to come. */
  #chunks: Uint8Array[] = [];
  #restBytes = 0;

  constructor(path: string, kind: CallKind, options: CallOptions = {}) {
    this.path = path;
    this.kind = kind;
    this.metadata = options.metadata ?? emptyMetadata;
    this.span = options.span;
    this.room = options.room ?? Number.POSITIVE_INFINITY;
    this.deadlineMs = options.deadlineMs;
    this.peer =
      options.connection ?? (options.certificateName === undefined ? peer : certified(options.certificateName));
  }

  get isOver(): boolean {
    return this.status !== undefined;
  }

  get queuedBytes(): number {
    return this.#queued;
  }

  setHead(): void {}

  sendPiece(parts: readonly Uint8Array[], restBytes: number): boolean {
    if (this.isOver) return true;
    const chunk = Buffer.concat(parts);
    if (this.#restBytes > 0 && chunk.length + restBytes !== this.#restBytes) {
      throw new Error("a message is not as long as it was announced");
    }
    this.#restBytes = restBytes;
    this.#chunks.push(chunk);
    this.#queued += chunk.length;
    if (restBytes === 0) this.received(Buffer.concat(this.#chunks.splice(0)));
    this.#isDraining ||= this.#queued > this.room;
    return !this.#isDraining;
  }

  /** A whole message has arrived. */
  protected abstract received(message: Uint8Array): void;

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  /** The client has read everything that waited. */
  drain(): void {
    this.#queued = 0;
    if (!this.#isDraining) return;
    this.#isDraining = false;
    this.#onDrain?.();
  }

  fail(status: Status, trailers?: Metadata): void {
    this.trailers = trailers;
    this.finish({ code: status.code, message: status.message });
  }

  end(trailers?: Metadata): void {
    this.trailers = trailers;
    this.finish(ok);
  }

  onCancel(callback: () => void): void {
    this.#onCancel = callback;
  }

  /** The client resets the call. */
  cancel(): void {
    if (this.isOver) return;
    this.status = { code: Code.Canceled, message: "context canceled" };
    this.#onCancel?.();
  }

  protected finish(status: Status): void {
    this.ends += 1;
    if (this.isOver) return;
    this.status = status;
    this.onEnded?.(status.code);
    this.span?.setAttribute("rpc.grpc.status_code", status.code).end();
  }
}

/** What a test may say of a call it makes. */
export type CallOptions = Readonly<{
  metadata?: Metadata | undefined;
  span?: Span | undefined;
  deadlineMs?: number | undefined;
  /** The name in the client's verified certificate. */
  certificateName?: string | undefined;
  /** Calls share one connection unless they name another, or a certificate. */
  connection?: PeerInfo | undefined;
  /** Bytes the client has room for from the start. Absent: for everything. */
  room?: number | undefined;
}>;

/** A unary call that a test makes of a handler. */
export class FakeUnary extends FakeEnd implements UnaryCall {
  message: Uint8Array | undefined;

  constructor(path: string, options: CallOptions = {}) {
    super(path, "unary", options);
  }

  reply(message: Uint8Array, trailers?: Metadata): void {
    this.replyParts([message], trailers);
  }

  replyParts(parts: readonly Uint8Array[], trailers?: Metadata): void {
    this.trailers = trailers;
    this.received(Buffer.concat(parts));
    this.finish(ok);
  }

  protected received(message: Uint8Array): void {
    if (!this.isOver) this.message = message;
  }
}

/** A call with streams. It takes everything until `room` says otherwise. */
export class FakeStream extends FakeEnd implements StreamCall {
  /** Messages sent and not taken by `take` yet, encoded. */
  #sent: Uint8Array[] = [];
  #onMessage: ((message: Uint8Array) => void) | undefined;
  #onHalfClose: (() => void) | undefined;
  /** Bytes and messages sent in all. */
  sentBytes = 0;
  sentMessages = 0;
  isPaused = false;

  send(message: Uint8Array): boolean {
    return this.sendParts([message]);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return this.sendPiece(parts, 0);
  }

  protected received(message: Uint8Array): void {
    this.#sent.push(message);
    this.sentBytes += message.length;
    this.sentMessages += 1;
  }

  sendHead(): void {}

  onMessage(run: (message: Uint8Array) => void): void {
    this.#onMessage = run;
  }

  onHalfClose(run: () => void): void {
    this.#onHalfClose = run;
  }

  pauseReading(): void {
    this.isPaused = true;
  }

  resumeReading(): void {
    this.isPaused = false;
  }

  /** The client sends a message. Its buffer is written over afterwards, as a socket's is. */
  receive(message: Uint8Array): void {
    if (!this.isOver) lend(message, (lent) => this.#onMessage?.(lent));
  }

  halfClose(): void {
    if (!this.isOver) this.#onHalfClose?.();
  }

  /** What was sent since the last time. */
  take(): Uint8Array[] {
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }
}

/** Hands out a copy of a message that is only good during the call, in a larger Buffer, as the transport's are: its `slice` is no copy. */
export function lend(message: Uint8Array, use: (lent: Uint8Array) => void): void {
  const buffer = Buffer.alloc(message.length + 16, 0xee);
  buffer.set(message, 7);
  const lent = buffer.subarray(7, 7 + message.length);
  use(lent);
  buffer.fill(0xee);
}
