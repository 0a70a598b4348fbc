import type { Logger } from "@quorate/common";
import { encodeHeaders } from "../hpack/hpack-encoder.js";
import type { Application } from "../http2/application.js";
import { ErrorCode } from "../http2/protocol.js";
import type { RequestHead } from "../http2/request-head.js";
import type { Stream, StreamConsumer } from "../http2/stream.js";
import { BodyQueue, type BodySource } from "./body-queue.js";
import { chunkOverhead, Http2Call } from "./http2-call.js";
import type { HeaderPairs, HttpCalls } from "./http-call.js";
import { type HttpHandler, type HttpInfo, type ResponseSink, runHandler, sendResponse } from "./http-handler.js";

/** Hands requests of HTTP/2 connections to a Fetch-style handler. */
export class HttpApplication implements Application {
  private readonly handler: HttpHandler;
  /** The low-level handlers, which are offered each request before the Fetch-style `handler`. */
  private readonly calls: HttpCalls | undefined;
  private readonly logger: Logger;

  constructor(handler: HttpHandler, ports: { logger: Logger }, calls?: HttpCalls) {
    this.handler = handler;
    this.calls = calls;
    this.logger = ports.logger;
  }

  open(stream: Stream, head: RequestHead, isEnded: boolean): StreamConsumer {
    const request = requestOf(stream, head);
    if (this.calls !== undefined) {
      const call = new Http2Call(stream, request, { isEnded });
      stream.consumer = call;
      if (this.calls.handle(call)) return call;
    }
    const exchange = new HttpExchange(stream, isEnded);
    stream.consumer = exchange;
    void exchange.run(request, this.handler, this.logger);
    return exchange;
  }
}

/**
 * Converts HTTP/2 headers for an HTTP handler. It restores `grpc-timeout`, which is not among the metadata but which a
 * gateway needs.
 */
function requestOf(stream: Stream, head: RequestHead): { info: HttpInfo; headers: [string, string][] } {
  const host = head.authority ?? head.metadata.get("host");
  const headers = head.metadata.wireFields
    .filter(([name]) => name !== ":authority")
    .map(([name, value]): [string, string] => [name, value]);
  if (host !== undefined && head.authority !== undefined) headers.push(["host", host]);
  if (head.timeout !== undefined) headers.push(["grpc-timeout", head.timeout]);
  const info: HttpInfo = {
    ...stream.connection.peer,
    protocol: "HTTP/2",
    method: head.method,
    target: head.path,
    host,
  };
  return { info, headers };
}

/** Connection-specific headers, which HTTP/2 forbids. */
const connectionHeaders = new Set(["connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"]);

const continueBlock = encodeHeaders([[":status", "100"]]);

/** One request that is not gRPC, on one stream. */
class HttpExchange implements StreamConsumer, BodySource, ResponseSink {
  private readonly stream: Stream;
  private readonly abortController = new AbortController();
  private readonly body: BodyQueue | undefined;
  private resolveDrain: (() => void) | undefined;
  private isHead = false;
  private awaitsContinue = false;

  constructor(stream: Stream, isEnded: boolean) {
    this.stream = stream;
    if (!isEnded) this.body = new BodyQueue(this);
  }

  async run(
    { info, headers }: { info: HttpInfo; headers: HeaderPairs },
    handler: HttpHandler,
    logger: Logger,
  ): Promise<void> {
    this.isHead = info.method === "HEAD";
    const expectation = headers.find(([name]) => name === "expect")?.[1];
    this.awaitsContinue = expectation?.toLowerCase() === "100-continue";
    const { signal } = this.abortController;
    const response = await runHandler(handler, { info, headers, body: this.body?.stream, signal }, logger);
    await sendResponse(response, this, signal);
  }

  onDemand(): void {
    if (!this.awaitsContinue) return; // Otherwise flow control alone paces the client.
    this.awaitsContinue = false;
    if (!this.stream.areHeadersSent) this.stream.sendInterim(continueBlock);
  }

  onConsumed(bytes: number): void {
    this.stream.connection.reserveBytes(-bytes - chunkOverhead);
    this.stream.consumed(bytes);
  }

  onData(bytes: Buffer, start: number, end: number): void {
    if (this.stream.connection.reserveBytes(end - start + chunkOverhead))
      this.body?.push(Uint8Array.prototype.slice.call(bytes, start, end));
    else {
      this.stream.connection.reserveBytes(start - end - chunkOverhead);
      this.stream.reset(ErrorCode.ENHANCE_YOUR_CALM);
    }
  }

  onEnd(): void {
    this.body?.end();
  }

  onAbort(): void {
    this.abortController.abort();
    this.body?.fail(new DOMException("the client is gone", "AbortError"));
    this.onWritable();
  }

  onWritable(): void {
    this.resolveDrain?.();
    this.resolveDrain = undefined;
  }

  writeHead(status: number, headers: readonly (readonly [string, string])[], length: number | undefined): void {
    const fields: (readonly [string, string])[] = [[":status", String(status)]];
    for (const field of headers) if (!connectionHeaders.has(field[0])) fields.push(field);
    const isBodyless = status === 204 || status === 304;
    if (length !== undefined && !isBodyless && !headers.some(([name]) => name === "content-length")) {
      fields.push(["content-length", String(length)]);
    }
    this.stream.sendHeaders(encodeHeaders(fields), false);
  }

  write(chunk: Uint8Array): Promise<void> | undefined {
    if (this.isHead || this.stream.isLocalClosed) return undefined;
    this.stream.write(chunk);
    if (this.stream.push()) return undefined;
    return new Promise((resolve) => {
      this.resolveDrain = resolve;
    });
  }

  end(last?: Uint8Array): void {
    if (last !== undefined && !this.isHead) this.stream.write(last);
    this.stream.end(undefined);
  }

  abort(): void {
    this.stream.reset(ErrorCode.INTERNAL_ERROR);
  }
}
