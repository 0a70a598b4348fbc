import { writeSync } from "node:fs";
import type { Duplex } from "node:stream";

// Socket reads and writes that bypass Node's streams, because for a short message the stream costs more than the system
// call. Both rely on undocumented internals of `net.Socket`, and fall back to the stream if those are missing
// (contributing/decisions/0002-own-http2-engine.md).

/** The native object behind a `net.Socket`. */
type Handle = { readonly fd?: number; useUserBuffer?: (buffer: Uint8Array) => void };
type NodeSocket = Duplex & { readonly _handle?: Handle | null; readonly encrypted?: boolean };

const readBufferBytes = 65_536;

/**
 * Read buffers that all sockets of a thread share. TLS sockets have a separate one, because they may deliver decrypted
 * data while a plaintext read is still being parsed.
 */
const readBuffers: { plain?: Buffer; secure?: Buffer } = {};

/**
 * Passes all further input of a socket to `receive`, beginning with the data that its stream has buffered.
 * This is Node's option `onread`, which cannot be given for a socket that a server has accepted.
 * @param receive must not retain a chunk of exactly 64 KiB, which is the shared read buffer. Shorter ones are copies.
 */
export function readDirectly(socket: NodeSocket, receive: (chunk: Buffer) => void): void {
  socket.on("data", receive);
  const symbols = Object.getOwnPropertySymbols(socket);
  const buffer = symbols.find(({ description }) => description === "kBuffer");
  const callback = symbols.find(({ description }) => description === "kBufferCb");
  if (buffer === undefined || callback === undefined) return;
  while (socket.readableLength > 0 && !socket.destroyed) socket.read(); // arrives as "data"
  const handle = socket._handle;
  if (handle?.useUserBuffer === undefined) return;
  const kind = socket.encrypted === true ? "secure" : "plain";
  readBuffers[kind] ??= Buffer.allocUnsafeSlow(readBufferBytes);
  const readBuffer = readBuffers[kind];
  const memory = readBuffer.buffer;
  const onRead = (length: number): boolean => {
    const chunk = length === readBufferBytes ? readBuffer : Buffer.allocUnsafe(length);
    if (chunk !== readBuffer) chunk.set(new Uint8Array(memory, 0, length));
    receive(chunk);
    // Returning false stops the reads. A paused stream may have restarted them to fill its own buffer.
    return !socket.isPaused();
  };
  Object.assign(socket, { [buffer]: readBuffer, [callback]: onRead });
  handle.useUserBuffer(readBuffer);
}

/** Writes directly to the file descriptor, if the socket is not TLS and its stream has no buffered output. */
export class DirectWriter {
  readonly #socket: NodeSocket;
  readonly #descriptor: number;

  /** @param socket is connected. */
  constructor(socket: NodeSocket) {
    const handle = socket._handle;
    const isPlain = socket.encrypted !== true && handle?.useUserBuffer !== undefined;
    this.#socket = socket;
    this.#descriptor = isPlain ? (handle.fd ?? -1) : -1;
  }

  /** @returns how many of the first `length` bytes were written. The caller must write the rest to the stream. */
  write(bytes: Uint8Array, length: number): number {
    // Node clears `writable` before it closes the descriptor, whose number may then be reused for another file.
    if (this.#descriptor < 0 || !this.#socket.writable || this.#socket.writableLength > 0) return 0;
    try {
      return writeSync(this.#descriptor, bytes, 0, length);
    } catch {
      return 0; // The socket is full or broken. The write to the stream will then wait or report the error.
    }
  }
}
