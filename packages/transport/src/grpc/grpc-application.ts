import type { Span } from "@opentelemetry/api";
import type { Logger } from "@quorate/common";
import type { Application } from "../http2/application.js";
import type { RequestHead } from "../http2/request-head.js";
import type { Stream, StreamConsumer } from "../http2/stream.js";
import type { HandledListener } from "./call.js";
import { Exchange, type ExchangeHost } from "./exchange.js";
import { handlerFailure } from "./handler-failure.js";
import { Metadata } from "./metadata.js";
import type { GrpcServices, RouteWithHandler } from "./registry.js";
import { Code, type Status } from "./status.js";
import type { CallTracing } from "./tracing.js";
import { trailersOnlyBlock } from "./trailers.js";

/** The routing decision for a request. It is cached in `RequestHead.route`, so equal headers are routed once. */
type Target =
  | { readonly kind: "call"; readonly route: RouteWithHandler }
  | { readonly kind: "refusal"; readonly block: Buffer }
  | { readonly kind: "http" };

/** What a gRPC application needs beside its services. */
export interface GrpcApplicationOptions {
  readonly services: GrpcServices;
  /** Serves requests over TLS that are not gRPC. If undefined, they are rejected with status 415. */
  readonly http: Application | undefined;
  /** True: all requests over TLS go to `http`, none is gRPC. */
  readonly isHttpOnly: boolean;
  readonly tracing: CallTracing | undefined;
  /** Called at the end of each gRPC call. */
  readonly onHandled: HandledListener | undefined;
  readonly logger: Logger;
}

/**
 * Routes the requests of HTTP/2 connections. gRPC calls go to their handlers. Other requests go to the HTTP
 * application, or are rejected with grpc-go's error messages.
 */
export class GrpcApplication implements Application, ExchangeHost {
  readonly onEnded: ExchangeHost["onEnded"];
  private readonly options: GrpcApplicationOptions;

  constructor(options: GrpcApplicationOptions) {
    this.options = options;
    const { onHandled, tracing } = options;
    if (onHandled === undefined && tracing === undefined) return;
    this.onEnded = (exchange, code, response) => {
      if (exchange.span !== undefined) tracing?.end(exchange, code);
      onHandled?.(exchange, code, exchange.startedMs, response);
    };
  }

  open(stream: Stream, head: RequestHead, isEnded: boolean): StreamConsumer | undefined {
    let target = head.route as Target | undefined;
    if (target === undefined) {
      target = this.targetOf(head, stream.connection.peer.isTls);
      head.route = target;
    }
    if (target.kind === "http") return this.options.http?.open(stream, head, isEnded);
    if (target.kind === "refusal") {
      stream.sendHeaders(target.block, true);
      return undefined;
    }
    const exchange = new Exchange(stream, head, target.route, this);
    stream.consumer = exchange;
    this.options.tracing?.begin(exchange);
    if (exchange.span !== undefined && (exchange.kind === "unary" || exchange.kind === "server-stream"))
      this.options.tracing?.awaitRequest(exchange.span);
    if (this.options.services.hasInterceptors) {
      try {
        const rejection = this.options.services.runInterceptors(exchange);
        if (rejection !== undefined) exchange.fail(rejection);
      } catch (error) {
        exchange.fail(this.failureOf(error, target.route));
      }
    }
    if (!exchange.isOver) exchange.begin();
    return exchange;
  }

  onTracedRequest(span: Span): void {
    this.options.tracing?.requestReceived(span);
  }

  failureOf(error: unknown, route: RouteWithHandler): Status {
    return handlerFailure(error, route.path, this.options.logger);
  }

  private targetOf(head: RequestHead, isTls: boolean): Target {
    const { http, isHttpOnly, services } = this.options;
    if (isHttpOnly && http !== undefined) return { kind: "http" };
    if (!isGrpc(head.contentType)) {
      if (isTls && http !== undefined) return { kind: "http" };
      const message = `invalid gRPC request content-type ${JSON.stringify(head.contentType)}`;
      return rejectionTarget("415", { code: Code.InvalidArgument, message });
    }
    if (head.timeoutProblem !== undefined) {
      return rejectionTarget("400", { code: Code.Internal, message: `malformed grpc-timeout: ${head.timeoutProblem}` });
    }
    if (head.method !== "POST") {
      const message = `Received a HEADERS frame with :method ${JSON.stringify(head.method)} which should be POST`;
      return rejectionTarget("405", { code: Code.Internal, message });
    }
    const found = services.find(head.path);
    if ("code" in found) return rejectionTarget("200", found);
    if (head.encoding !== "identity" && head.encoding !== "gzip") {
      const message = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(head.encoding)}`;
      return rejectionTarget("200", { code: Code.Unimplemented, message }, acceptEncoding);
    }
    return { kind: "call", route: found };
  }
}

const acceptEncoding = Metadata.fromWire([["grpc-accept-encoding", "gzip"]]);

function rejectionTarget(httpStatus: string, status: Status, trailers?: Metadata): Target {
  return { kind: "refusal", block: trailersOnlyBlock(httpStatus, status, trailers) };
}

/** `application/grpc`, alone or with `+proto`, `;charset` and the like. */
function isGrpc(contentType: string): boolean {
  if (!contentType.startsWith("application/grpc")) return false;
  const next = contentType[16];
  return next === undefined || next === "+" || next === ";";
}
