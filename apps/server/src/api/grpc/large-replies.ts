import { lengthOf } from "@quorate/state-machine";
import type { UnaryCall } from "@quorate/transport";
import type { CoreLink } from "../../core/contract/core-link.js";

/** A call whose response can be sent in chunks. */
export type PiecewiseCall = Pick<UnaryCall, "isOver" | "peer" | "sendPiece" | "onDrain" | "onCancel">;

/**
 * The large responses of one connection: the bytes that are buffered or requested, and the responses that wait to pull.
 */
type Connection = { bytes: number; readonly waiting: Set<Reply> };

type Reply = { readonly serial: number; readonly connection: Connection; bytes: number; restBytes: number };

/** The size that is reserved for a chunk until it arrives. */
const expectedBytesMax = 1_048_576;

/**
 * Streams large responses from the core to their clients with backpressure. The next chunk is pulled when the previous
 * one has been written, and the chunks of one connection share a limit. So a client that stops reading holds only a
 * part of the memory for responses, and delays only itself.
 */
export class LargeReplies {
  readonly #link: CoreLink;
  readonly #connectionBytesMax: number;
  readonly #connections = new WeakMap<object, Connection>();
  readonly #replies = new Map<number, Reply>();

  constructor(link: CoreLink, options: { responseBytes: number }) {
    this.#link = link;
    this.#connectionBytesMax = options.responseBytes / 4;
  }

  /**
   * Receives a chunk from the core. The first chunk of a response is empty.
   * @param ended is called when the whole response has been written, or the client has cancelled.
   */
  take(
    call: PiecewiseCall,
    piece: Readonly<{ serial: number; parts: readonly Uint8Array[]; remainingBytes: number }>,
    ended: () => void,
  ): void {
    const { serial, parts, remainingBytes: restBytes } = piece;
    const reply = this.#replies.get(serial) ?? this.#begin(call, serial, ended);
    reply.restBytes = restBytes;
    this.#hold(reply, lengthOf(parts));
    if (reply.bytes === 0 || call.sendPiece(parts, restBytes)) this.#drained(reply, ended);
    else this.#pullWaiting(reply.connection);
  }

  /** True from the first chunk of a response until its last one has been written. */
  has(serial: number): boolean {
    return this.#replies.has(serial);
  }

  /** Releases a response that has completed, failed or been cancelled. */
  forget(serial: number): void {
    const reply = this.#replies.size === 0 ? undefined : this.#replies.get(serial);
    if (reply === undefined) return;
    this.#replies.delete(serial);
    reply.connection.waiting.delete(reply);
    this.#hold(reply, 0);
    this.#pullWaiting(reply.connection);
  }

  #begin(call: PiecewiseCall, serial: number, ended: () => void): Reply {
    const connection = this.#connections.get(call.peer) ?? { bytes: 0, waiting: new Set<Reply>() };
    const reply: Reply = { serial, connection, bytes: 0, restBytes: 0 };
    this.#connections.set(call.peer, connection);
    this.#replies.set(serial, reply);
    call.onDrain(() => this.#drained(reply, ended));
    call.onCancel(ended);
    return reply;
  }

  #drained(reply: Reply, ended: () => void): void {
    if (!this.#replies.has(reply.serial)) return;
    if (reply.restBytes === 0) return ended();
    this.#hold(reply, 0);
    reply.connection.waiting.add(reply);
    this.#pullWaiting(reply.connection);
  }

  #pullWaiting(connection: Connection): void {
    for (const reply of connection.waiting) {
      if (connection.bytes >= this.#connectionBytesMax) return;
      connection.waiting.delete(reply);
      this.#hold(reply, Math.min(reply.restBytes, expectedBytesMax));
      this.#link.send({ kind: "pull", serial: reply.serial });
    }
  }

  #hold(reply: Reply, bytes: number): void {
    reply.connection.bytes += bytes - reply.bytes;
    reply.bytes = bytes;
  }
}
