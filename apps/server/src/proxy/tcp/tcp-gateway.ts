import { createServer, type Server, type Socket } from "node:net";
import { type Clock, dial, type Logger, type Random } from "@quorate/common";
import { firstConnected, joinHostPort, tcpKeepAliveMs } from "@quorate/common/internal";
import { listenOn } from "@quorate/transport/internal";
import { reasonOf } from "../../failure/system-error.js";
import { MemberHealth } from "./member-health.js";
import type { ProbeOptions } from "./member-probe.js";
import { type Route, RouteSelector } from "./routes.js";

/** The address on which a gateway listens, and the members to which it forwards. */
export type GatewayOptions = ProbeOptions &
  Readonly<{
    listen: Readonly<{ host: string; port: number }>;
    routes: readonly Route[];
  }>;

/** A member that does not accept a connection in this time counts as failed. */
const connectTimeoutMs = 5_000;
/** The next member is tried in parallel after this time. */
const headStartMs = 300;
/** Beyond this limit, new connections are closed at once. */
const connectionsMax = 50_000;

/**
 * Forwards TCP connections to members without inspecting them. It never closes a connection because its member is
 * faulty, since the connection may carry a watch that cannot resume elsewhere.
 */
export class TcpGateway {
  readonly #options: GatewayOptions;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #routes: RouteSelector;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** Connections to members that are being opened. */
  readonly #dials = new Set<AbortController>();
  readonly #health: MemberHealth;

  constructor(options: GatewayOptions, ports: { clock: Clock; random: Random; logger: Logger }) {
    this.#options = options;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#routes = new RouteSelector(ports);
    this.#health = new MemberHealth(options, ports);
    const settings = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: tcpKeepAliveMs };
    this.#server = createServer(settings, (socket) => void this.#forward(socket));
    this.#server.maxConnections = connectionsMax;
  }

  /** @throws the system's error when the address cannot be listened on. */
  async start(): Promise<void> {
    await listenOn(this.#server, this.#options.listen);
    this.#health.start();
    const endpoints = this.#options.routes.map(addressOf);
    this.#logger.info("ready to proxy client requests", { endpoints });
  }

  async stop(): Promise<void> {
    this.#health.stop();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const attempt of this.#dials) attempt.abort();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  async #forward(client: Socket): Promise<void> {
    this.#track(client);
    const tried: Route[] = [];
    const attempt = async (): Promise<Socket> => {
      const route = this.#routes.choose(this.#health.preferred(tried)) as Route;
      tried.push(route);
      // An attempt that loses the race goes on, to find out whether its member has failed.
      const member = await this.#connect(route);
      if (member === undefined) throw new Error(`no connection to ${addressOf(route)}`);
      return member;
    };
    const clientClosed = new AbortController();
    client.once("close", () => clientClosed.abort());
    const attempts = this.#options.routes.map(() => attempt);
    const member = await firstConnected(attempts, headStartMs, clientClosed.signal).catch(() => undefined);
    if (member === undefined || client.destroyed) {
      member?.destroy();
      client.destroy();
      return;
    }
    pipeBothWays(client, member);
  }

  async #connect(route: Route): Promise<Socket | undefined> {
    if (!this.#server.listening) return undefined;
    const attempt = new AbortController();
    const timer = this.#clock.after(connectTimeoutMs, () => attempt.abort());
    this.#dials.add(attempt);
    try {
      const socket = await dial(route, { signal: attempt.signal, allowHalfOpen: true });
      this.#track(socket);
      this.#health.connected(route);
      return socket;
    } catch (error) {
      const reason = attempt.signal.aborted ? `no connection within ${connectTimeoutMs} ms` : reasonOf(error);
      if (this.#server.listening) this.#health.connectionFailed(route, reason);
      return undefined;
    } finally {
      timer.cancel();
      this.#dials.delete(attempt);
    }
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {}); // "close" follows
    socket.on("close", () => this.#sockets.delete(socket));
  }
}

/** Pipes data and half-closes in both directions. When either socket closes, the other is closed too. */
function pipeBothWays(one: Socket, other: Socket): void {
  one.pipe(other);
  other.pipe(one);
  one.on("close", () => other.destroySoon());
  other.on("close", () => one.destroySoon());
}

/** Formats an address as `host:port`. */
export function addressOf({ host, port }: { host: string; port: number }): string {
  return joinHostPort(host, port);
}
