import type { HttpInfo } from "./http-handler.js";

/** Headers as name and value pairs. */
export type HeaderPairs = readonly (readonly [string, string])[];

/** Receives the body of a request. */
export interface BodyReader {
  /** `bytes` is valid only during the call. @returns false to pause the body until `resumeBody`. */
  chunk(bytes: Uint8Array): boolean;
  end(): void;
  /** The body is malformed or the client has disconnected. No other method is called afterwards. */
  fail(error: Error): void;
}

/**
 * A low-level HTTP request and its response. It avoids the objects and promises of the Fetch API, for endpoints with
 * high request rates. After the client has disconnected, the methods do nothing.
 */
export interface HttpCall {
  readonly info: HttpInfo;
  /**
   * Names in any case, in the order sent. HTTP/1.1 omits `Content-Length`, and passes the same array again while a
   * connection repeats its headers.
   */
  readonly headers: HeaderPairs;
  /**
   * True while an earlier response of an HTTP/1.1 pipeline occupies the socket. Output is then buffered without a
   * limit.
   */
  readonly isQueued?: boolean;
  /**
   * Starts reading the body, and sends `100 Continue` if the client expects it. A body that is never read is discarded.
   */
  readBody(reader: BodyReader): void;
  resumeBody(): void;
  /** Sends a complete response. Header names must be in lower case. */
  answer(status: number, headers: HeaderPairs, body: string | Uint8Array): void;
  /** Begins a streamed response. */
  head(status: number, headers: HeaderPairs): void;
  /**
   * Sends a chunk. On a WebSocket it is one message, unless `isPart` says that the next chunk continues it.
   * @returns false if the send buffer is full. The handler must then wait for `onDrain`.
   */
  write(text: string, options?: Readonly<{ isPart: boolean }>): boolean;
  onDrain(callback: () => void): void;
  end(): void;
  /** Registers a callback for when the client disconnects before the response is complete. */
  onGone(callback: () => void): void;
}

/** Is offered each request first. @returns false to leave the request, untouched, to the `HttpHandler`. */
export type HttpCallHandler = (call: HttpCall) => boolean;

/** The handlers of requests that bypass the Fetch API. */
export interface HttpCalls {
  readonly handle: HttpCallHandler;
  /**
   * Whether an HTTP/1.1 request to become a WebSocket is granted. It is then handled as a POST
   * whose body is made of the client's messages and never ends. Each chunk of the response is one
   * message. A request whose upgrade is not granted is served as an ordinary one.
   */
  upgrades(info: HttpInfo): boolean;
  /** Largest message of a WebSocket. */
  readonly webSocketBytesMax: number;
}
