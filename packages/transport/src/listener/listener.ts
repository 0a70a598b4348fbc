import { createServer, type Server, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import {
  checkInteger,
  checkType,
  type Clock,
  type Logger,
  type Meter,
  type Random,
  type Tracer,
} from "@quorate/common";
import { checkNumber, invalidArgument, tcpKeepAliveMs, withCode } from "@quorate/common/internal";
import { readDirectly } from "../direct-socket-io.js";
import type { HandledListener } from "../grpc/call.js";
import { GrpcApplication } from "../grpc/grpc-application.js";
import { GrpcServices } from "../grpc/registry.js";
import { CallTracing } from "../grpc/tracing.js";
import { HttpApplication } from "../http/http2-exchange.js";
import type { HttpCalls } from "../http/http-call.js";
import type { HttpHandler } from "../http/http-handler.js";
import { type Backlogged, SocketBacklog } from "../http/socket-backlog.js";
import { tooManyConnections } from "../http/http1-errors.js";
import { Http1Server } from "../http/http1-server.js";
import { Admission } from "../http2/admission.js";
import { Connection } from "../http2/connection.js";
import { ListenerCounters, type Engine } from "../http2/engine.js";
import { FrameReader } from "../http2/frame-reader.js";
import { BufferPool } from "../http2/output.js";
import { ErrorCode } from "../http2/protocol.js";
import { QueuedMemory } from "../http2/queued-memory.js";
import { LimitLog } from "../limit-log.js";
import { type Limits, resolveLimits } from "../limits.js";
import { TimingWheel } from "../timing-wheel.js";
import { type ListenAddress, listenOn } from "./bind.js";
import type { ConnectionGate, ConnectionPermit } from "./connection-gate.js";
import { ConnectionRoom } from "./connection-room.js";
import { HandshakeQueue } from "./handshake-queue.js";
import { MetricReport } from "./metric-report.js";
import { alwaysBusy, OpenConnections } from "./open-connections.js";
import { ProbeConnections, type ProbeServices } from "./probe-connections.js";
import { ConnectionRefuser } from "./connection-refuser.js";
import { type ListenerScheduler, ScheduledInput } from "./scheduled-input.js";
import { sniff } from "./sniff.js";
import { tlsProbe } from "./tls-probe.js";
import { peerOf, SocketWire } from "./socket-wire.js";
import { addressOf, commonNameOf, TlsAcceptor, type TlsOptions } from "./tls.js";
import { FlushScheduler } from "../flush-scheduler.js";

/** The handlers and limits of a listener. */
export interface ListenerOptions {
  /** The gRPC methods. They must be registered before `listen`. */
  readonly services?: GrpcServices;
  /** Handles requests that are not gRPC: HTTP/1.1, and HTTP/2 over TLS. Without it, HTTP/1.1 connections are closed. */
  readonly http?: HttpHandler;
  /** A cheaper, low-level handler that is offered each of those requests before `http`. */
  readonly httpCalls?: HttpCalls;
  /**
   * The protocols to serve. Connections with other protocols are closed without a response.
   * - "combined": gRPC and HTTP. This is the default.
   * - "grpcOnly": no HTTP/1.1.
   * - "httpOnly": no gRPC, and no HTTP/2 without TLS.
   * - "http1Only": no HTTP/2. It is closed before SETTINGS, so that a gRPC client considers the server down. ALPN
   * prefers HTTP/1.1.
   */
  readonly accepts?: "combined" | "grpcOnly" | "httpOnly" | "http1Only";
  /**
   * gRPC methods, such as health checks, that are served even with "http1Only" or while HTTP/2 is suspended. A client
   * address loses that access once it calls any other method.
   */
  readonly probes?: ProbeServices;
  readonly tls?: TlsOptions;
  readonly limits?: Partial<Limits>;
  /** False: the `keepAlive` limits apply only without TLS. Over TLS any ping is then answered and none is sent, as by Go's HTTP server. */
  readonly keepAliveOverTls?: boolean;
  /** A connection limit that is shared with other listeners. Without it, `maxConnections` applies. */
  readonly room?: ConnectionRoom;
  /** Limits connections and streams further, by the memory that the embedding program has left. */
  readonly gate?: ConnectionGate;
  /** If true, connections are accepted but not read until `open` is called. */
  readonly startsPaused?: boolean;
  /** The log message for a failed TLS handshake. */
  readonly rejectedMessage?: string;
  /** Called for each failed TLS handshake, with the client's host and port. */
  readonly onHandshakeFailed?: (failure: Readonly<{ address: string; reason: string }>) => void;
  /** Calls without a sampled `traceparent` get a span too, and the tracer's sampler decides about it. */
  readonly tracesRoots?: boolean;
  /** Called at the end of each call. Counts alone are cheaper: see `GrpcServices.list`. */
  readonly onHandled?: HandledListener;
  /** Decides when TLS handshakes run and HTTP/2 input is parsed. Without it that happens at once. */
  readonly scheduler?: ListenerScheduler;
}

/** The injected dependencies of a listener. */
export interface ListenerPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly meter: Meter;
  readonly tracer?: Tracer;
}

