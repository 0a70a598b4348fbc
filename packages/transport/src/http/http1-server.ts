import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Clock, Logger } from "@quorate/common";
import type { PeerInfo } from "../http2/engine.js";
import type { LimitLog } from "../limit-log.js";
import type { Limits } from "../limits.js";
import { HeadNormalizer, normalizeInput } from "./head-normalizer.js";
import { responseForParseError, badRequest, unknownCoding } from "./http1-errors.js";
import { Http1Exchange } from "./http1-exchange.js";
import { Http1Call } from "./http1-call.js";
import type { HttpCalls } from "./http-call.js";
import type { HttpHandler, HttpInfo } from "./http-handler.js";
import { nodeHttp } from "./node-http.js";
import { PipelineLimiter } from "./pipeline-limiter.js";
import type { SocketBacklog } from "./socket-backlog.js";
import { requestsUpgradedIf } from "./upgrade-choice.js";

/** Replaces a method that Node's parser would reject. Only the first request of a connection is rewritten. */
const substituteMethod = "SOURCE";

/** How long a connection stays open for a pending response after the client has half-closed it. */
const halfClosedMs = 1000;

type Http1Ports = Readonly<{ logger: Logger; clock: Clock; limitLog: LimitLog; backlog: SocketBacklog }>;

/** The errors of Node's server that stand for one of our limits. */
const limitOfError: Readonly<Record<string, keyof Limits>> = {
  HPE_HEADER_OVERFLOW: "maxHeaderListBytes",
  ERR_HTTP_REQUEST_TIMEOUT: "headersMs",
};

/** A request whose response is not yet complete. */
type ActiveRequest = Pick<Http1Exchange, "isReadingBody" | "bodyFailed">;

/**
 * Serves HTTP/1.1 with `node:http` on sockets that the listener has accepted. Invalid requests get the same responses
 * as from Go's server.
 */
export class Http1Server {
  private readonly handler: HttpHandler;
  /** The low-level handlers, which are offered each request before the Fetch-style `handler`. */
  private readonly calls: HttpCalls | undefined;
  private readonly logger: Logger;
  private readonly limits: Limits;
  private server: Server | undefined;
  private readonly peers = new WeakMap<Socket, PeerInfo>();
  private readonly pipelines = new WeakMap<Socket, PipelineLimiter>();
  /** For each socket, a function that stops the repair of bare line feeds in its request heads. */
  private readonly stopNormalizing = new WeakMap<Socket, () => void>();
  /** The original method of a connection's first request, if `substituteMethod` has replaced it. */
  private readonly methods = new WeakMap<Socket, string>();
  private readonly activeRequests = new Map<Socket, ActiveRequest>();
  private readonly respondedMs = new WeakMap<Socket, number>();
  private readonly upgraded = new WeakSet<Socket>();
  private readonly ports: Http1Ports;
  private isStopping = false;

  constructor(handler: HttpHandler, limits: Limits, ports: Http1Ports, calls?: HttpCalls) {
    this.handler = handler;
    this.calls = calls;
    this.limits = limits;
    this.ports = ports;
    this.logger = ports.logger;
  }

  /** Serves a socket from which `bytes` have been read already. */
  accept(socket: Socket, bytes: Buffer, peer: PeerInfo): void {
    this.peers.set(socket, peer);
    socket.on("close", () => this.activeRequests.delete(socket));
    const [known, method] = knownMethod(bytes);
    if (method !== undefined) this.methods.set(socket, method);
    const normalizer = new HeadNormalizer();
    if (known.length > 0) for (const chunk of normalizer.normalize(known).reverse()) socket.unshift(chunk);
    this.server ??= this.createServer();
    this.server.emit("connection", socket);
    this.stopNormalizing.set(socket, normalizeInput(socket, normalizer));
    this.pipelines.set(socket, new PipelineLimiter(socket));
    socket.allowHalfOpen = true;
    socket.on("end", () => this.onHalfClose(socket));
    socket.resume();
  }

