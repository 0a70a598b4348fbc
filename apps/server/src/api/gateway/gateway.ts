import type { LocalCaller, LocalOrigin } from "@quorate/transport";
import type { HeaderPairs, HttpCall, HttpCalls, HttpInfo } from "@quorate/transport/internal";
import { type AccessPolicy, accessRefusal, allowedOrigin, corsHeaders } from "../http/front-door.js";
import { findPath } from "../http/request-path.js";
import { ManyAnswers, OneAnswer, refuse } from "./answers.js";
import { type ClientTurn, sliceBytes } from "./large-answer.js";
import { type Origin, readOrigin } from "./origin.js";
import { refusalOf, unknownPath, wrongMethod } from "./refusals.js";
import { BodyBudget, encodeRequest, ManyMessages, WholeBody } from "./request-body.js";
import { type Route, routes } from "./routes.js";
import { type ChunkBudget, WholeChunks } from "./whole-chunks.js";

export type GatewayOptions = AccessPolicy &
  Readonly<{
    corsOrigins: readonly string[];
    /** Largest message that a method takes, in bytes of protobuf. */
    messageBytesMax: number;
    /** Nested messages of one request. Only a transaction can have many. */
    nestedMessagesMax?: number | undefined;
    /** Bytes of all request bodies that are being received. */
    heldBytesMax?: number | undefined;
    /** Bytes of all messages that are being assembled into HTTP chunks. */
    assembledBytesMax: number;
  }>;

/** JSON is larger than protobuf: base64 adds a third, and field names and quotes can be several times the data. */
const jsonPerMessage = 8;
/** The default limit on the bytes of incomplete request bodies. It is the same as for gRPC. */
const heldBytesDefault = 536_870_912;
/** A chunk is encoded in one step, so a longer one would delay heartbeats. */
const responseChunkBytesMax = 67_108_864;

/** The call metadata from a request's headers, and the headers to add to its response. */
type Headers = Readonly<{ read: Origin; common: HeaderPairs }>;

/**
 * Serves the whole API to clients that use HTTP and JSON instead of gRPC. Each request is converted to protobuf and
 * passed to the same handlers in-process, so validation, permissions and metrics are identical. The response is
 * converted back to JSON. Anything but a POST to a method's path is left to the handler of the HTTP pages.
 * @see etcd's gateway, which is grpc-gateway 2 with protobuf's JSON mapping.
 */
export class Gateway implements HttpCalls {
  readonly webSocketBytesMax: number;
  readonly #options: GatewayOptions;
  readonly #caller: LocalCaller;
  readonly #needsCallers: () => boolean;
  readonly #turn: ClientTurn;
  readonly #budget: BodyBudget;
  readonly #chunkBudget: ChunkBudget;
  readonly #mayAssemble: (bytes: number) => boolean;
  readonly #known = new WeakMap<HeaderPairs, Headers>();