/** The counters of all connections of a listener. `inputBytes` is the memory of unparsed input and HPACK tables. */
export type ListenerStats = Readonly<ListenerCounters> & { readonly inputBytes: number };

/**
 * The limits on unsent responses (`queued…`), on large requests that are arriving or being handled (`admittedBytes`),
 * and on buffered request bytes (`heldBytesTotal`).
 */
type MemoryLimits = Pick<Limits, "queuedBytesPerConnection" | "queuedBytesTotal" | "admittedBytes" | "heldBytesTotal">;

/** A server that multiplexes gRPC, HTTP/2 and HTTP/1.1, with or without TLS, on one or more addresses. */
export interface Listener {
  /** Binds another address. @returns the port bound (0 for a path). @throws the system's error: EADDRINUSE, EACCES, ... */
  listen(address: ListenAddress): Promise<{ port: number }>;
  /** Begins to serve, when `startsPaused` was set. */
  open(): void;
  /** Serves as with `accepts: "http1Only"` from now on. HTTP/2 connections get GOAWAY, and are cut after `graceMs`. */
  suspendHttp2(options: { readonly graceMs: number }): void;
  /** Accepts HTTP/2 again. */
  resumeHttp2(): void;
  /** Writes buffered responses now, instead of at the end of this event loop iteration. */
  flush(): void;
  /** Stops accepting connections and sends GOAWAY. Connections that are still open after `graceMs` are destroyed. */
  stop(options: { readonly graceMs: number }): Promise<void>;
  stats(): ListenerStats;
  /** The memory that unsent responses occupy. It is cheap enough to call for each request. */
  unsentBytes(): number;
  /**
   * Closes the connection whose responses have waited longest, if its client has read nothing for `stalledMs`. The
   * embedding program calls this when it is short of memory.
   * @returns false when there is none.
   */
  dropStalled(stalledMs: number): boolean;
  /** Changes the limits on bytes in memory, also for open connections. */
  resize(limits: MemoryLimits): void;
  /** Adds the counts since the last call to the meter. Call it before metrics are read. */
  report(): void;
}

const emptyBuffer = Buffer.alloc(0);

type Http2Session = {
  readonly connection: Connection;
  readonly reader: FrameReader;
  readonly input: ScheduledInput | undefined;
};

/** Node does the cryptography of a handshake outside of our calls, so its cost is an estimate. */
const handshakeCostMs = 1.5;

/** A new connection has this long for its handshake before it counts as idle, so that arrivals do not displace each other. */
const newConnectionMs = 5000;
/** The same grace period between HTTP/2 calls. gRPC clients reconnect at once, and would keep evicting each other. */
const betweenCallsMs = 1000;

/**
 * While fewer HTTP/2 connections than this are open, a new TLS connection does not split its writes into single TLS
 * records (see `RecordWriter`). That costs memory but saves CPU time on large responses.
 */
const unsplitTlsWritersMax = 16;

/** The verified client name of a TLS connection, and its underlying TCP socket. */
type TlsIdentity = Readonly<{ commonName: string | undefined; plain: Socket }>;

/** Makes a server. Nothing is bound before `listen`. */
export function createListener(options: ListenerOptions, ports: ListenerPorts): Listener {
  checkType(ports, "ports (such as systemPorts())", "object");
  checkType(options, "options", "object");
  const { services, http, tls } = options;
  if (services !== undefined && typeof services?.find !== "function")
    invalidArgument("options.services", "a GrpcServices", services);
  if (http !== undefined) checkType(http, "options.http", "function");
  if (tls !== undefined) checkType(tls?.context, "options.tls.context", "function");
  return new PortListener(options, ports);
}

