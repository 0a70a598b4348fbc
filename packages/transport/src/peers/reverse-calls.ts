import type { MemberId } from "@quorate/common";
import type { CallChannel } from "../calls/call-channel.js";
import type { CallStream } from "../calls/streaming-client-call.js";
import type { CallInfo } from "../grpc/call.js";
import { Metadata } from "../grpc/metadata.js";
import { Code, type Status } from "../grpc/status.js";
import { callerHeader } from "./handshake.js";
import { peerMethods } from "./channel-stream.js";
import type { IncomingStream, IncomingUnary } from "./peer-calls.js";
import type { PeerLimits } from "./peer-limits.js";
import { decodeReverseFrame, encodeReverseFrame, type ReverseFrame } from "./reverse-frames.js";

/**
 * A paused call fails once it has received this many times `snapshotWindowBytes`, because calls on a reverse stream
 * have no flow control.
 */
const pausedWindowsMax = 16;

/**
 * The settings and callbacks that a link, this member's outgoing connections to a peer, provides to its reverse stream.
 */
export type ReverseHost = Readonly<{
  member: MemberId;
  limits: PeerLimits;
  /** Dispatches a call from the peer to the handler of its method. */
  serve(path: string, call: IncomingStream & IncomingUnary): void;
  /** Called when the stream fails. Not called if the peer's release does not implement reverse streams. */
  onBroken(reason: string): void;
}>;

/**
 * Opens a stream on which a peer can call this member although it cannot connect to it, and serves
 * those calls. `ReverseChannel` is the other end.
 */
export class ReverseCalls {
  readonly #host: ReverseHost;
  readonly #stream: CallStream;
  readonly #calls = new Map<number, ReverseCall>();
  #unsentBytes = 0;

  constructor(client: CallChannel, metadata: ReadonlyMap<string, string>, host: ReverseHost) {
    this.#host = host;
    this.#stream = client.stream(
      { path: peerMethods.reverse, metadata },
      {
        message: (bytes) => this.#receive(bytes),
        ended: ({ code, message }) => {
          if (code !== Code.Unimplemented) host.onBroken(message);
        },
      },
    );
  }

  close(): void {
    this.#stream.cancel();
    for (const call of [...this.#calls.values()]) call.cancel();
  }

  #receive(bytes: Buffer): void {
    const frame = decodeReverseFrame(bytes);
    if (frame === undefined || frame.kind === "status") return this.#host.onBroken("malformed frame");
    const call = this.#calls.get(frame.call);
    if (frame.kind === "message") call?.receive(frame.bytes);
    else if (frame.kind === "half-close") call?.halfClose();
    else call?.cancel();
    if (frame.kind === "open") this.#open(frame);
  }

  #open({ call: callId, path, metadata }: Extract<ReverseFrame, { kind: "open" }>): void {
    const { member, limits } = this.#host;
    // The caller is the member that this link leads to, whatever it claims.
    const fields = Metadata.fromWire([callerHeader(member), ...metadata]);
    const call = new ReverseCall(callId, fields, limits, {
      send: (frame) => this.#send(frame),
      onEnded: () => this.#calls.delete(callId),
    });
    // The limit allows a snapshot beside the maximum of pending requests (`questionsMax`).
    if (this.#calls.size > limits.questionsMax)
      return call.fail({ code: Code.ResourceExhausted, message: "too many calls" });
    this.#calls.set(callId, call);
    this.#host.serve(path, call);
  }

  #send(frame: ReverseFrame): void {
    if (this.#unsentBytes > this.#host.limits.queueBytesMax) return this.#host.onBroken("responses are not read");
    const bytes = encodeReverseFrame(frame);
    this.#unsentBytes += bytes.length;
    this.#stream.write(bytes, () => {
      this.#unsentBytes -= bytes.length;
    });
  }
}

type CallTransport = Readonly<{ send(frame: ReverseFrame): void; onEnded(): void }>;

/** One call on a reverse stream, as its handler sees it. */
class ReverseCall implements IncomingStream, IncomingUnary {
  readonly metadata: Metadata;
  readonly peer: CallInfo["peer"] = { remoteAddress: "", remotePort: 0, isTls: false, commonName: undefined };
  readonly #callId: number;
  readonly #limits: PeerLimits;
  readonly #transport: CallTransport;
  #onMessage: ((message: Uint8Array) => void) | undefined;
  #onHalfClose: (() => void) | undefined;
  #onCancel: (() => void) | undefined;
  /** The bytes received since the handler paused. Undefined while it is reading. */
  #pausedBytes: number | undefined;
  #isOver = false;

  constructor(callId: number, metadata: Metadata, limits: PeerLimits, transport: CallTransport) {
    this.#callId = callId;
    this.metadata = metadata;
    this.#limits = limits;
    this.#transport = transport;
  }

  receive(message: Uint8Array): void {
    if (this.#pausedBytes !== undefined) this.#pausedBytes += message.length;
    if ((this.#pausedBytes ?? 0) <= pausedWindowsMax * this.#limits.snapshotWindowBytes)
      return this.#onMessage?.(message);
    this.fail({ code: Code.ResourceExhausted, message: "the caller does not wait for responses" });
    this.#onCancel?.();
  }

  halfClose(): void {
    this.#onHalfClose?.();
  }

  cancel(): void {
    if (this.#close()) this.#onCancel?.();
  }

  onMessage(callback: (message: Uint8Array) => void): void {
    this.#onMessage = callback;
  }

  onHalfClose(callback: () => void): void {
    this.#onHalfClose = callback;
  }

  onCancel(callback: () => void): void {
    this.#onCancel = callback;
  }

  pauseReading(): void {
    this.#pausedBytes ??= 0;
  }

  resumeReading(): void {
    this.#pausedBytes = undefined;
  }

  send(bytes: Uint8Array): boolean {
    if (!this.#isOver) this.#transport.send({ kind: "message", call: this.#callId, bytes });
    return true;
  }

  reply(message: Uint8Array): void {
    if (message.length > this.#limits.messageBytesMax) {
      return this.fail({ code: Code.ResourceExhausted, message: "the response is too large" });
    }
    this.send(message);
    this.end();
  }

  end(): void {
    this.fail({ code: Code.OK, message: "" });
  }

  fail(status: Status): void {
    if (this.#close()) this.#transport.send({ kind: "status", call: this.#callId, status });
  }

  /** @returns false when the call was over already. */
  #close(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#transport.onEnded();
    return true;
  }
}
