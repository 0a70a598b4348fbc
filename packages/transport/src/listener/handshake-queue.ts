import type { Socket } from "node:net";

/** No handshake begins while so many wait for the thread, to begin or to finish. Other work waits behind no more than these. */
const scheduledMax = 8;
/** A waiting socket is read up to this size, because its end shows only after its data. */
const helloBytesMax = 4096;

type Ports = Readonly<{
  /** Runs `work` later, exactly once. */
  schedule(socket: Socket, work: () => void, step: "begin" | "finish"): void;
  /** Gets a socket with all that it has received still unread. */
  begin(socket: Socket): void;
}>;

/**
 * TLS handshakes that have not begun. Addresses take turns, and a client that has left is skipped. A handshake that
 * waits for its client occupies no place here, so a slow client delays nobody.
 */
export class HandshakeQueue {
  readonly #ports: Ports;
  readonly #byAddress = new Map<string, Map<Socket, () => void>>();
  #scheduled = 0;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** @param received what has been read from the socket. */
  add(socket: Socket, received: Buffer): void {
    const address = socket.remoteAddress ?? "";
    let hello = received;
    const read = (): void => {
      while (hello.length < helloBytesMax) {
        const chunk = socket.read() as Buffer | null;
        if (chunk === null) return;
        hello = Buffer.concat([hello, chunk]);
      }
    };
    const remove = (): void => this.#remove(address, socket);
    socket.on("readable", read).on("close", remove);
    const waiting = this.#byAddress.get(address) ?? new Map<Socket, () => void>();
    this.#byAddress.set(address, waiting);
    waiting.set(socket, () => {
      socket.off("readable", read).off("close", remove);
      if (!socket.readable) return void socket.destroy();
      socket.unshift(hello);
      this.#ports.begin(socket);
    });
    this.#scheduleNext();
  }

  /**
   * Schedules the last step of a handshake, which takes the place of a new one. A fair scheduler prefers new connections
   * to one that has just used its share, so dozens would begin first, and on a slow core its client would give up.
   */
  finish(socket: Socket, work: () => void): void {
    this.#schedule(socket, work, "finish");
  }

  #remove(address: string, socket: Socket): void {
    const waiting = this.#byAddress.get(address);
    if (waiting?.delete(socket) && waiting.size === 0) this.#byAddress.delete(address);
  }

  #scheduleNext(): void {
    const [first] = this.#byAddress;
    if (first === undefined || this.#scheduled >= scheduledMax) return;
    const [address, waiting] = first;
    const [socket, begin] = waiting.entries().next().value as [Socket, () => void];
    this.#byAddress.delete(address);
    this.#byAddress.set(address, waiting);
    this.#remove(address, socket);
    this.#schedule(socket, begin, "begin");
  }

  #schedule(socket: Socket, work: () => void, step: "begin" | "finish"): void {
    this.#scheduled++;
    const run = (): void => {
      this.#scheduled--;
      work();
      this.#scheduleNext();
    };
    this.#ports.schedule(socket, run, step);
  }
}