class PortListener implements Listener {
  private readonly options: ListenerOptions;
  private readonly ports: ListenerPorts;
  private readonly limits: Limits;
  private readonly counts = new ListenerCounters();
  private readonly connections: OpenConnections;
  private readonly refuser: ConnectionRefuser;
  /** The state that all HTTP/2 connections of this listener share. */
  private readonly engine: Engine;
  private readonly application: GrpcApplication;
  private probes: ProbeConnections | undefined;
  private tls: TlsAcceptor | undefined;
  private isHttp1Only: boolean;
  private suspendTimer: ReturnType<Clock["after"]> | undefined;
  private readonly http1: Http1Server | undefined;
  private readonly servers: Server[] = [];
  /** All accepted sockets, each with its permit from `options.gate` if there is one. */
  private readonly sockets = new Map<Socket, ConnectionPermit | undefined>();
  private readonly sessions = new Set<Http2Session>();
  private readonly metrics: MetricReport;
  private isOpen: boolean;
  private isStopping = false;
  /** Set by `stop`, and called when the last socket has closed. */
  private onEmpty: (() => void) | undefined;
  /** Sockets whose protocol is not yet known, because the listener is paused or their first bytes have not arrived. */
  private readonly unidentifiedSockets = new Set<Socket>();
  private readonly handshakes = new HandshakeQueue({
    schedule: (socket, work, step) => this.schedule(socket, work, step === "begin" ? handshakeCostMs : undefined),
    begin: (socket) => this.serveTls(socket),
  });
  private readonly flushScheduler = new FlushScheduler();
  /** Counts the unsent responses of HTTP/1.1 and WebSocket connections towards the same limit as those of HTTP/2. */
  private readonly backlog = new SocketBacklog(
    () => this.ports.clock.monotonicMs(),
    (bytes) => {
      this.engine.queued.bytes += bytes;
      if (bytes > 0 && this.engine.queued.bytes > this.limits.queuedBytesTotal) this.dropStalled(0);
    },
  );

  constructor(options: ListenerOptions, ports: ListenerPorts) {
    this.options = options;
    this.ports = ports;
    this.limits = resolveLimits(options.limits);
    const room = options.room ?? new ConnectionRoom({ max: this.limits.maxConnections });
    const limitLog = new LimitLog(ports);
    this.connections = new OpenConnections(room, { clock: ports.clock, limitLog });
    this.refuser = new ConnectionRefuser(room, { clock: ports.clock, limitLog });
    this.metrics = new MetricReport(options.services, ports);
    this.isOpen = options.startsPaused !== true;
    this.isHttp1Only = options.accepts === "http1Only";
    this.probes = this.createProbes();
    this.tls = this.createAcceptor();
    const { clock, logger, random, tracer } = ports;
    const http = options.accepts === "grpcOnly" ? undefined : options.http;
    const { httpCalls } = options;
    const { backlog, flushScheduler } = this;
    this.http1 =
      http === undefined
        ? undefined
        : new Http1Server(http, this.limits, { clock, logger, limitLog, backlog, flushScheduler }, httpCalls);
    const deadlines = new TimingWheel({ tickMs: 10, slots: 1024 }, ports);
    this.engine = {
      limits: this.limits,
      keepAliveOverTls: options.keepAliveOverTls !== false,
      clock,
      logger,
      random,
      pool: new BufferPool(),
      counts: this.counts,
      admission: new Admission(this.limits, { clock, wheel: deadlines }),
      queued: new QueuedMemory(),
      limitLog,
      gate: options.gate,
      deadlines,
      timers: new TimingWheel({ tickMs: 250, slots: 256 }, ports),
      flushLater: (connection) => this.flushScheduler.add(connection),
      dropLongestStalled: () => this.dropStalled(0),
    };
    this.application = new GrpcApplication({
      services: options.services ?? new GrpcServices(),
      http: http === undefined ? undefined : new HttpApplication(http, ports, httpCalls),
      isHttpOnly: options.accepts === "httpOnly",
      tracing:
        tracer === undefined
          ? undefined
          : new CallTracing({ tracesRoots: options.tracesRoots === true }, { tracer, clock: ports.clock }),
      onHandled: options.onHandled,
      logger,
    });
  }

