import type { Socket } from "node:net";

/** No handshake begins while this many handshake steps are scheduled, which bounds the delay for other work. */
const scheduledMax = 8;
/** A queued socket is read up to this size, because a disconnect becomes visible only after its data is read. */
const helloBytesMax = 4096;

type Ports = Readonly<{
  /** Runs `work` later, exactly once. */
  schedule(socket: Socket, work: () => void, step: "begin" | "finish"): void;
  /** Starts the handshake. The bytes received so far have been pushed back into the socket. */
  begin(socket: Socket): void;
}>;

/**
 * Queues TLS handshakes, so that a burst of new connections cannot monopolize the thread. Client addresses are served
 * round-robin, and clients that have disconnected are skipped. A handshake that is waiting for its client holds no
 * slot, so a slow client does not delay others.
 */
export class HandshakeQueue {
  readonly #ports: Ports;
  /** The waiting sockets of each client address, each with the function that begins its handshake. */
  readonly #byAddress = new Map<string, Map<Socket, () => void>>();
  /** The number of steps that have been passed to `schedule` and have not run yet. */
  #scheduled = 0;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** @param received what has been read from the socket. */
  add(socket: Socket, received: Buffer): void {
    const address = socket.remoteAddress ?? "";
    // The client's first bytes, which begin its TLS ClientHello.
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
    const waiting = this.#byAddress.getOrInsertComputed(address, () => new Map<Socket, () => void>());
    waiting.set(socket, () => {
      socket.off("readable", read).off("close", remove);
      if (!socket.readable) return void socket.destroy();
      socket.unshift(hello);
      this.#ports.begin(socket);
    });
    this.#scheduleNext();
  }

  /**
   * Schedules the last step of a handshake, in a slot that a new handshake would otherwise get. A fair scheduler
   * prefers new connections to one that has just used its share, so dozens would begin first, and on a slow CPU the
   * client would time out.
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
