import type { Duplex } from "node:stream";
import { type SocketPlace, tcpKeepAliveMs } from "@quorate/common";

/** Bun's own socket. `write` says how much the system has taken. */
type Native = {
  write(bytes: Uint8Array): number;
  setNoDelay(isOn: boolean): void;
  setKeepAlive(isOn: boolean, idleMs: number): void;
  end(): void;
  close(): void;
};
type Handlers = Readonly<{
  data(socket: Native, chunk: Buffer): void;
  drain(): void;
  close(socket: Native, error?: NodeJS.ErrnoException): void;
}>;
declare const Bun: { connect(to: { hostname: string; port: number; socket: Handlers }): Promise<Native> } | undefined;

type Event = "data" | "error" | "close";

/**
 * Connects the single file, which Bun runs, without `node:net`: to load that is a fifth of a short command.
 * @returns undefined for all that is left to `node:net`: Node, names, paths, and saying why there is no connection.
 */
export async function openBunSocket(place: SocketPlace): Promise<Duplex | undefined> {
  if (typeof Bun === "undefined" || !("host" in place) || !/^\d+(?:\.\d+){3}$/.test(place.host)) return undefined;
  const socket = new BunSocket();
  try {
    socket.open(await Bun.connect({ hostname: place.host, port: place.port, socket: socket.handlers }));
  } catch {
    return undefined;
  }
  return socket as unknown as Duplex;
}

/** As much of a stream as a connection for calls uses. The windows of HTTP/2 limit what waits here. */
class BunSocket {
  writable = true;
  #native: Native | undefined;
  readonly #listeners: Partial<Record<Event, (value: unknown) => void>> = {};
  /** What has happened before anybody listened. */
  readonly #unheard: (readonly [Event, unknown])[] = [];
  readonly #unsent: { bytes: Uint8Array; written: (() => void) | undefined }[] = [];

  readonly handlers: Handlers = {
    data: (_, chunk) => this.#happen("data", chunk),
    drain: () => this.#send(),
    close: (_, error) => {
      this.writable = false;
      // As in Node, never inside the call that closes.
      queueMicrotask(() => {
        if (error?.code !== undefined) error.message = `${error.syscall} ${error.code}`; // in Node's words
        if (error) this.#happen("error", error);
        this.#happen("close", undefined);
      });
    },
  };

  open(native: Native): void {
    this.#native = native;
    native.setNoDelay(true);
    native.setKeepAlive(true, tcpKeepAliveMs);
  }

  on(event: Event, listener: (value: unknown) => void): void {
    this.#listeners[event] = listener;
    queueMicrotask(() => this.#tell());
  }

  write(bytes: Uint8Array, written?: () => void): void {
    if (this.#unsent.push({ bytes, written }) === 1) this.#send();
  }

  /** Only pieces of large messages are corked, and they may as well leave one by one. */
  cork(): void {}
  uncork(): void {}

  end(): void {
    this.writable = false;
    this.#send();
  }

  destroy(): void {
    this.writable = false;
    this.#unsent.length = 0;
    this.#native?.close();
  }

  #send(): void {
    for (let next = this.#unsent[0]; next !== undefined; next = this.#unsent[0]) {
      const taken = Math.max(this.#native?.write(next.bytes) ?? 0, 0);
      next.bytes = next.bytes.subarray(taken);
      if (next.bytes.length > 0) return;
      this.#unsent.shift();
      if (next.written !== undefined) queueMicrotask(next.written);
    }
    if (!this.writable) this.#native?.end();
  }

  #happen(event: Event, value: unknown): void {
    this.#unheard.push([event, value]);
    if (this.#listeners.close !== undefined) this.#tell();
  }

  #tell(): void {
    for (const [event, value] of this.#unheard.splice(0)) this.#listeners[event]?.(value);
  }
}