  async listen(address: ListenAddress): Promise<{ port: number }> {
    if (this.isStopping)
      throw withCode("transport/stopped", new Error("the listener has been stopped; create a new one"));
    checkType(address, "address", "object");
    if (!("path" in address)) {
      checkType(address.host, "address.host", "string");
      checkInteger(address.port, "address.port", 0);
    }
    const options = { noDelay: true, allowHalfOpen: false, keepAlive: true, keepAliveInitialDelay: tcpKeepAliveMs };
    const server = createServer(options, (socket) => this.acceptSocket(socket));
    const port = await listenOn(server, address);
    server.on("error", (error) => this.ports.logger.warn("listener failed", { error: error.message }));
    this.servers.push(server);
    return { port };
  }

  open(): void {
    if (this.isOpen) return;
    this.isOpen = true;
    for (const socket of [...this.unidentifiedSockets]) this.serve(socket);
  }

  suspendHttp2(options: { readonly graceMs: number }): void {
    checkNumber(options?.graceMs, "options.graceMs", 0);
    if (this.isHttp1Only || this.isStopping) return;
    this.isHttp1Only = true;
    this.tls = this.createAcceptor();
    const sessions = [...this.sessions];
    for (const { connection } of sessions) connection.drain();
    this.suspendTimer = this.ports.clock.after(options.graceMs, () => {
      for (const { connection } of sessions.filter((session) => this.sessions.has(session))) {
        connection.wire.destroy();
        connection.onWireClosed();
      }
    });
  }

  resumeHttp2(): void {
    if (!this.isHttp1Only || this.options.accepts === "http1Only") return;
    this.suspendTimer?.cancel();
    this.isHttp1Only = false;
    this.probes = this.createProbes();
    // A connection that was accepted for probes would go on refusing other calls.
    for (const { connection } of this.sessions) connection.drain();
    this.tls = this.createAcceptor();
  }

  private createProbes(): ProbeConnections | undefined {
    const drain = (address: string): void => {
      for (const { connection } of this.sessions) if (connection.peer.remoteAddress === address) connection.drain();
    };
    return this.options.probes && new ProbeConnections(this.options.probes, { logger: this.ports.logger, drain });
  }

  private createAcceptor(): TlsAcceptor | undefined {
    if (this.options.tls === undefined) return undefined;
    return new TlsAcceptor(this.options.tls, {
      prefersHttp1: this.isHttp1Only,
      schedule: (socket, work) => this.handshakes.finish(socket, work),
      secured: (socket, plain) => this.serveSecured(socket, plain),
      failed: (socket, failure) => this.onHandshakeFailed(socket, failure),
      deadline: (socket, expired) => this.handshakeTimer(socket, "TLS handshake timeout")(expired),
    });
  }

  private acceptSocket(socket: Socket): void {
    if (this.isStopping) {
      socket.destroy();
      return;
    }
    if (!this.connections.admit(socket)) return this.refuser.refuse(socket);
    this.options.scheduler?.accepted?.();
    const { gate } = this.options;
    const permit = gate && this.requestPermit(gate, socket);
    this.sockets.set(socket, permit);
    this.counts.connections++;
    this.counts.connectionsTotal++;
    socket.on("error", () => {}); // "close" follows
    socket.on("close", () => {
      permit?.release();
      this.sockets.delete(socket);
      this.unidentifiedSockets.delete(socket);
      this.counts.connections--;
      this.connections.release(socket);
      if (this.sockets.size === 0) this.onEmpty?.();
    });
    if (gate !== undefined && permit === undefined) return this.refuseForMemory(socket);
    this.unidentifiedSockets.add(socket);
    if (this.isOpen) this.serve(socket);
  }

  private requestPermit(gate: ConnectionGate, socket: Socket): ConnectionPermit | undefined {
    const { remoteAddress: address = "", localAddress = "" } = socket;
    const close = (): void => {
      this.engine.limitLog.connectionClosed("memory", socket, gate.refusal);
      socket.destroy();
    };
    return gate.admit({ address, isLocal: address === localAddress, close });
  }

  /** HTTP/2 gets no response: after our settings, a gRPC client would reconnect without backing off. */
  private refuseForMemory(socket: Socket, protocol?: "http1"): void {
    const reason = this.options.gate?.refusal ?? "";
    this.engine.limitLog.connectionRefused(socket, reason, "memory");
    if (protocol === "http1") socket.end(tooManyConnections(reason), () => socket.destroy());
    else socket.destroy();
  }