  /**
   * The time at which the connection's last response ended, or `initialMs` before the first. Undefined during a
   * request, and for a WebSocket.
   */
  idleSinceMs(socket: Socket, initialMs: number): number | undefined {
    if (this.activeRequests.has(socket) || this.upgraded.has(socket) || socket.writableLength > 0) return undefined;
    return this.respondedMs.get(socket) ?? initialMs;
  }

  /**
   * A probe such as `printf ... | nc` half-closes and still reads the response. Otherwise a half-close is a disconnect.
   */
  private onHalfClose(socket: Socket): void {
    const exchange = this.activeRequests.get(socket);
    if (
      exchange instanceof Http1Call
        ? exchange.isUnansweredGet
        : exchange instanceof Http1Exchange && !exchange.hasResponded
    ) {
      const timer = this.ports.clock.after(halfClosedMs, () => socket.end());
      socket.once("close", () => timer.cancel());
    } else socket.end();
  }

  /** Node's server, which is made for the first connection that needs it. */
  private createServer(): Server {
    const { limits } = this;
    const server = nodeHttp().createServer({
      maxHeaderSize: limits.maxHeaderListBytes,
      headersTimeout: limits.headersMs,
      requestTimeout: 0, // a watch through HTTP may last
      keepAliveTimeout: limits.idleMs,
      connectionsCheckingInterval: 1000,
      requireHostHeader: false, // Checked in `rejectionOf`.
      IncomingMessage: requestsUpgradedIf((request) => this.mayUpgrade(request)),
    });
    server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) =>
      this.serveUpgrade(request, socket, head),
    );
    server.on("request", (request, response) => this.serve(request, response, "none"));
    server.on("checkContinue", (request, response) => this.serve(request, response, "continue"));
    server.on("checkExpectation", (request, response) => this.serve(request, response, "other"));
    server.on("connect", (request: IncomingMessage, socket: Socket) => this.serveConnect(request, socket));
    server.on("clientError", (error: Error, socket: Socket) => this.onClientError(error, socket));
    Object.assign(server, { httpAllowHalfOpen: true }); // decided in `onHalfClose`
    server.maxHeadersCount = 0; // No limit, because `maxHeaderSize` bounds the bytes.
    server.emit("listening"); // Starts Node's periodic check for timed-out requests.
    return server;
  }

  /** Closes idle connections, the others after their running request. */
  stop(): void {
    this.isStopping = true;
    this.server?.close(); // Closes idle connections. Without a callback, the "not running" error is dropped.
  }

  private serve(request: IncomingMessage, response: ServerResponse, expectation: "none" | "continue" | "other"): void {
    const { socket } = request;
    const peer = this.peers.get(socket) as PeerInfo;
    const rejection = rejectionOf(request);
    if (rejection !== undefined) {
      socket.end(rejection);
      return;
    }
    if (expectation === "other" && request.headers.expect !== "") {
      response.writeHead(417, { Connection: "close", "Content-Length": 0 }).end();
      return;
    }
    const method = this.methods.get(socket) ?? request.method ?? "";
    this.methods.delete(socket);
    const info = infoOf(request, peer, method);
    const awaitsContinue = expectation === "continue";
    if (this.isStopping) response.shouldKeepAlive = false;
    if (this.calls !== undefined && this.tryCallHandler(this.calls, { request, response }, info, awaitsContinue))
      return;
    const exchange = new Http1Exchange(request, response, awaitsContinue);
    this.trackRequest(socket, response, exchange);
    void exchange.run(this.handler, info, this.logger);
  }

  /** Offers the request to the `HttpCallHandler`. @returns whether the handler accepted it. */
  private tryCallHandler(
    calls: HttpCalls,
    exchange: { request: IncomingMessage; response: ServerResponse },
    info: HttpInfo,
    awaitsContinue: boolean,
  ): boolean {
    const call = new Http1Call(exchange, info, { awaitsContinue, backlog: this.ports.backlog });
    if (!calls.handle(call)) return false;
    call.attachListeners();
    this.trackRequest(exchange.request.socket, exchange.response, call);
    return true;
  }

  private trackRequest(socket: Socket, response: ServerResponse, exchange: ActiveRequest): void {
    this.activeRequests.set(socket, exchange);
    this.pipelines.get(socket)?.add(response);
    response.on("close", () => {
      if (this.activeRequests.get(socket) !== exchange) return;
      this.activeRequests.delete(socket);
      this.respondedMs.set(socket, this.ports.clock.monotonicMs());
      if (this.isStopping) socket.end();
    });
  }

  private serveConnect(request: IncomingMessage, socket: Socket): void {
    const response = new (nodeHttp().ServerResponse)(request);
    response.shouldKeepAlive = false;
    response.assignSocket(socket);
    response.on("finish", () => socket.end());
    this.serve(request, response, "none");
  }

  private mayUpgrade(request: IncomingMessage): boolean {
    if (this.calls === undefined || this.isStopping || rejectionOf(request) !== undefined) return false;
    if (request.method !== "GET" || request.headers.upgrade?.toLowerCase() !== "websocket") return false;
    return this.calls.upgrades(infoOf(request, this.peers.get(request.socket) as PeerInfo, "GET"));
  }

  /** The WebSocket library is loaded on first use, to keep it out of the startup time. */
  private serveUpgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    this.upgraded.add(socket);
    this.stopNormalizing.get(socket)?.();
    const calls = this.calls as HttpCalls;
    const info = infoOf(request, this.peers.get(socket) as PeerInfo, "GET");
    socket.on("error", () => {}); // "close" follows
    void import("./web-socket-call.js").then(({ openWebSocket }) =>
      openWebSocket({ request, socket, head, info }, calls.handle, {
        messageBytesMax: calls.webSocketBytesMax,
        log: this.ports.limitLog,
        backlog: this.ports.backlog,
      }),
    );
  }

  private onClientError(error: Error & { code?: string }, socket: Socket): void {
    const limit = limitOfError[error.code ?? ""];
    if (limit !== undefined && socket.writable) this.ports.limitLog.connectionClosed(limit, socket, error.message);
    const exchange = this.activeRequests.get(socket);
    if (exchange?.isReadingBody) return exchange.bodyFailed(error);
    if (exchange !== undefined || !socket.writable) {
      socket.destroy();
      return;
    }
    const response = responseForParseError(error);
    if (response === undefined) socket.destroy();
    else socket.end(response);
  }
}

