import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { SocketBacklog } from "./socket-backlog.js";
import { type RawData, type WebSocket, WebSocketServer } from "ws";
import type { LimitLog } from "../limit-log.js";
import type { BodyReader, HeaderPairs, HttpCall, HttpCallHandler } from "./http-call.js";
import type { HttpInfo } from "./http-handler.js";

/** An upgrade request as `node:http` hands it over. */
export type Upgrade = Readonly<{ request: IncomingMessage; socket: Socket; head: Buffer; info: HttpInfo }>;

/** `write` returns false when more bytes than this are unsent. */
const highWaterBytes = 65_536;
/** The timeout of the closing handshake. */
const closeTimeoutMs = 1000;

/** Upgrades a connection and serves it as one request. An invalid WebSocket handshake gets status 400. */
export function openWebSocket(
  upgrade: Upgrade,
  calls: HttpCallHandler,
  limits: { messageBytesMax: number; log: LimitLog; backlog: SocketBacklog },
): void {
  const options = { noServer: true, maxPayload: limits.messageBytesMax, closeTimeout: closeTimeoutMs };
  const server = new WebSocketServer(options);
  server.handleUpgrade(upgrade.request, upgrade.socket, upgrade.head, (socket) => {
    socket.on("error", ({ code, message }: NodeJS.ErrnoException) => {
      if (code === "WS_ERR_UNSUPPORTED_MESSAGE_LENGTH")
        limits.log.connectionClosed("webSocketBytesMax", upgrade.info, message);
    });
    const call = new WebSocketCall(socket, upgrade, () => limits.backlog.recordWrite(upgrade.socket));
    if (!calls(call)) call.end();
  });
}

/**
 * Presents a WebSocket as one POST request. Each incoming message is a chunk of an endless request body, and each chunk
 * of the response is sent as a message. The response's status and headers are dropped.
 */
class WebSocketCall implements HttpCall {
  readonly info: HttpInfo;
  readonly #socket: WebSocket;
  readonly #onWrite: () => void;
  readonly #request: IncomingMessage;
  #reader: BodyReader | undefined;
  #onDrain: (() => void) | undefined;
  #onDisconnect: (() => void) | undefined;
  /**
   * Messages wait here while the socket is busy. In its queue, the header of each would keep another slab of Node's
   * buffer pool alive.
   */
  readonly #held: { text: string; isPart: boolean }[] = [];
  #heldLength = 0;
  /** The messages for which `#sent` is still to run. It does not run for a pong, so nothing may wait behind that alone. */
  #unwritten = 0;
  #isFull = false;
  #isEnded = false;

  constructor(socket: WebSocket, { request, info }: Upgrade, onWrite: () => void) {
    this.#onWrite = onWrite;
    this.#socket = socket;
    this.#request = request;
    this.info = { ...info, method: "POST", isWebSocket: true };
    socket.on("error", () => {}); // "close" follows
    socket.on("message", (data: RawData) => {
      if (this.#reader?.chunk(data as Buffer) === false) socket.pause();
    });
    socket.on("close", () => {
      if (this.#isEnded) return;
      this.#isEnded = true;
      this.#reader?.fail(new DOMException("the client is gone", "AbortError"));
      this.#onDisconnect?.();
    });
  }

  get headers(): HeaderPairs {
    const { rawHeaders } = this.#request;
    const pairs: [string, string][] = [];
    for (let i = 0; i < rawHeaders.length; i += 2) pairs.push([rawHeaders[i] as string, rawHeaders[i + 1] as string]);
    return pairs;
  }

  readBody(reader: BodyReader): void {
    this.#reader = reader;
  }

  resumeBody(): void {
    this.#socket.resume();
  }

  answer(_status: number, _headers: HeaderPairs, body: string | Uint8Array): void {
    this.write(typeof body === "string" ? body : Buffer.from(body).toString());
    this.end();
  }

  head(): void {}

  write(text: string, { isPart } = { isPart: false }): boolean {
    if (this.#isEnded) return true;
    this.#held.push({ text: isPart ? text : text.trimEnd(), isPart });
    this.#heldLength += text.length;
    const { bufferedAmount } = this.#socket;
    const isBusy = bufferedAmount > 0 && this.#unwritten > 0;
    if (!isBusy || bufferedAmount + this.#heldLength > highWaterBytes) this.#sendHeld();
    this.#isFull ||= this.#socket.bufferedAmount > highWaterBytes;
    return !this.#isFull;
  }

  #sendHeld(): void {
    if (this.#held.length === 0) return;
    this.#heldLength = 0;
    this.#unwritten += this.#held.length;
    for (const { text, isPart } of this.#held.splice(0)) this.#socket.send(text, { fin: !isPart }, () => this.#sent());
    this.#onWrite();
  }

  /**
   * Called when a message has been written. Signals a drain once the backlog has fallen to half the high-water mark.
   */
  #sent(): void {
    this.#unwritten--;
    this.#sendHeld();
    if (!this.#isFull || this.#socket.bufferedAmount > highWaterBytes / 2) return;
    this.#isFull = false;
    this.#onDrain?.();
  }

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  end(): void {
    this.#isEnded = true;
    this.#sendHeld();
    this.#socket.close();
  }

  onGone(callback: () => void): void {
    this.#onDisconnect = callback;
  }
}
