import { Code, type LocalCaller, type LocalOrigin, type Status } from "@quorate/transport";
import type { HeaderPairs, HttpCall, HttpCalls, HttpInfo } from "@quorate/transport/internal";
import { type AccessPolicy, checkAccess, allowedOrigin, corsHeaders } from "../http/access-checks.js";
import { findPath } from "../http/request-path.js";
import { StreamResponseWriter, UnaryResponseWriter, sendError } from "./response-writers.js";
import { type DeferForClient, sliceBytes } from "./large-response.js";
import { type CallMetadataResult, parseCallMetadata } from "./call-metadata.js";
import { errorResponseOf, unknownPath, wrongMethod } from "./error-responses.js";
import { BodyBudget, encodeRequest, StreamBodyReader, UnaryBodyReader } from "./request-body.js";
import { type Route, routes } from "./routes.js";
import { type ChunkBudget, ChunkAssembler } from "./chunk-assembler.js";

export type GatewayOptions = AccessPolicy &
  Readonly<{
    corsOrigins: readonly string[];
    /** Largest message that a method takes, in bytes of protobuf. */
    messageBytesMax: number;
    /** Nested messages of one request. Only a transaction can have many. */
    nestedMessagesMax?: number | undefined;
    /** The limit on the buffered bytes of all request bodies that are being received. */
    heldBytesMax?: number | undefined;
    /** The limit on the bytes of all JSON responses that are buffered in order to leave as one HTTP chunk each. */
    assembledBytesMax: number;
  }>;

/** JSON is larger than protobuf: base64 adds a third, and field names and quotes can be several times the data. */
const jsonExpansionFactor = 8;
/** The default limit on the bytes of incomplete request bodies. It is the same as for gRPC. */
const heldBytesDefault = 536_870_912;
/** A chunk is encoded in one step, so a longer one would delay heartbeats. */
const responseChunkBytesMax = 67_108_864;

/** Is told of a request for the method at `path` that is refused before it becomes a call. */
type OnRefused = (path: string, info: HttpInfo, code: number) => void;

/** The call metadata from a request's headers, and the headers to add to its response. */
type ParsedHeaders = Readonly<{ parsed: CallMetadataResult; commonHeaders: HeaderPairs }>;

/**
 * Serves the whole API to clients that use HTTP and JSON instead of gRPC. Each request is converted to protobuf and
 * passed to the same handlers in-process, so validation, permissions and metrics are identical. The response is
 * converted back to JSON. Anything but a POST to a method's path is left to the handler of the other HTTP endpoints.
 * @see etcd's gateway, which is grpc-gateway 2 with protobuf's JSON mapping.
 */
export class Gateway implements HttpCalls {
  readonly webSocketBytesMax: number;
  readonly #options: GatewayOptions;
  readonly #caller: LocalCaller;
  readonly #isAuthEnabled: () => boolean;
  readonly #defer: DeferForClient;
  readonly #onRefused: OnRefused | undefined;
  readonly #budget: BodyBudget;
  readonly #chunkBudget: ChunkBudget;
  readonly #mayAssemble: (bytes: number) => boolean;
  readonly #parsedHeaders = new WeakMap<HeaderPairs, ParsedHeaders>();

