import type { Agent, IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { Clock } from "@quorate/common";
import { authorityOf, withCode } from "@quorate/common/internal";
import { openSocket } from "../calls/open-socket.js";
import { nodeHttp } from "../http/node-http.js";
import { type PeerTls, peerTarget } from "../peers/peer-client.js";
import type { PeerLimits } from "../peers/peer-limits.js";
import { readAll, withStallTimeout } from "./bodies.js";

/** Connections to one peer. Further requests wait for one of them, within their timeout. */
const connectionsMax = 64;
const idleConnectionsMax = 8;

/** A request to a peer's HTTP/1.1 routes. With a streamed body, the timeout restarts at each chunk. */
export type RafthttpRequest = Readonly<{
  method: "GET" | "POST";
  path: string;
  headers?: Readonly<Record<string, string>>;
  body?: Uint8Array | AsyncIterable<Uint8Array>;
  timeoutMs: number;
}>;

/** A whole response, with any status. */
export type RafthttpResponse = Readonly<{ status: number; header(name: string): string | undefined; body: Uint8Array }>;

/** No response came in time. */
export class RequestTimeout extends Error {
  readonly code = "transport/timeout";
}

/** Makes requests to one peer URL. It never repeats one, since etcd would apply a repeated proposal twice. */
export class HttpClient {
  private readonly url: string;
  private readonly limits: PeerLimits;
  private readonly clock: Clock;
  private readonly agent: Agent;
  private host = "localhost";
  private isClosed = false;

  constructor(url: string, { tls, limits }: { tls: PeerTls | undefined; limits: PeerLimits }, clock: Clock) {
    this.url = url;
    this.limits = limits;
    this.clock = clock;
    this.agent = new (nodeHttp().Agent)({
      keepAlive: true,
      maxSockets: connectionsMax,
      maxFreeSockets: idleConnectionsMax,
      // Below the 5 s after which etcd closes an idle connection, which would fail the request that reuses it.
      timeout: 2000,
    });
    this.agent.createConnection = (_, done) => {
      this.connect(tls).then(
        (socket) => done?.(null, socket),
        (error: Error) => done?.(error, undefined as unknown as Duplex),
      );
      return undefined;
    };
    try {
      this.host = authorityOf(peerTarget(url, { context: () => ({}) }).socketAddress);
    } catch {
      // Each attempt to connect reports what is wrong with the URL.
    }
  }

  /** Resolves with the head of the response. The caller reads or destroys its body. */
  open({ method, path, headers, body, timeoutMs }: RafthttpRequest): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) throw withCode("transport/closed", new Error("the link is closed"));
      const length = body instanceof Uint8Array ? { "content-length": String(body.length) } : {};
      const request = nodeHttp().request({
        agent: this.agent,
        method,
        path,
        headers: { ...headers, ...length, host: this.host },
      });
      const fail = (error: Error): void => {
        timer.cancel();
        reject(error);
        request.destroy();
      };
      // Starts the timeout.
      const arm = () =>
        this.clock.after(timeoutMs, () => fail(new RequestTimeout(`no response within ${timeoutMs} ms`)));
      let timer = arm();
      let isAnswered = false;
      request.on("error", fail);
      request.on("response", (response) => {
        isAnswered = true;
        timer.cancel();
        response.on("error", () => {}); // The reader of the body gets the error.
        resolve(response);
      });
      if (body === undefined || body instanceof Uint8Array) return void request.end(body);
      // Passes the body on, and restarts the timeout at each chunk.
      const progress = async function* (): AsyncGenerator<Uint8Array> {
        for await (const chunk of body) {
          timer.cancel();
          if (isAnswered || request.destroyed) throw withCode("transport/closed", new Error("the upload was cut off"));
          timer = arm();
          yield chunk;
        }
      };
      pipeline(progress(), request).catch(fail);
    });
  }

  async request(request: RafthttpRequest): Promise<RafthttpResponse> {
    const response = await this.open(request);
    try {
      const body = await readAll(
        withStallTimeout(response, request.timeoutMs, this.clock),
        this.limits.messageBytesMax,
      );
      return { status: response.statusCode ?? 0, header: (name) => response.headers[name]?.toString(), body };
    } catch (error) {
      response.destroy();
      throw error;
    }
  }

  close(): void {
    this.isClosed = true;
    this.agent.destroy();
  }

  /** etcd's listener would agree to HTTP/2 and then speak HTTP/1.1, so only that is offered. */
  private async connect(peerTls: PeerTls | undefined): Promise<Duplex> {
    const { socketAddress, tls, route } = peerTarget(this.url, peerTls);
    const signal = AbortSignal.timeout(this.limits.connectMs);
    const socket = await openSocket(socketAddress, tls && { ...tls, protocol: "http/1.1" }, signal, route);
    if (!this.isClosed) return socket.setNoDelay(true);
    socket.destroy();
    throw withCode("transport/closed", new Error("the link is closed"));
  }
}
