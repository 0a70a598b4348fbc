import { writeSync } from "node:fs";
import type { Duplex } from "node:stream";

// Reads and writes that go past Node's streams, which take longer for a short message than the
// system does. Both look for parts of a socket that Node does not promise, and use the stream where
// those are missing (docs/decisions/0002-own-http2-engine.md).

type Handle = { readonly fd?: number; useUserBuffer?: (buffer: Uint8Array) => void };
type NodeSocket = Duplex & { readonly _handle?: Handle | null; readonly encrypted?: boolean };

const readBytes = 65_536;

/**
 * All sockets of a thread read into the same memory. TLS has its own, since it may hand over what
 * it has decrypted while a plain read is still being parsed.
 */
const landings: { plain?: Buffer; secure?: Buffer } = {};

/**
 * Hands over all that a socket reads from now on, beginning with what its stream holds already.
 * This is Node's option `onread`, which cannot be given for a socket that a server has accepted.
 * @param receive must not keep a chunk of 64 KiB: its memory is used again.
 */
export function readBare(socket: NodeSocket, receive: (chunk: Buffer) => void): void {
  socket.on("data", receive);
  const symbols = Object.getOwnPropertySymbols(socket);
  const buffer = symbols.find(({ description }) => description === "kBuffer");
  const callback = symbols.find(({ description }) => description === "kBufferCb");
  if (buffer === undefined || callback === undefined) return;
  while (socket.readableLength > 0 && !socket.destroyed) socket.read(); // arrives as "data"
  const handle = socket._handle;
  if (handle?.useUserBuffer === undefined) return;
  const kind = socket.encrypted === true ? "secure" : "plain";
  landings[kind] ??= Buffer.allocUnsafeSlow(readBytes);
  const landing = landings[kind];
  const memory = landing.buffer;
  const landed = (length: number): boolean => {
    const chunk = length === readBytes ? landing : Buffer.allocUnsafe(length);
    if (chunk !== landing) chunk.set(new Uint8Array(memory, 0, length));
    receive(chunk);
    return !socket.isPaused(); // False stops the reads, which a paused stream may have started to fill itself.
  };
  Object.assign(socket, { [buffer]: landing, [callback]: landed });
  handle.useUserBuffer(landing);
}

/** Gives bytes to the system at once, where a socket is plain and nothing waits in its stream. */
export class BareWriter {
  readonly #socket: NodeSocket;
  readonly #descriptor: number;

  /** @param socket is connected. */
  constructor(socket: NodeSocket) {
    const handle = socket._handle;
    const isPlain = socket.encrypted !== true && handle?.useUserBuffer !== undefined;
    this.#socket = socket;
    this.#descriptor = isPlain ? (handle.fd ?? -1) : -1;
  }

  /** @returns how many of the first `length` bytes the system has taken. The rest is for the stream. */
  write(bytes: Uint8Array, length: number): number {
    // A socket stops being writable before its descriptor is closed, and may name another file.
    if (this.#descriptor < 0 || !this.#socket.writable || this.#socket.writableLength > 0) return 0;
    try {
      return writeSync(this.#descriptor, bytes, 0, length);
    } catch {
      return 0; // The socket is full or broken: the stream finds that too, and waits or reports it.
    }
  }
}
