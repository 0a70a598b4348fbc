import { checkType } from "@quorate/common";
import { checkNumber, checkOptionNames, consoleErrorLogger, withCode } from "@quorate/common/internal";
import type { CallInfo, CallKind } from "../grpc/call.js";
import type { Exchange } from "../grpc/exchange.js";
import { GrpcServices } from "../grpc/registry.js";
import { defaultLimits } from "../limits.js";
import { createListener, type ListenerOptions, type ListenerPorts } from "../listener/listener.js";
import { systemPorts } from "../listener/system-ports.js";
import { CallSpans } from "./call-spans.js";
import { checkServerOptions } from "./check-options.js";
import type { GrpcInterceptor, Handler } from "./context.js";
import { checkMethod, registerNames, type ServedMethod } from "./method.js";
import { ResponsePacer } from "./response-pacer.js";
import { RunningHandlers } from "./running-handlers.js";
import type { Messages } from "./send-all.js";
import { type AnyHandler, ServedCall } from "./served-call.js";

/** Options of `createGrpcServer`: TLS, limits, interceptors, and a Fetch-style handler for HTTP requests on the same port. */
export type GrpcServerOptions = Pick<ListenerOptions, "tls" | "limits" | "http"> &
  Readonly<{
    /** Run around each gRPC call, the first one outermost. They do not see requests for `http`. */
    interceptors?: readonly GrpcInterceptor[];
  }>;

/**
 * A gRPC server with typed, async handlers. Add the methods, and then call `listen`.
 * A handler that throws a `GrpcError` returns its status. Any other error is logged and returns INTERNAL.
 */
export interface GrpcServer extends AsyncDisposable {
  unary<Request, Response>(method: ServedMethod<Request, Response>, handler: NoInfer<Handler<Request, Response>>): void;
  /** The handler is usually an async generator. It advances at the client's pace. */
  serverStream<Request, Response>(
    method: ServedMethod<Request, Response>,
    handler: NoInfer<Handler<Request, Messages<Response>>>,
  ): void;
  /** Reading the requests throws if the call ends before the client has sent them all. */
  clientStream<Request, Response>(
    method: ServedMethod<Request, Response>,
    handler: NoInfer<Handler<AsyncIterable<Request>, Response>>,
  ): void;
  bidi<Request, Response>(
    method: ServedMethod<Request, Response>,
    handler: NoInfer<Handler<AsyncIterable<Request>, Messages<Response>>>,
  ): void;
  /** Listens on TCP or on a Unix socket. The defaults are 127.0.0.1 and a free port. */
  listen(address?: Readonly<{ host?: string; port?: number }> | Readonly<{ path: string }>): Promise<{ port: number }>;
  /**
   * Refuses new calls, cancels those that still run after `graceMs`, and waits for their handlers to end.
   * Handlers that still run after a further `cleanupMs` are logged and abandoned. Both default to 5,000.
   */
  close(options?: Readonly<{ graceMs?: number; cleanupMs?: number }>): Promise<void>;
}

/**
 * Creates a gRPC server. By default it prints the errors of handlers, and traces calls with the OpenTelemetry SDK that
 * the application has registered, if any.
 */
export function createGrpcServer(
  options: GrpcServerOptions = {},
  ports: Partial<Omit<ListenerPorts, "meter">> = {},
): GrpcServer {
  checkServerOptions(options);
  const { tracer, logger = consoleErrorLogger(), ...others } = ports;
  const spans = new CallSpans(tracer);
  const services = new GrpcServices();
  // Called at the end of each call. Unlike `onCancel`, this also reports a call that the transport fails, and lets a
  // cancelled handler keep counting against the stream limit.
  const onHandled = (call: CallInfo, code: number): void => {
    if (call.context instanceof ServedCall) call.context.ended(code);
    else spans.server(call).end(code);
  };
  const { interceptors = [], http, limits, ...rest } = options;
  const handlers = new RunningHandlers();
  const listenerPorts = { ...systemPorts(), ...others, logger };
  const listener = createListener(
    {
      ...rest,
      // Each call stops at its stream's high-water mark, so what a connection queues only reflects its number of calls.
      limits: { queuedBytesPerConnection: limits?.queuedBytesTotal ?? defaultLimits.queuedBytesTotal, ...limits },
      ...(http && { http: (...request) => handlers.track("http", () => http(...request)) }),
      services,
      onHandled,
    },
    listenerPorts,
  );
  let listening: Promise<unknown> | undefined;
  let closing: Promise<void> | undefined;

  const register =
    (kind: CallKind) =>
    <Request, Response>(method: ServedMethod<Request, Response>, handler: AnyHandler): void => {
      checkMethod(method, kind, ["requestDeserialize", "responseSerialize"]);
      checkType(handler, "handler", "function");
      if (listening !== undefined)
        throw withCode("argument/invalid", new TypeError(`add ${method.path} before calling listen`));
      const serve = (call: CallInfo, message?: Uint8Array): Promise<void> => {
        // One class implements the calls of all kinds.
        const exchange = call as Exchange;
        const pacer = ResponsePacer.of(exchange.stream.connection);
        const { clock } = listenerPorts;
        const served = new ServedCall(exchange, method, {
          span: spans.server(call),
          logger,
          clock,
          pacer,
          interceptors,
        });
        call.context = served;
        return handlers.track(method.path, () => served.run(handler, message));
      };
      services[registerNames[kind]](method.path, serve);
    };

  const close: GrpcServer["close"] = async (given = {}) => {
    checkOptionNames(given, ["graceMs", "cleanupMs"]);
    const { graceMs = 5000, cleanupMs = 5000 } = given;
    checkNumber(graceMs, "options.graceMs");
    checkNumber(cleanupMs, "options.cleanupMs");
    closing ??= Promise.resolve(listening).then(async () => {
      await listener.stop({ graceMs });
      const abandoned = await handlers.wait(cleanupMs, listenerPorts.clock);
      if (abandoned.length === 0) return;
      const error = `${abandoned.join(", ")} ignored the cancellation for ${cleanupMs} ms`;
      logger.error("handlers still run after close", { error });
    });
    return closing;
  };

  return {
    unary: register("unary"),
    serverStream: register("server-stream"),
    clientStream: register("client-stream"),
    bidi: register("bidi"),
    async listen(address = {}) {
      checkOptionNames(address, ["host", "port", "path"]);
      if (closing !== undefined) throw withCode("transport/stopped", new Error("the server is closed"));
      const bound = listener.listen("path" in address ? address : { host: "127.0.0.1", port: 0, ...address });
      listening = Promise.allSettled([listening, bound]);
      return bound;
    },
    close,
    [Symbol.asyncDispose]: () => close(),
  };
}
