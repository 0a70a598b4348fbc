import type { CallKind } from "../grpc/call.js";
import type { Metadata, MetadataValue } from "../grpc/metadata.js";
import type { PeerInfo } from "../http2/engine.js";

/** The second argument of a handler. */
export interface GrpcContext {
  /** The request's metadata. */
  readonly metadata: Metadata;
  /** The client's address, and the name in its certificate. */
  readonly peer: PeerInfo;
  /** Aborts when the call ends before the handler does: by cancellation, deadline, disconnection or shutdown. */
  readonly signal: AbortSignal;
  /** The time until the client's deadline, or undefined if it has set none. Pass it on as the `timeoutMs` of a call. */
  remainingMs(): number | undefined;
  /** Adds to the metadata that precedes the first response. A repeated name keeps its last value. */
  setHeaders(headers: Readonly<Record<string, MetadataValue>>): void;
  /** Adds to the metadata that accompanies the status, also if the call fails. A repeated name keeps its last value. */
  setTrailers(trailers: Readonly<Record<string, MetadataValue>>): void;
}

/** The call that an interceptor sees. The handler gets the same object, so it can be the key of a `WeakMap`. */
export type InterceptedCall = GrpcContext & Readonly<{ path: string; kind: CallKind }>;

/**
 * Runs around every call. It throws to refuse the call or to replace its error; catching an error does not make the call succeed.
 * @param next runs the later interceptors and the handler, up to its last response. Call it once.
 */
export type GrpcInterceptor = (call: InterceptedCall, next: () => Promise<void>) => Promise<void>;

export type Handler<Input, Output> = (input: Input, context: GrpcContext) => Output | Promise<Output>;
