import type { IncomingMessage, ServerResponse } from "node:http";
import { capitalized } from "./header-spelling.js";
import type { BodyReader, HeaderPairs, HttpCall } from "./http-call.js";
import type { HttpInfo } from "./http-handler.js";
import type { SocketBacklog } from "./socket-backlog.js";
import { bodyError, discardBody } from "./unwanted-body.js";

/** Implements `HttpCall`, the low-level alternative to the Fetch API, for one HTTP/1.1 request. */
export class Http1Call implements HttpCall {
  readonly info: HttpInfo;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #backlog: SocketBacklog;
  /** The client has sent `Expect: 100-continue`, and has not been told to continue yet. */
  #awaitsContinue: boolean;
  #reader: BodyReader | undefined;
  #onDisconnect: (() => void) | undefined;

  constructor(
    exchange: { request: IncomingMessage; response: ServerResponse },
    info: HttpInfo,
    options: { awaitsContinue: boolean; backlog: SocketBacklog },
  ) {
    this.info = info;
    this.#request = exchange.request;
    this.#response = exchange.response;
    this.#backlog = options.backlog;
    this.#awaitsContinue = options.awaitsContinue;
  }

  get headers(): HeaderPairs {
    const { rawHeaders } = this.#request;
    const pairs: [string, string][] = [];
    for (let i = 0; i < rawHeaders.length; i += 2) pairs.push([rawHeaders[i] as string, rawHeaders[i + 1] as string]);
    return pairs;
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
    // `#backlog` counts unsent bytes towards the listener's memory limit, so it learns of each write below.
    const length = Buffer.byteLength(body);
    response.writeHead(status, flattenHeaders(headers, ["Content-Length", String(length)], this.#awaitsContinue));
    response.end(body);
    this.#backlog.recordWrite(this.#request.socket);
    this.#discardBody();
  }

  head(status: number, headers: HeaderPairs): void {
    const response = this.#response;
    if (response.destroyed || response.headersSent) return;
    response.writeHead(status, flattenHeaders(headers, [], this.#awaitsContinue));
  }

  write(text: string): boolean {
    const response = this.#response;
    if (response.destroyed) return true;
    // Each text is a chunk of its own. Node merges the writes of a tick into one chunk unless the socket is corked already.
    const { socket } = response;
    if (socket?.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    if (response.write(text)) return true;
    process.nextTick(() => this.#backlog.recordWrite(this.#request.socket));
    return false;
  }

  onDrain(callback: () => void): void {
    this.#response.on("drain", callback);
  }

  end(): void {
    if (!this.#response.destroyed) this.#response.end();
    this.#discardBody();
  }

  onGone(callback: () => void): void {
    this.#onDisconnect = callback;
  }

  #discardBody(): void {
    if (!this.#request.complete && !this.#awaitsContinue) discardBody(this.#request);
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
