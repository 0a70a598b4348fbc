import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Clock, Logger } from "@quorate/common";
import type { FlushScheduler } from "../flush-scheduler.js";
import type { PeerInfo } from "../http2/engine.js";
import type { LimitLog } from "../limit-log.js";
import type { Limits } from "../limits.js";
import { HeadNormalizer, normalizeInput } from "./head-normalizer.js";
import { isHeader } from "./header-spelling.js";
import { responseForParseError, badRequest, unknownCoding } from "./http1-errors.js";
import { Http1Exchange } from "./http1-exchange.js";
import { Http1Call } from "./http1-call.js";
import type { HttpCalls } from "./http-call.js";
import type { HttpHandler, HttpInfo } from "./http-handler.js";
import { nodeHttp } from "./node-http.js";
import { PipelineLimiter } from "./pipeline-limiter.js";
import { RepeatedHeaders } from "./repeated-headers.js";
import type { SocketBacklog } from "./socket-backlog.js";
import { requestsUpgradedIf } from "./upgrade-choice.js";

/** Replaces a method that Node's parser would reject. Only the first request of a connection is rewritten. */
const substituteMethod = "SOURCE";

/** How long a connection stays open for a pending response after the client has half-closed it. */
const halfClosedMs = 1000;

type Http1Ports = Readonly<{
  logger: Logger;
  clock: Clock;
  limitLog: LimitLog;
  backlog: SocketBacklog;
  flushScheduler: FlushScheduler;
}>;

/** The errors of Node's server that stand for one of our limits. */
const limitOfError: Readonly<Record<string, keyof Limits>> = {
  HPE_HEADER_OVERFLOW: "maxHeaderListBytes",
  ERR_HTTP_REQUEST_TIMEOUT: "headersMs",
};

/** A request whose response is not yet complete. */
type ActiveRequest = Pick<Http1Exchange, "isReadingBody" | "bodyFailed">;

