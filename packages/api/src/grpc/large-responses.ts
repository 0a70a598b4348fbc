import type { CoreLink } from "@quorate/core/contract";
import type { WaitPorts } from "@quorate/core/tracing";
import { lengthOf } from "@quorate/state-machine";
import type { UnaryCall } from "@quorate/transport";
import { SendSpan } from "./send-span.js";

/** A call whose response can be sent in chunks. */
export type ChunkedResponseCall = Pick<UnaryCall, "isOver" | "peer" | "span" | "sendPiece" | "onDrain" | "onCancel">;

/**
 * The large responses of one connection: the bytes that are buffered or requested, and the responses that wait to pull.
 */
type Connection = { bytes: number; readonly waiting: Set<LargeResponse> };

type LargeResponse = {
  /** The request ID. */
  readonly serial: number;
  readonly connection: Connection;
  /** The size of the chunk that is buffered or requested, which counts toward the connection's limit. */
  bytes: number;
  remainingBytes: number;
  readonly span: SendSpan | undefined;
};

/** The size that is reserved for a chunk until it arrives. */
const expectedBytesMax = 1_048_576;

/**
 * Streams large responses from the core to their clients with backpressure. The next chunk is pulled when the previous
 * one has been written, and the chunks of one connection share a limit. So a client that stops reading holds only a
 * part of the memory for responses, and delays only itself.
 */
export class LargeResponses {
  readonly #link: CoreLink;
  readonly #ports: WaitPorts;
  readonly #connectionBytesMax: number;
  readonly #connections = new WeakMap<object, Connection>();
  readonly #responses = new Map<number, LargeResponse>();

  constructor(link: CoreLink, options: { responseBytes: number }, ports: WaitPorts) {
    this.#ports = ports;
    this.#link = link;
    this.#connectionBytesMax = options.responseBytes / 4;
  }

  /**
   * Receives a chunk from the core. The first chunk of a response is empty.
   * @param onEnded is called when the whole response has been written, or the client has cancelled.
   */
  receiveChunk(
    call: ChunkedResponseCall,
    chunk: Readonly<{ serial: number; parts: readonly Uint8Array[]; remainingBytes: number }>,
    onEnded: () => void,
  ): void {
    const { serial, parts, remainingBytes } = chunk;
    const response = this.#responses.get(serial) ?? this.#begin(call, serial, onEnded);
    response.remainingBytes = remainingBytes;
    this.#setHeldBytes(response, lengthOf(parts));
    if (response.bytes === 0 || call.sendPiece(parts, remainingBytes)) return this.#drained(response, onEnded);
    response.span?.blocked();
    this.#pullWaiting(response.connection);
  }

  /** True from the first chunk of a response until its last one has been written. */
  has(serial: number): boolean {
    return this.#responses.has(serial);
  }

  /** Releases a response that has completed, failed or been cancelled. */
  remove(serial: number): void {
    const response = this.#responses.size === 0 ? undefined : this.#responses.get(serial);
    if (response === undefined) return;
    this.#responses.delete(serial);
    response.span?.end();
    response.connection.waiting.delete(response);
    this.#setHeldBytes(response, 0);
    this.#pullWaiting(response.connection);
  }

  #begin(call: ChunkedResponseCall, serial: number, onEnded: () => void): LargeResponse {
    const connection = this.#connections.get(call.peer) ?? { bytes: 0, waiting: new Set<LargeResponse>() };
    const span = SendSpan.start(this.#ports, call);
    const response: LargeResponse = { serial, connection, bytes: 0, remainingBytes: 0, span };
    this.#connections.set(call.peer, connection);
    this.#responses.set(serial, response);
    call.onDrain(() => this.#drained(response, onEnded));
    call.onCancel(onEnded);
    return response;
  }

  #drained(response: LargeResponse, onEnded: () => void): void {
    if (!this.#responses.has(response.serial)) return;
    if (response.remainingBytes === 0) return onEnded();
    this.#setHeldBytes(response, 0);
    response.span?.blocked();
    response.connection.waiting.add(response);
    this.#pullWaiting(response.connection);
  }

  #pullWaiting(connection: Connection): void {
    for (const response of connection.waiting) {
      if (connection.bytes >= this.#connectionBytesMax) return;
      connection.waiting.delete(response);
      response.span?.resumed();
      this.#setHeldBytes(response, Math.min(response.remainingBytes, expectedBytesMax));
      this.#link.send({ kind: "pull", serial: response.serial });
    }
  }

  #setHeldBytes(response: LargeResponse, bytes: number): void {
    response.connection.bytes += bytes - response.bytes;
    response.bytes = bytes;
  }
}
