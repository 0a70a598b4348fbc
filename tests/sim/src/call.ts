import { assert } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import { type CallKind, Code, Metadata, type PeerInfo, type Status } from "@quorate/transport";
import { emptyMetadata } from "@quorate/transport/internal";
import type { StreamCall, UnaryCall } from "@quorate/transport";
import type { SlowReader } from "./slow-reader.js";

const peer = { remoteAddress: "10.0.0.100", remotePort: 40_000, isTls: true } as PeerInfo;

/** Who a client is: the name in its certificate, or a token. */
export type Caller = Readonly<{ certificateName: string } | { token: string }>;
/** The cluster's own clients may do everything. */
export const root: Caller = { certificateName: "root" };

/** A connection that the server can recognize from call to call, and the metadata of its client library. */
export type Connection = Readonly<{ peer: PeerInfo; metadata: Metadata }>;

/** It shows root's certificate, which counts unless a call has a token. */
export function connect(host: number, metadata: Readonly<Record<string, string>>): Connection {
  return {
    peer: { ...peer, remoteAddress: `10.0.2.${host}`, commonName: "root" },
    metadata: new Metadata(Object.entries(metadata)),
  };
}

/** The client of a call. */
export type Client = Readonly<{
  caller: Caller;
  /** Replaces `caller` and `from`. */
  connection?: Connection | undefined;
  /** Absent: the one connection that most calls share. */
  from?: Pick<PeerInfo, "remoteAddress" | "remotePort"> | undefined;
  /** Absent: the client reads everything at once. @param drained tells the server to go on. */
  slowReader?: ((drained: () => void) => SlowReader) | undefined;
}>;

/** What unary calls and streams share: the way of messages to the client, and how a call ends. */
abstract class CallBase {
  readonly path: string;
  readonly kind: CallKind;
  readonly metadata: Metadata;
  readonly peer: PeerInfo;
  deadlineMs: number | undefined;
  span: Span | undefined;
  context: unknown = undefined;
  /** As the observer of the transport. */
  onEnded: ((status: Status) => void) | undefined;
  readonly #reader: SlowReader | undefined;
  #cancelled: (() => void) | undefined;
  #drained: (() => void) | undefined;
  #isOver = false;
  /** The message that is being sent in pieces, and how many of its bytes have yet to come. */
  #chunks: Uint8Array[] = [];
  #restBytes = 0;

  constructor(path: string, kind: CallKind, { caller, connection, from, slowReader }: Client) {
    this.path = path;
    this.kind = kind;
    this.metadata =
      connection?.metadata ?? ("token" in caller ? new Metadata([["token", caller.token]]) : emptyMetadata);
    this.peer = connection?.peer ?? {
      ...peer,
      ...from,
      commonName: "token" in caller ? undefined : caller.certificateName,
    };
    this.#reader = slowReader?.(() => {
      if (!this.#isOver) this.#drained?.();
    });
  }

  /** The client has read a whole message. */
  protected abstract received(message: Uint8Array): void;

  /** The client has read the status. */
  protected abstract finished(status: Status): void;

  get isOver(): boolean {
    return this.#isOver;
  }

  get queuedBytes(): number {
    return this.#reader?.queuedBytes ?? 0;
  }

  setHead(): void {}

  onCancel(callback: () => void): void {
    this.#cancelled = callback;
  }

  onDrain(callback: () => void): void {
    this.#drained = callback;
  }

  sendPiece(parts: readonly Uint8Array[], restBytes: number): boolean {
    if (this.#isOver) return true;
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    assert(this.#restBytes === 0 || bytes + restBytes === this.#restBytes, "a message is as long as it was announced");
    this.#restBytes = restBytes;
    // Like the transport, this keeps the parts until they are read: they must not change meanwhile.
    for (const part of parts) this.#chunks.push(part);
    const whole = restBytes === 0 ? this.#chunks.splice(0) : undefined;
    return this.#transmit(bytes, () => {
      if (whole !== undefined) this.received(Buffer.concat(whole));
    });
  }

  end(): void {
    assert(this.#isOver || this.#restBytes === 0, "a call succeeds only after a whole message");
    this.fail({ code: Code.OK, message: "" });
  }

  fail(status: Status): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.onEnded?.(status);
    this.#transmit(0, () => this.finished(status));
  }

  /** The client has gone: the server hears of it when it can. */
  cancel(): void {
    const wasOver = this.#isOver;
    this.drop();
    if (!wasOver) this.#cancelled?.();
  }

  /** The server's process is dead: nothing that its code still does counts. */
  drop(): void {
    this.#isOver = true;
    this.#reader?.discard();
  }

  #transmit(bytes: number, arrive: () => void): boolean {
    if (this.#reader !== undefined) return this.#reader.send(bytes, arrive);
    arrive();
    return true;
  }
}

/** How a unary call ended. */
export type Ending = Readonly<{ message: Uint8Array } | { status: Status }>;

/** A call with one answer. */
export class SimUnary extends CallBase implements UnaryCall {
  readonly #ended: (ending: Ending) => void;
  #message: Uint8Array | undefined;

  constructor(path: string, ended: (ending: Ending) => void, client: Client) {
    super(path, "unary", client);
    this.#ended = ended;
  }

  reply(message: Uint8Array): void {
    this.replyParts([message]);
  }

  replyParts(parts: readonly Uint8Array[]): void {
    this.sendPiece(parts, 0);
    this.end();
  }

  protected received(message: Uint8Array): void {
    assert(this.#message === undefined, "a unary call has one response");
    this.#message = message;
  }

  protected finished(status: Status): void {
    if (status.code !== Code.OK) return this.#ended({ status });
    assert(this.#message !== undefined, "a unary call that succeeds has a response");
    this.#ended({ message: this.#message });
  }
}

/** A call with streams. */
export class SimStream extends CallBase implements StreamCall {
  protected readonly received: (message: Uint8Array) => void;
  protected readonly finished: (status: Status) => void;
  #toServer: ((message: Uint8Array) => void) | undefined;

  constructor(
    path: string,
    listener: { message: (message: Uint8Array) => void; ended: (status: Status) => void },
    client: Client,
  ) {
    super(path, "bidi", client);
    this.received = listener.message;
    this.finished = listener.ended;
  }

  send(message: Uint8Array): boolean {
    return this.sendParts([message]);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return this.sendPiece(parts, 0);
  }

  sendHead(): void {}

  onMessage(callback: (message: Uint8Array) => void): void {
    this.#toServer = callback;
  }

  onHalfClose(): void {}

  pauseReading(): void {}

  resumeReading(): void {}

  /** The client sends a message. */
  write(message: Uint8Array): void {
    if (!this.isOver) this.#toServer?.(message);
  }
}
