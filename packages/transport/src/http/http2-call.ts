import { encodeHeaders } from "../hpack/hpack-encoder.js";
import { ErrorCode } from "../http2/protocol.js";
import type { Stream, StreamConsumer } from "../http2/stream.js";
import type { BodyReader, HeaderPairs, HttpCall } from "./http-call.js";
import type { HttpInfo } from "./http-handler.js";

const continueBlock = encodeHeaders([[":status", "100"]]);

/** The memory overhead charged for each buffered chunk, so that many tiny chunks cannot evade the limits. */
export const chunkOverhead = 256;

/** A body may be this much larger than the gRPC message that it encodes. */
const jsonSizeFactor = 2;

/** Implements `HttpCall`, the low-level alternative to the Fetch API, for one HTTP/2 request. */
export class Http2Call implements HttpCall, StreamConsumer {
  readonly info: HttpInfo;
  readonly headers: HeaderPairs;
  readonly #stream: Stream;
  #awaitsContinue: boolean;
  #reader: BodyReader | undefined;
  /** Chunks that arrived while reading was paused. The flow-control window bounds them. */
  #waiting: Uint8Array[] = [];
  #isPaused = true;
  #isEnded: boolean;
  /**
   * True if the body has a declared length and is treated like one gRPC message: if it exceeds the stream's window, it
   * waits until the listener grants memory for all of it (see `Admission`). Otherwise the window is replenished as the
   * body is read.
   */
  #isMessage = false;
  #onDrain: (() => void) | undefined;
  #onDisconnect: (() => void) | undefined;

  constructor(stream: Stream, request: { info: HttpInfo; headers: HeaderPairs }, options: { isEnded: boolean }) {
    this.info = request.info;
    this.headers = request.headers;
    this.#stream = stream;
    this.#isEnded = options.isEnded;
    const expectation = request.headers.find(([name]) => name === "expect")?.[1];
    this.#awaitsContinue = expectation?.toLowerCase() === "100-continue";
  }

  readBody(reader: BodyReader): void {
    this.#reader = reader;
    if (this.#awaitsContinue && !this.#stream.areHeadersSent) this.#stream.sendInterim(continueBlock);
    this.#awaitsContinue = false;
    this.#expectBody();
    this.resumeBody();
  }

  /** Decides whether the body is treated as one message (`#isMessage`), and if so announces its size to the stream. */
  #expectBody(): void {
    const stream = this.#stream;
    const bytesMax = jsonSizeFactor * stream.connection.engine.limits.maxReceiveBytes;
    this.#isMessage = !this.#isEnded && stream.contentLength > 0 && stream.contentLength <= bytesMax;
    if (!this.#isMessage) return;
    stream.expectMessage(stream.contentLength);
    stream.reviewWindow();
  }

  resumeBody(): void {
    this.#isPaused = false;
    while (this.#waiting.length > 0 && !this.#isPaused) {
      const chunk = this.#waiting.shift() as Uint8Array;
      this.#stream.connection.reserveBytes(-chunk.length - chunkOverhead);
      this.#deliver(chunk);
    }
    if (this.#isEnded && this.#waiting.length === 0 && !this.#isPaused) this.#endBody();
  }

  #deliver(chunk: Uint8Array): void {
    if (!this.#isMessage) this.#stream.consumed(chunk.length);
    if (this.#reader?.chunk(chunk) === false) this.#isPaused = true;
  }

  #endBody(): void {
    const reader = this.#reader;
    this.#reader = undefined;
    reader?.end();
  }

  onData(bytes: Buffer, start: number, end: number): void {
    if (!this.#isPaused) return this.#deliver(bytes.subarray(start, end));
    const { connection } = this.#stream;
    if (connection.reserveBytes(end - start + chunkOverhead)) {
      this.#waiting.push(Uint8Array.prototype.slice.call(bytes, start, end));
      return;
    }
    connection.reserveBytes(start - end - chunkOverhead);
    this.#stream.reset(ErrorCode.ENHANCE_YOUR_CALM);
  }

  onEnd(): void {
    this.#isEnded = true;
    // The body keeps its memory grant until the response ends.
    this.#stream.endMessage({ isHandled: true });
    if (!this.#isPaused) this.#endBody();
  }

  /** Resets a request whose client has stalled in the middle of its body while others wait for its memory. */
  onEvict(): void {
    const { engine, peer } = this.#stream.connection;
    engine.limitLog.streamClosed("stalledRequestMs", peer, "the client stopped sending a request body");
    this.#stream.reset(ErrorCode.ENHANCE_YOUR_CALM);
  }

  onAbort(): void {
    this.#stream.releaseMemoryGrant();
    this.#dropWaiting();
    const reader = this.#reader;
    this.#reader = undefined;
    reader?.fail(new DOMException("the client is gone", "AbortError"));
    this.#onDisconnect?.();
  }

  onWritable(): void {
    this.#onDrain?.();
  }

  answer(status: number, headers: HeaderPairs, body: string | Uint8Array): void {
    const bytes = Buffer.from(body);
    this.head(status, [...headers, ["content-length", String(bytes.length)]]);
    this.#stream.write(bytes);
    this.end();
  }

  head(status: number, headers: HeaderPairs): void {
    if (!this.#stream.areHeadersSent)
      this.#stream.sendHeaders(encodeHeaders([[":status", String(status)], ...headers]), false);
  }

  write(text: string): boolean {
    if (this.#stream.isLocalClosed) return true;
    this.#stream.write(Buffer.from(text));
    return this.#stream.push();
  }

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  end(): void {
    this.#stream.releaseMemoryGrant();
    this.#isMessage = false;
    this.#stream.end(undefined);
    // The rest of the request body is discarded as it arrives.
    this.#dropWaiting();
    this.#reader = undefined;
    this.#isPaused = false;
  }

  onGone(callback: () => void): void {
    this.#onDisconnect = callback;
  }

  #dropWaiting(): void {
    for (const chunk of this.#waiting.splice(0)) {
      this.#stream.connection.reserveBytes(-chunk.length - chunkOverhead);
      this.#stream.consumed(chunk.length);
    }
  }
}