  private serve(socket: Socket): void {
    const { tls } = this;
    this.startIdleGracePeriod(socket);
    sniff(socket, this.handshakeTimer(socket), (protocol, bytes) => {
      this.unidentifiedSockets.delete(socket);
      // Peers test the network with `tlsProbe`, an empty ClientHello, which must not be logged as a failed handshake.
      if (tls !== undefined && bytes.equals(tlsProbe.request)) socket.end(tlsProbe.response, () => socket.destroy());
      else if (protocol === "tls" && tls !== undefined) {
        this.connections.track(socket, alwaysBusy);
        this.handshakes.add(socket, bytes);
      } else if (tls !== undefined && tls.options.allowsPlain !== true) socket.destroy();
      else this.serveProtocol(socket, protocol, bytes, undefined);
    });
  }

  private startIdleGracePeriod(socket: Socket): void {
    const idleFromMs = this.ports.clock.monotonicMs() + newConnectionMs;
    this.connections.track(socket, { idleFromMs: () => idleFromMs });
  }

  private schedule(socket: Socket, work: () => void, costMsMin?: number): void {
    const { scheduler } = this.options;
    if (scheduler === undefined) work();
    else scheduler.defer(peerOf(socket, undefined), work, costMsMin);
  }

  private handshakeTimer(
    socket: Socket,
    reason = "no request or handshake",
  ): (run: () => void) => ReturnType<Clock["after"]> {
    return (run) =>
      this.ports.clock.after(this.limits.handshakeMs, () => {
        this.engine.limitLog.connectionClosed("handshakeMs", socket, reason);
        run();
      });
  }

  private serveTls(socket: Socket): void {
    if (this.sockets.get(socket)?.beginHandshake() === false) return this.refuseForMemory(socket);
    this.startIdleGracePeriod(socket);
    try {
      this.tls?.accept(socket);
    } catch (error) {
      this.onHandshakeFailed(socket, { address: addressOf(socket), reason: (error as Error).message });
    }
  }

  private serveSecured(socket: TLSSocket, plain: Socket): void {
    const isVerified = (this.options.tls?.clientCertificate ?? "none") !== "none";
    const identity = { commonName: isVerified ? commonNameOf(socket) : undefined, plain };
    socket.on("error", () => {}); // "close" follows
    if (socket.alpnProtocol === "h2") this.serveHttp2(socket, emptyBuffer, identity);
    else
      sniff(socket, this.handshakeTimer(socket), (protocol, bytes) =>
        this.serveProtocol(socket, protocol, bytes, identity),
      );
  }

  private onHandshakeFailed(socket: Socket, { address, reason }: { address: string; reason: string }): void {
    this.ports.logger.warn(this.options.rejectedMessage ?? "rejected connection", {
      "remote-addr": address,
      error: reason,
    });
    this.options.onHandshakeFailed?.({ address, reason });
    socket.destroy();
  }

  private serveProtocol(socket: Socket, protocol: string, bytes: Buffer, identity: TlsIdentity | undefined): void {
    const { http1 } = this;
    const { accepts } = this.options;
    if (protocol === "http2" && (accepts !== "httpOnly" || identity !== undefined))
      this.serveHttp2(socket, bytes, identity);
    else if (protocol === "http1" && http1 !== undefined) {
      const peer = peerOf(socket, identity);
      if (this.sockets.get(identity?.plain ?? socket)?.establish(peer, protocol) === false)
        return this.refuseForMemory(socket, protocol);
      const initialMs = this.ports.clock.monotonicMs() + newConnectionMs;
      this.connections.track(identity?.plain ?? socket, { idleFromMs: () => http1.idleSinceMs(socket, initialMs) });
      http1.accept(socket, bytes, peer);
    } else socket.destroy();
  }

