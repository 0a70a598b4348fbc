import { checkType } from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import type { CallKind, Interceptor, ServerStreamHandler, StreamHandler, UnaryHandler } from "./call.js";
import { isPromise } from "./handler-failure.js";
import { Code, type Status } from "./status.js";

/** A registered method with its counters. */
export interface Route {
  readonly path: string;
  readonly service: string;
  readonly method: string;
  readonly kind: CallKind;
  /** Calls begun. */
  started: number;
  /** Calls ended, by status code; codes above 16 count as Unknown. */
  readonly handled: Float64Array;
  /** The number of messages received. `receivedBytes` and `sentBytes` count messages without their prefixes. */
  received: number;
  /** The number of request streams that have ended, by a half-close or with their call. */
  requestsEnded: number;
  receivedBytes: number;
  sent: number;
  sentBytes: number;
}

/** A route with its handler. */
export interface RouteWithHandler extends Route {
  readonly handler: UnaryHandler | ServerStreamHandler | StreamHandler;
  /** Whether the handler gets views of the shared read buffer instead of copies. */
  readonly borrowsMessages: boolean;
}

/** The gRPC methods of a listener. Filled before it listens. */
export class GrpcServices {
  private readonly routes = new Map<string, RouteWithHandler>();
  private readonly services = new Set<string>();
  private readonly interceptors: Interceptor[] = [];
  private readonly borrowsMessages: boolean;

  /**
   * @param options with `borrowsMessages`, handlers get views of a read buffer that all connections share. That saves a copy,
   * but a message is then valid only until its callback returns or awaits.
   */
  constructor(options: Readonly<{ borrowsMessages?: boolean }> = {}) {
    this.borrowsMessages = options.borrowsMessages === true;
  }

  /**
   * @param path `/package.Service/Method`.
   * @throws TypeError if the path is malformed or already registered, as do the three methods below.
   */
  unary(path: string, handler: UnaryHandler): void {
    this.add(path, "unary", handler);
  }

  serverStream(path: string, handler: ServerStreamHandler): void {
    this.add(path, "server-stream", handler);
  }

  clientStream(path: string, handler: StreamHandler): void {
    this.add(path, "client-stream", handler);
  }

  bidi(path: string, handler: StreamHandler): void {
    this.add(path, "bidi", handler);
  }

  /** Adds an interceptor. Interceptors run before each call's handler, in the order in which they were added. */
  intercept(run: Interceptor): void {
    checkType(run, "an interceptor", "function");
    this.interceptors.push(run);
  }

  get hasInterceptors(): boolean {
    return this.interceptors.length > 0;
  }

  /** Every method with its counts. */
  list(): readonly Route[] {
    return [...this.routes.values()];
  }

  /** Runs the interceptors, and returns the first status with which one rejects the call. */
  runInterceptors(call: Parameters<Interceptor>[0]): Status | undefined {
    for (const run of this.interceptors) {
      const status = run(call);
      if (isPromise(status)) {
        status.then(undefined, () => {});
        throw withCode("argument/invalid", new TypeError("an interceptor must be synchronous"));
      }
      if (status !== undefined) return status;
    }
    return undefined;
  }

  /** Returns the route for a path, or an UNIMPLEMENTED status with grpc-go's message. */
  find(path: string): RouteWithHandler | Status {
    const known = this.routes.get(path);
    if (known !== undefined) return known;
    const slashIndex = path.lastIndexOf("/");
    if (slashIndex <= 0) return { code: Code.Unimplemented, message: `malformed method name: ${JSON.stringify(path)}` };
    const service = path.slice(1, slashIndex);
    const isKnown = this.services.has(service);
    const message = isKnown
      ? `unknown method ${path.slice(slashIndex + 1)} for service ${service}`
      : `unknown service ${service}`;
    return { code: Code.Unimplemented, message };
  }

  private add(path: string, kind: CallKind, handler: RouteWithHandler["handler"]): void {
    checkType(handler, "handler", "function");
    const [, service, method] = /^\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
    if (service === undefined || method === undefined)
      throw withCode("argument/invalid", new TypeError(`not a gRPC method: ${path}`));
    if (this.routes.has(path)) throw withCode("argument/invalid", new TypeError(`already there: ${path}`));
    this.services.add(service);
    this.routes.set(path, {
      path,
      service,
      method,
      kind,
      handler,
      borrowsMessages: this.borrowsMessages,
      started: 0,
      handled: new Float64Array(17),
      received: 0,
      requestsEnded: 0,
      receivedBytes: 0,
      sent: 0,
      sentBytes: 0,
    });
  }
}
