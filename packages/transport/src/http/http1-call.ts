import type { IncomingMessage, ServerResponse } from "node:http";
import type { FlushScheduler } from "../flush-scheduler.js";
import { capitalized } from "./header-spelling.js";
import type { BodyReader, HeaderPairs, HttpCall } from "./http-call.js";
import type { HttpInfo } from "./http-handler.js";
import type { SocketBacklog } from "./socket-backlog.js";
import { bodyError, discardBody } from "./unwanted-body.js";

/** A longer body is written at once, so that little output waits where no limit counts it. */
const batchedBytesMax = 16_384;

type Http1Request = Readonly<{
  request: IncomingMessage;
  response: ServerResponse;
  info: HttpInfo;
  headers: HeaderPairs;
  awaitsContinue: boolean;
}>;

/**
 * Implements `HttpCall`, the low-level alternative to the Fetch API, for one HTTP/1.1 request.
 *
 * Short responses leave together at the end of the event loop iteration, as in HTTP/2. Writing each between two requests
 * costs a fifth more CPU time, because every write then wakes its client separately.
 */
export class Http1Call implements HttpCall {
  readonly info: HttpInfo;
  readonly headers: HeaderPairs;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #backlog: SocketBacklog;
  readonly #flushScheduler: FlushScheduler;
  /** The client has sent `Expect: 100-continue`, and has not been told to continue yet. */
  #awaitsContinue: boolean;
  #reader: BodyReader | undefined;
  #onDisconnect: (() => void) | undefined;
  /** Set once the handler has completed the response. It is the rest of the body, which `flush` writes. */
  #lastPart: string | Uint8Array | undefined;

  constructor(exchange: Http1Request, ports: { backlog: SocketBacklog; flushScheduler: FlushScheduler }) {
    this.info = exchange.info;
    this.headers = exchange.headers;
    this.#request = exchange.request;
    this.#response = exchange.response;
    this.#awaitsContinue = exchange.awaitsContinue;
    this.#backlog = ports.backlog;
    this.#flushScheduler = ports.flushScheduler;
  }

  get isQueued(): boolean {
    return this.#response.socket === null;
  }

  /** Called once a handler has accepted the request. From then on the handler is notified of a disconnect. */
  attachListeners(): void {
    const { request, response } = { request: this.#request, response: this.#response };
    request.on("error", () => {}); // Reported through `bodyFailed` or `onGone`.
    response.on("error", () => {}); // "close" follows
    response.on("close", () => {
      if (response.writableFinished) return;
      this.#failBody(new DOMException("the client is gone", "AbortError"));
      this.#onDisconnect?.();
    });
  }

  /** True for a GET without a response so far. Its client may half-close the socket and still read the response. */
  get isUnansweredGet(): boolean {
    return this.info.method === "GET" && !this.#response.headersSent;
  }

  get isReadingBody(): boolean {
    return this.#reader !== undefined && !this.#request.complete && !this.#response.writableEnded;
  }

  /** Called when the parser finds the body malformed. */
  bodyFailed(error: Error & { code?: string }): void {
    this.#response.shouldKeepAlive = false;
    this.#response.on("finish", () => this.#request.socket.destroySoon());
    this.#failBody(bodyError(error));
  }

  #failBody(error: Error): void {
    const reader = this.#reader;
    this.#reader = undefined;
    reader?.fail(error);
  }

  readBody(reader: BodyReader): void {
    this.#reader = reader;
    if (this.#awaitsContinue) {
      this.#awaitsContinue = false;
      this.#response.writeContinue();
    }
    this.#request.on("data", (chunk: Buffer) => {
      if (this.#reader?.chunk(chunk) === false) this.#request.pause();
    });
    this.#request.on("end", () => {
      const last = this.#reader;
      this.#reader = undefined;
      last?.end();
    });
  }

  resumeBody(): void {
    this.#request.resume();
  }

  answer(status: number, headers: HeaderPairs, body: string | Uint8Array): void {
    const response = this.#response;
    if (response.destroyed || response.headersSent) return;
    const length = Buffer.byteLength(body);
    response.writeHead(status, flattenHeaders(headers, ["Content-Length", String(length)], this.#awaitsContinue));
    this.#finish(body, length);
  }

  head(status: number, headers: HeaderPairs): void {
    const response = this.#response;
    if (response.destroyed || response.headersSent) return;
    response.writeHead(status, flattenHeaders(headers, [], this.#awaitsContinue));
  }

  write(text: string): boolean {
    const response = this.#response;
    if (response.destroyed || this.#lastPart !== undefined) return true;
    // Each text is a chunk of its own. Node merges the writes of a tick into one chunk unless the socket is corked already.
    const { socket } = response;
    if (socket?.writableCorked === 0) {
      socket.cork();
      this.#flushScheduler.add(this);
    }
    if (response.write(text)) return true;
    process.nextTick(() => this.flush());
    return false;
  }

  onDrain(callback: () => void): void {
    this.#response.on("drain", callback);
  }

  end(): void {
    if (this.#lastPart === undefined) this.#finish("", 0);
  }

  #finish(lastPart: string | Uint8Array, bytes: number): void {
    this.#lastPart = lastPart;
    if (this.#request.readableEnded && bytes <= batchedBytesMax) return this.#flushScheduler.add(this);
    this.flush();
    if (!this.#request.complete && !this.#awaitsContinue) discardBody(this.#request);
  }

  /** Passes the output so far to the socket. `#backlog` counts what stays there towards the listener's memory limit. */
  flush(): void {
    const response = this.#response;
    if (response.destroyed || response.writableEnded) return;
    if (this.#lastPart === undefined) response.socket?.uncork();
    else response.end(this.#lastPart);
    this.#backlog.recordWrite(this.#request.socket);
  }

  onGone(callback: () => void): void {
    this.#onDisconnect = callback;
  }
}

/** Node takes a flat list of names and values fastest. */
function flattenHeaders(headers: HeaderPairs, more: readonly string[], mustClose: boolean): string[] {
  const list: string[] = [];
  for (const [name, value] of headers) list.push(capitalized(name), value);
  list.push(...more);
  if (mustClose) list.push("Connection", "close"); // The client may or may not still send the body.
  return list;
}
