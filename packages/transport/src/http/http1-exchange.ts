import type { IncomingMessage, ServerResponse } from "node:http";
import type { Logger } from "@quorate/common";
import { BodyQueue, type BodySource } from "./body-queue.js";
import { capitalized } from "./header-spelling.js";
import { type HttpHandler, type HttpInfo, type ResponseSink, runHandler, sendResponse } from "./http-handler.js";
import { bodyError, discardBody } from "./unwanted-body.js";

/** One HTTP/1.1 request through a Fetch-style handler. */
export class Http1Exchange implements BodySource, ResponseSink {
  private readonly request: IncomingMessage;
  private readonly response: ServerResponse;
  private readonly abortController = new AbortController();
  private readonly body: BodyQueue | undefined;
  /** The client has sent `Expect: 100-continue`, and has not been told to continue yet. */
  private awaitsContinue: boolean;
  /** True once the handler has begun to read the body. */
  private isStarted = false;
  /** Body bytes that have arrived and that the handler has not read yet. */
  private waitingBytes = 0;

  constructor(request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean) {
    this.request = request;
    this.response = response;
    this.awaitsContinue = awaitsContinue;
    const { headers } = request;
    const hasBody = headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
    if (hasBody) this.body = new BodyQueue(this);
    response.on("close", () => {
      if (!response.writableFinished) this.onDisconnect();
    });
    response.on("error", () => {}); // "close" follows
    request.on("error", () => {}); // Reported through `bodyFailed` or `onDisconnect`.
  }

  /** True while the body is incomplete. */
  get isReadingBody(): boolean {
    return this.body !== undefined && !this.request.complete && !this.response.writableEnded;
  }

  get hasResponded(): boolean {
    return this.response.headersSent;
  }

  async run(handler: HttpHandler, info: HttpInfo, logger: Logger): Promise<void> {
    const { request } = this;
    const headers: [string, string][] = [];
    for (let i = 0; i < request.rawHeaders.length; i += 2) {
      headers.push([request.rawHeaders[i] as string, request.rawHeaders[i + 1] as string]);
    }
    const { signal } = this.abortController;
    const response = await runHandler(handler, { info, headers, body: this.body?.stream, signal }, logger);
    await sendResponse(response, this, signal);
  }

  /** Called when the parser finds the body malformed. The handler gets the error from its next read, and responds. */
  bodyFailed(error: Error & { code?: string }): void {
    this.body?.fail(bodyError(error));
    this.response.shouldKeepAlive = false;
    this.response.on("finish", () => this.request.socket.destroySoon());
  }

  private onDisconnect(): void {
    this.abortController.abort();
    this.body?.fail(new DOMException("the client is gone", "AbortError"));
  }

  onDemand(): void {
    if (this.awaitsContinue) {
      this.awaitsContinue = false;
      if (!this.response.headersSent) this.response.writeContinue();
    }
    if (this.isStarted) {
      this.request.resume();
      return;
    }
    this.isStarted = true;
    this.request.on("data", (chunk: Buffer) => {
      this.waitingBytes += chunk.length;
      if (this.waitingBytes > 65_536) this.request.pause();
      this.body?.push(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    });
    this.request.on("end", () => this.body?.end());
  }

  onConsumed(bytes: number): void {
    this.waitingBytes -= bytes;
  }

  writeHead(status: number, headers: readonly (readonly [string, string])[], length: number | undefined): void {
    const { response } = this;
    if (response.destroyed || response.headersSent) return;
    const fields: Record<string, string | string[]> = {};
    for (const [name, value] of headers) {
      const known = fields[name];
      fields[name] = known === undefined ? value : [...(Array.isArray(known) ? known : [known]), value];
    }
    const isBodyless = status === 204 || status === 304;
    if (length !== undefined && !isBodyless && fields["content-length"] === undefined)
      fields["content-length"] = String(length);
    if (this.awaitsContinue) fields.connection = "close"; // The client may or may not still send the body.
    response.writeHead(
      status,
      Object.fromEntries(Object.entries(fields).map(([name, value]) => [capitalized(name), value])),
    );
  }

  write(chunk: Uint8Array): Promise<void> | undefined {
    const { response } = this;
    if (response.destroyed || response.write(chunk)) return undefined;
    return new Promise((resolve) => {
      const done = (): void => {
        response.off("drain", done);
        response.off("close", done);
        resolve();
      };
      response.on("drain", done);
      response.on("close", done);
    });
  }

  end(last?: Uint8Array): void {
    if (!this.response.destroyed) this.response.end(last);
    if (!this.request.complete && !this.awaitsContinue) discardBody(this.request);
  }

  abort(): void {
    this.response.destroy();
  }
}