/** The state of one socket. */
type Http1Connection = {
  readonly socket: Socket;
  readonly peer: PeerInfo;
  readonly pipeline: PipelineLimiter;
  readonly headers: RepeatedHeaders;
  /** Stops the repair of bare line feeds in the request heads. */
  readonly stopNormalizing: () => void;
  /** The original method of the first request, if `substituteMethod` has replaced it. */
  firstMethod: string | undefined;
  activeRequest: ActiveRequest | undefined;
  respondedMs: number | undefined;
  isUpgraded: boolean;
};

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
  private readonly connections = new WeakMap<Socket, Http1Connection>();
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
    const [known, firstMethod] = knownMethod(bytes);
    const normalizer = new HeadNormalizer();
    if (known.length > 0) for (const chunk of normalizer.normalize(known).reverse()) socket.unshift(chunk);
    this.server ??= this.createServer();
    this.server.emit("connection", socket);
    const connection: Http1Connection = {
      socket,
      peer,
      stopNormalizing: normalizeInput(socket, normalizer),
      pipeline: new PipelineLimiter(socket),
      headers: new RepeatedHeaders(),
      firstMethod,
      activeRequest: undefined,
      respondedMs: undefined,
      isUpgraded: false,
    };
    this.connections.set(socket, connection);
    socket.allowHalfOpen = true;
    socket.on("end", () => this.onHalfClose(connection));
    // V8's young collections keep a weak map's values, and this one would take its socket along into the old generation.
    socket.on("close", () => this.connections.delete(socket));
    socket.resume();
  }

  /** Node parses no request after a socket has closed. */
  private connectionOf(socket: Socket): Http1Connection {
    return this.connections.get(socket) as Http1Connection;
  }

  /**
   * The time at which the connection's last response ended, or `initialMs` before the first. Undefined during a
   * request, and for a WebSocket.
   */
  idleSinceMs(socket: Socket, initialMs: number): number | undefined {
    const connection = this.connections.get(socket);
    if (connection?.activeRequest !== undefined || connection?.isUpgraded || socket.writableLength > 0)
      return undefined;
    return connection?.respondedMs ?? initialMs;
  }

  /**
   * A probe such as `printf ... | nc` half-closes and still reads the response. Otherwise a half-close is a disconnect.
   */
  private onHalfClose({ socket, activeRequest: exchange }: Http1Connection): void {
    this.flushResponses();
    if (
      exchange instanceof Http1Call
        ? exchange.isUnansweredGet
        : exchange instanceof Http1Exchange && !exchange.hasResponded
    ) {
      const timer = this.ports.clock.after(halfClosedMs, () => socket.end());
      socket.once("close", () => timer.cancel());
    } else socket.end();
  }

  /** A response that is complete must leave before its connection is closed or upgraded. */
  private flushResponses(): void {
    this.ports.flushScheduler.flush();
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
    const connection = this.connectionOf(socket);
    const rejection = rejectionOf(request);
    if (rejection !== undefined) {
      this.flushResponses();
      socket.end(rejection);
      return;
    }
    if (expectation === "other" && request.headers.expect !== "") {
      response.writeHead(417, { Connection: "close", "Content-Length": 0 }).end();
      return;
    }
    const info = infoOf(request, connection.peer, connection.firstMethod ?? request.method ?? "");
    connection.firstMethod = undefined;
    const awaitsContinue = expectation === "continue";
    if (this.isStopping) response.shouldKeepAlive = false;
    if (this.calls !== undefined) {
      const headers = connection.headers.pairsOf(request.rawHeaders);
      const call = new Http1Call({ request, response, info, headers, awaitsContinue }, this.ports);
      if (this.calls.handle(call)) {
        call.attachListeners();
        return this.trackRequest(connection, response, call);
      }
    }
    const exchange = new Http1Exchange(request, response, awaitsContinue);
    this.trackRequest(connection, response, exchange);
    void exchange.run(this.handler, info, this.logger);
  }

  private trackRequest(connection: Http1Connection, response: ServerResponse, exchange: ActiveRequest): void {
    connection.activeRequest = exchange;
    connection.pipeline.add(response);
    response.on("close", () => {
      if (connection.activeRequest !== exchange) return;
      connection.activeRequest = undefined;
      connection.respondedMs = this.ports.clock.monotonicMs();
      if (this.isStopping) connection.socket.end();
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
    return this.calls.upgrades(infoOf(request, this.connectionOf(request.socket).peer, "GET"));
  }

  /** The WebSocket library is loaded on first use, to keep it out of the startup time. */
  private serveUpgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    const connection = this.connectionOf(socket);
    connection.isUpgraded = true;
    connection.stopNormalizing();
    const calls = this.calls as HttpCalls;
    const info = infoOf(request, connection.peer, "GET");
    socket.on("error", () => {}); // "close" follows
    void import("./web-socket-call.js").then(({ openWebSocket }) => {
      this.flushResponses();
      openWebSocket({ request, socket, head, info }, calls.handle, {
        messageBytesMax: calls.webSocketBytesMax,
        log: this.ports.limitLog,
        backlog: this.ports.backlog,
      });
    });
  }

  private onClientError(error: Error & { code?: string }, socket: Socket): void {
    this.flushResponses();
    const limit = limitOfError[error.code ?? ""];
    if (limit !== undefined && socket.writable) this.ports.limitLog.connectionClosed(limit, socket, error.message);
    const exchange = this.connections.get(socket)?.activeRequest;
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
    // A spread with further properties takes V8 several times as long.
    remoteAddress: peer.remoteAddress,
    remotePort: peer.remotePort,
    isTls: peer.isTls,
    commonName: peer.commonName,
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
  for (let i = 0; i < rawHeaders.length; i += 2) if (isHeader(rawHeaders[i] as string, "host")) hosts++;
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