function infoOf(request: IncomingMessage, peer: PeerInfo, method: string): HttpInfo {
  return {
    ...peer,
    protocol: request.httpVersion === "1.0" ? "HTTP/1.0" : "HTTP/1.1",
    method,
    target: request.url ?? "",
    host: request.headers.host,
  };
}

/** The error response for a request that Go's server rejects but Node's accepts. */
function rejectionOf(request: IncomingMessage): string | undefined {
  const coding = request.headers["transfer-encoding"];
  if (coding !== undefined && coding.toLowerCase() !== "chunked") return unknownCoding();
  if (request.httpVersion === "1.0") return undefined;
  const { rawHeaders } = request;
  let hosts = 0;
  for (let i = 0; i < rawHeaders.length; i += 2) if (rawHeaders[i]?.toLowerCase() === "host") hosts++;
  if (hosts === 0) return badRequest("missing required Host header");
  return hosts > 1 ? badRequest(undefined) : undefined;
}

/**
 * Go accepts any token as a method, but Node's parser only a fixed list.
 * @returns the bytes with `substituteMethod` in place of such a method, and the original method if it was replaced.
 */
function knownMethod(bytes: Buffer): readonly [Buffer, string | undefined] {
  const end = bytes.indexOf(0x20);
  if (end <= 0) return [bytes, undefined];
  const method = bytes.toString("latin1", 0, end);
  if (/^[A-Z-]+$/.test(method)) return [bytes, undefined];
  if (!/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(method)) return [bytes, undefined];
  return [Buffer.concat([Buffer.from(substituteMethod), bytes.subarray(end)]), method];
}
