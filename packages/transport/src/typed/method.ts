import { checkBytes, checkType } from "@quorate/common";
import { decodeJson, encodeJson, invalidArgument, withCode } from "@quorate/common/internal";
import type { CallKind } from "../grpc/call.js";

/**
 * The path and the codecs of a method. It has the shape of `MethodDefinition` in `@grpc/grpc-js`, so the definitions
 * that `@grpc/proto-loader` and code generators produce for that library fit.
 */
export type GrpcMethod<Request, Response> = Readonly<{
  /** `/package.Service/Method`. */
  path: string;
  /** If present, these two must match how the method is served or called. */
  requestStream?: boolean;
  responseStream?: boolean;
  requestSerialize: (request: Request) => Buffer;
  requestDeserialize: (bytes: Buffer) => Request;
  responseSerialize: (response: Response) => Buffer;
  responseDeserialize: (bytes: Buffer) => Response;
}>;

/** The parts of a method that a server uses. */
export type ServedMethod<Request, Response> = Omit<
  GrpcMethod<Request, Response>,
  "requestSerialize" | "responseDeserialize"
>;

/** The parts of a method that a client uses. */
export type CalledMethod<Request, Response> = Omit<
  GrpcMethod<Request, Response>,
  "requestDeserialize" | "responseSerialize"
>;

/**
 * A method whose messages are JSON, or empty for `void`. The types are not checked at run time, so a handler validates its request.
 * A message that would not arrive the same, such as one with a `Map`, a `Date` or `NaN`, is refused.
 */
export function jsonMethod<Request, Response>(path: string): GrpcMethod<Request, Response> {
  const serialize = (message: unknown): Buffer =>
    Buffer.from(message === undefined ? "" : encodeJson(message, "message"));
  const deserialize = <T>(bytes: Buffer): T => (bytes.length === 0 ? undefined : decodeJson(bytes)) as T;
  return {
    path,
    requestSerialize: serialize,
    requestDeserialize: deserialize,
    responseSerialize: serialize,
    responseDeserialize: deserialize,
  };
}

export function checkMethod<Method extends Pick<GrpcMethod<never, never>, "path" | "requestStream" | "responseStream">>(
  method: Method,
  kind: CallKind,
  codecs: readonly (keyof Method & string)[],
): void {
  checkType(method, "method (such as the result of jsonMethod)", "object");
  if (!/^\/[\w.-]+\/[\w.-]+$/.test(method.path))
    invalidArgument("method.path", "like /package.Service/Method", method.path);
  for (const name of codecs) checkType(method[name], `method.${name}`, "function");
  if (method.requestStream === !streamsRequests(kind) || method.responseStream === !streamsResponses(kind))
    throw withCode("argument/invalid", new TypeError(`${method.path} is not a ${kind} method`));
}

/** The function of a server that adds a method of each kind. */
export const registerNames = {
  unary: "unary",
  "server-stream": "serverStream",
  "client-stream": "clientStream",
  bidi: "bidi",
} as const;

export function streamsRequests(kind: CallKind): boolean {
  return kind === "client-stream" || kind === "bidi";
}

export function streamsResponses(kind: CallKind): boolean {
  return kind === "server-stream" || kind === "bidi";
}

/** A serializer may return memory that its caller reuses, and the transport sends it later. */
export function copySerialized(bytes: Uint8Array): Uint8Array {
  checkBytes(bytes, "a serialized message");
  return Buffer.from(bytes);
}
