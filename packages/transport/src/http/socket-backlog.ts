import type { Socket } from "node:net";

/** A socket with output that its client has not read, and the time at which the backlog began. */
export type Backlogged = Readonly<{ socket: Socket; queuedBytes: number; stalledSinceMs: number }>;

/** Counts the unsent responses of HTTP/1.1 and WebSocket connections, which wait in their sockets. */
export class SocketBacklog {
  readonly #sockets = new Map<Socket, Backlogged>();
  readonly #nowMs: () => number;
  readonly #changed: (bytes: number) => void;

  /** @param changed receives the number of bytes by which the total has grown or shrunk. */
  constructor(nowMs: () => number, changed: (bytes: number) => void) {
    this.#nowMs = nowMs;
    this.#changed = changed;
  }

  get all(): Iterable<Backlogged> {
    return this.#sockets.values();
  }

  /** Call it after a write. The socket's unsent bytes then count until it has drained. */
  recordWrite(socket: Socket): void {
    if (!socket.writableNeedDrain) return;
    const known = this.#sockets.get(socket);
    if (known === undefined) {
      const remove = (): void => {
        socket.off("drain", remove).off("close", remove);
        this.remove(socket);
      };
      // This must run before the handler's own "drain" listener, which writes again.
      socket.prependListener("drain", remove).on("close", remove);
    }
    // Text is held twice: as a string, and encoded.
    const queuedBytes = 2 * socket.writableLength;
    this.#sockets.set(socket, { socket, queuedBytes, stalledSinceMs: known?.stalledSinceMs ?? this.#nowMs() });
    this.#changed(queuedBytes - (known?.queuedBytes ?? 0));
  }

  remove(socket: Socket): void {
    const known = this.#sockets.get(socket);
    if (known === undefined) return;
    this.#sockets.delete(socket);
    this.#changed(-known.queuedBytes);
  }
}