  /**
   * @param ports.needsCallers whether authentication is enabled.
   * @param ports.unsentBytes the memory of all responses that wait for their clients.
   */
  constructor(
    options: GatewayOptions,
    ports: { caller: LocalCaller; needsCallers: () => boolean; turn: ClientTurn; unsentBytes: () => number },
  ) {
    this.#options = options;
    this.#caller = ports.caller;
    this.#needsCallers = ports.needsCallers;
    this.#turn = ports.turn;
    this.#chunkBudget = { freeBytes: options.assembledBytesMax };
    // An assembled response is buffered in its socket in full, where a string takes twice its length. That must not use
    // up the memory of other clients. A short response is always allowed: it is no larger than one slice of a long one.
    this.#mayAssemble = (bytes) =>
      bytes <= sliceBytes ||
      (bytes <= responseChunkBytesMax && ports.unsentBytes() + 2 * bytes <= 2 * options.assembledBytesMax);
    const bytesMax = options.messageBytesMax * jsonPerMessage;
    this.webSocketBytesMax = bytesMax;
    this.#budget = new BodyBudget({
      bytesMax,
      totalMax: Math.max(options.heldBytesMax ?? heldBytesDefault, 2 * bytesMax),
    });
  }

  /** Any path below `/v3/` may be upgraded to a WebSocket. An unknown path gets its error as the only message. */
  upgrades(info: HttpInfo): boolean {
    return this.#isWelcome(info) && findPath(info.target)?.startsWith("/v3/") === true;
  }

  readonly handle = (http: HttpCall): boolean => {
    const { info } = http;
    if (info.method !== "POST" || !this.#isWelcome(info)) return false;
    const route = routes.get(info.target) ?? routes.get(findPath(info.target) ?? "");
    if (route !== undefined) this.#serve(http, route);
    else if (info.isWebSocket === true) refuse(http, unknownPath, []);
    else return false;
    return true;
  };

  #isWelcome(info: HttpInfo): boolean {
    return accessRefusal(info, this.#options, this.#needsCallers) === undefined;
  }

  #serve(http: HttpCall, route: Route): void {
    const { common, read } = this.#readHeaders(http);
    if (read.kind === "refused") return refuse(http, refusalOf(read.status), common);
    if (read.isOverridden) return refuse(http, wrongMethod, common);
    if (route.takesMany) this.#serveMany(http, route, read.origin, common);
    else this.#serveOne(http, route, read.origin, common);
  }

  /** A connection passes the same array when a client repeats its headers, so the result is cached by identity. */
  #readHeaders(http: HttpCall): Headers {
    const { headers } = http;
    const known = this.#known.get(headers);
    if (known !== undefined) return known;
    const read = { common: this.#commonHeaders(headers), read: readOrigin(http.info, headers) };
    this.#known.set(headers, read);
    return read;
  }

  #commonHeaders(headers: HeaderPairs): HeaderPairs {
    const { corsOrigins } = this.#options;
    const origin = corsOrigins.includes("*")
      ? "*"
      : allowedOrigin(headers.find(([name]) => name.toLowerCase() === "origin")?.[1], corsOrigins);
    return origin === undefined ? [] : corsHeaders(origin);
  }

  #serveOne(http: HttpCall, route: Route, origin: LocalOrigin, common: HeaderPairs): void {
    const call = (body: Uint8Array): void => {
      const message = encodeRequest(route, body, this.#options.nestedMessagesMax);
      if ("code" in message) return refuse(http, refusalOf(message), common);
      const local = this.#call(http, route, origin, common);
      local.request(message);
      local.halfClose();
    };
    http.readBody(
      new WholeBody(http, this.#budget, call, (status) => refuse(http, refusalOf(status), common), this.#turn),
    );
  }

  #serveMany(http: HttpCall, route: Route, origin: LocalOrigin, common: HeaderPairs): void {
    const local = this.#call(http, route, origin, common);
    http.readBody(new ManyMessages(route, http, local, this.#budget, (run) => this.#turn(run, origin.peer)));
  }

  #call(http: HttpCall, route: Route, origin: LocalOrigin, common: HeaderPairs): ReturnType<LocalCaller["call"]> {
    const resume = (): void => local.resume();
    const to = { http, route, common, turn: this.#turn, resume };
    const chunks = new WholeChunks(http, this.#chunkBudget, route.answersMany ? undefined : this.#mayAssemble);
    const local = this.#caller.call(
      route.path,
      origin,
      route.answersMany ? new ManyAnswers(to, chunks) : new OneAnswer(to, chunks),
    );
    http.onGone(() => {
      chunks.release();
      local.cancel();
    });
    if (route.answersMany) http.onDrain(resume);
    return local;
  }
}

/**
 * The error for a request under `/v3/` that the gateway did not handle: an unknown path, or a method other than POST.
 */
export function strayCallPage(path: string): Response {
  const { status, headers, body } = routes.has(path) ? wrongMethod : unknownPath;
  return new Response(body, { status, headers: headers.map(([name, value]): [string, string] => [name, value]) });
}