  /**
   * @param ports.isAuthEnabled whether authentication is enabled.
   * @param ports.unsentBytes the memory of all responses that wait for their clients.
   */
  constructor(
    options: GatewayOptions,
    ports: {
      caller: LocalCaller;
      isAuthEnabled: () => boolean;
      defer: DeferForClient;
      unsentBytes: () => number;
      onRefused?: OnRefused | undefined;
    },
  ) {
    this.#options = options;
    this.#caller = ports.caller;
    this.#isAuthEnabled = ports.isAuthEnabled;
    this.#defer = ports.defer;
    this.#onRefused = ports.onRefused;
    this.#chunkBudget = { freeBytes: options.assembledBytesMax };
    // An assembled response is buffered in its socket in full, where a string takes twice its length. That must not use
    // up the memory of other clients. A short response is always allowed: it is no larger than one slice of a long one.
    this.#mayAssemble = (bytes) =>
      bytes <= sliceBytes ||
      (bytes <= responseChunkBytesMax && ports.unsentBytes() + 2 * bytes <= 2 * options.assembledBytesMax);
    const bytesMax = options.messageBytesMax * jsonExpansionFactor;
    this.webSocketBytesMax = bytesMax;
    this.#budget = new BodyBudget({
      bytesMax,
      totalMax: Math.max(options.heldBytesMax ?? heldBytesDefault, 2 * bytesMax),
    });
  }

  /** Any path below `/v3/` may be upgraded to a WebSocket. An unknown path gets its error as the only message. */
  upgrades(info: HttpInfo): boolean {
    return this.#isAllowed(info) && findPath(info.target)?.startsWith("/v3/") === true;
  }

  readonly handle = (http: HttpCall): boolean => {
    const { info } = http;
    if (info.method !== "POST" || !this.#isAllowed(info)) {
      const refused = this.#onRefused && routeOf(info);
      if (refused)
        this.#onRefused?.(refused.path, info, this.#isAllowed(info) ? Code.Unimplemented : Code.PermissionDenied);
      return false;
    }
    const route = routeOf(info);
    if (route !== undefined) this.#serve(http, route);
    else if (info.isWebSocket === true) sendError(http, unknownPath, []);
    else return false;
    return true;
  };

  #isAllowed(info: HttpInfo): boolean {
    return checkAccess(info, this.#options, this.#isAuthEnabled) === undefined;
  }

  #serve(http: HttpCall, route: Route): void {
    const { commonHeaders, parsed } = this.#readHeaders(http);
    if (parsed.kind === "refused") return this.#refuse(http, route, parsed.status, commonHeaders);
    if (parsed.isMethodOverridden) {
      this.#onRefused?.(route.path, http.info, Code.Unimplemented);
      return sendError(http, wrongMethod, commonHeaders);
    }
    if (route.isClientStreaming) this.#serveRequestStream(http, route, parsed.origin, commonHeaders);
    else this.#serveSingleRequest(http, route, parsed.origin, commonHeaders);
  }

  #refuse(http: HttpCall, route: Route, status: Status, commonHeaders: HeaderPairs): void {
    this.#onRefused?.(route.path, http.info, status.code);
    sendError(http, errorResponseOf(status), commonHeaders);
  }

  /** A connection passes the same array when a client repeats its headers, so the result is cached by identity. */
  #readHeaders(http: HttpCall): ParsedHeaders {
    const { headers } = http;
    const cached = this.#parsedHeaders.get(headers);
    if (cached !== undefined) return cached;
    const parsed = { commonHeaders: this.#commonHeaders(headers), parsed: parseCallMetadata(http.info, headers) };
    this.#parsedHeaders.set(headers, parsed);
    return parsed;
  }

  #commonHeaders(headers: HeaderPairs): HeaderPairs {
    const { corsOrigins } = this.#options;
    const origin = corsOrigins.includes("*")
      ? "*"
      : allowedOrigin(headers.find(([name]) => name.toLowerCase() === "origin")?.[1], corsOrigins);
    return origin === undefined ? [] : corsHeaders(origin);
  }

  /** `origin` has the call's metadata, peer and timeout. It is not the CORS origin. */
  #serveSingleRequest(http: HttpCall, route: Route, origin: LocalOrigin, commonHeaders: HeaderPairs): void {
    const call = (body: Uint8Array): void => {
      const encodedRequest = encodeRequest(route, body, this.#options.nestedMessagesMax);
      if ("code" in encodedRequest) return this.#refuse(http, route, encodedRequest, commonHeaders);
      const localCall = this.#call(http, route, origin, commonHeaders);
      localCall.request(encodedRequest);
      localCall.halfClose();
    };
    http.readBody(
      new UnaryBodyReader(
        http,
        this.#budget,
        call,
        (status) => this.#refuse(http, route, status, commonHeaders),
        this.#defer,
      ),
    );
  }

  #serveRequestStream(http: HttpCall, route: Route, origin: LocalOrigin, commonHeaders: HeaderPairs): void {
    const localCall = this.#call(http, route, origin, commonHeaders);
    http.readBody(new StreamBodyReader(route, http, localCall, this.#budget, (run) => this.#defer(run, origin.peer)));
  }

  #call(
    http: HttpCall,
    route: Route,
    origin: LocalOrigin,
    commonHeaders: HeaderPairs,
  ): ReturnType<LocalCaller["call"]> {
    const resume = (): void => localCall.resume();
    const target = { http, route, commonHeaders, defer: this.#defer, resume };
    const assembler = new ChunkAssembler(
      http,
      this.#chunkBudget,
      route.isServerStreaming ? undefined : this.#mayAssemble,
    );
    const localCall = this.#caller.call(
      route.path,
      origin,
      route.isServerStreaming
        ? new StreamResponseWriter(target, assembler)
        : new UnaryResponseWriter(target, assembler),
    );
    http.onGone(() => {
      assembler.release();
      localCall.cancel();
    });
    if (route.isServerStreaming) http.onDrain(resume);
    return localCall;
  }
}

function routeOf({ target }: HttpInfo): Route | undefined {
  return routes.get(target) ?? routes.get(findPath(target) ?? "");
}

/**
 * The error for a request under `/v3/` that the gateway did not handle: an unknown path, or a method other than POST.
 */
export function unroutedResponse(path: string): Response {
  const { status, headers, body } = routes.has(path) ? wrongMethod : unknownPath;
  return new Response(body, { status, headers: headers.map(([name, value]): [string, string] => [name, value]) });
}