  private serveHttp2(socket: Socket, bytes: Buffer, identity: TlsIdentity | undefined): void {
    if (socket.destroyed) return;
    const peer = peerOf(socket, identity);
    const probes = this.isHttp1Only ? this.probes : undefined;
    if (this.isHttp1Only && probes?.admits(peer.remoteAddress) !== true) return void socket.destroy();
    if (this.sockets.get(identity?.plain ?? socket)?.establish(peer, "http2") === false)
      return this.refuseForMemory(socket);
    const wire = new SocketWire(socket, { savesMemory: peer.isTls && this.sessions.size >= unsplitTlsWritersMax });
    const connection = new Connection(this.engine, probes ?? this.application, wire, peer);
    const reader = new FrameReader(connection);
    const parse = (chunk: Buffer): void => reader.receive(chunk);
    const { scheduler } = this.options;
    const input =
      scheduler && new ScheduledInput(scheduler, { peer: connection.peer, parse, hold: (isHeld) => wire.hold(isHeld) });
    const receive = input === undefined ? parse : (chunk: Buffer): void => input.receive(chunk);
    const session = { connection, reader, input };
    this.sessions.add(session);
    this.connections.track(identity?.plain ?? socket, {
      idleFromMs: () => {
        const { idleSinceMs } = connection;
        // A connection whose input still waits for the scheduler is not idle.
        return idleSinceMs === undefined || input?.heldBytes ? undefined : idleSinceMs + betweenCallsMs;
      },
      announceClose: () => connection.fail(ErrorCode.NO_ERROR, "max_idle"),
    });
    connection.onClosed = () => this.sessions.delete(session);
    socket.on("end", () => {
      input?.flush();
      connection.close();
    });
    socket.on("close", () => connection.onWireClosed());
    if (bytes.length > 0) receive(bytes);
    readDirectly(socket, receive);
    if (this.isStopping) connection.drain();
  }

  flush(): void {
    this.flushScheduler.flush();
  }

  dropStalled(stalledMs: number): boolean {
    let longestStalled: Connection | Backlogged | undefined;
    for (const { connection } of this.sessions) {
      if (connection.queuedBytes === 0 || connection.isEnding) continue;
      if (longestStalled === undefined || connection.stalledSinceMs < longestStalled.stalledSinceMs)
        longestStalled = connection;
    }
    for (const one of this.backlog.all)
      if (longestStalled === undefined || one.stalledSinceMs < longestStalled.stalledSinceMs) longestStalled = one;
    if (longestStalled === undefined || this.ports.clock.monotonicMs() - longestStalled.stalledSinceMs < stalledMs)
      return false;
    this.counts.droppedForMemory++;
    const reason = `the client does not read, and ${longestStalled.queuedBytes} bytes wait for it`;
    if (longestStalled instanceof Connection) {
      this.engine.limitLog.connectionClosed("queuedBytesTotal", longestStalled.peer, reason);
      longestStalled.wire.destroy();
      longestStalled.onWireClosed();
    } else {
      this.engine.limitLog.connectionClosed("queuedBytesTotal", longestStalled.socket, reason);
      longestStalled.socket.destroy();
      this.backlog.remove(longestStalled.socket);
    }
    return true;
  }

  async stop(options: { readonly graceMs: number }): Promise<void> {
    const graceMs = options?.graceMs;
    checkNumber(graceMs, "options.graceMs", Number.NEGATIVE_INFINITY);
    this.isStopping = true;
    const closed = this.servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve())));
    for (const socket of this.unidentifiedSockets) socket.destroy();
    for (const { connection } of this.sessions) connection.drain();
    this.http1?.stop();
    const timer = this.ports.clock.after(graceMs, () => this.destroyConnections());
    await Promise.all(closed); // A server closes after its last connection.
    timer.cancel();
    this.suspendTimer?.cancel();
    this.destroyConnections();
    if (this.sockets.size > 0) {
      await new Promise<void>((resolve) => {
        this.onEmpty = resolve;
      });
    }
    this.engine.deadlines.close();
    this.engine.timers.close();
  }

  private destroyConnections(): void {
    for (const socket of this.sockets.keys()) socket.destroy();
    for (const { connection } of [...this.sessions]) connection.onWireClosed(); // Notifies the handlers synchronously.
  }

  report(): void {
    this.metrics.report(this.counts);
  }

  resize(limits: MemoryLimits): void {
    Object.assign(this.limits, resolveLimits({ ...this.limits, ...limits }));
  }

  unsentBytes(): number {
    return this.engine.queued.bytes;
  }

  stats(): ListenerStats {
    let inputBytes = 0;
    for (const { reader, input } of this.sessions) inputBytes += reader.heldBytes + (input?.heldBytes ?? 0);
    return { ...this.counts, inputBytes };
  }
}
