import {
  codecOf,
  type JsonCodec,
  jsonCodecOf,
  type MessageCodec,
  type MethodDescriptor,
  services,
} from "@quorate/proto";

/** A gRPC method that the JSON gateway serves, with its codecs. */
export type Route = Readonly<{
  /** The path of the gRPC method. */
  path: string;
  /** The body holds a stream of messages, each of which is delivered when it arrives. */
  isClientStreaming: boolean;
  isServerStreaming: boolean;
  /** The full name of the response message. */
  responseType: string;
  request: Readonly<{ json: JsonCodec; wire: MessageCodec<unknown> }>;
  response: Readonly<{ json: JsonCodec; wire: MessageCodec<unknown> }>;
}>;

/** Every method that has an HTTP path in the protobuf definitions, by that path. */
export const routes: ReadonlyMap<string, Route> = new Map(
  [...services.values()]
    .flatMap((service) => service.methods)
    .flatMap((method) => method.http.map(({ path }) => [path, routeOf(method)] as const)),
);

function routeOf(method: MethodDescriptor): Route {
  const codecsOf = (name: string): Route["request"] => ({ json: jsonCodecOf(name), wire: codecOf(name) });
  // Codecs are built lazily: building all would slow the start, and few members get gateway requests.
  let request: Route["request"] | undefined;
  let response: Route["response"] | undefined;
  return {
    path: method.path,
    responseType: method.response,
    isClientStreaming: method.clientStreaming,
    isServerStreaming: method.serverStreaming,
    get request() {
      request ??= codecsOf(method.request);
      return request;
    },
    get response() {
      response ??= codecsOf(method.response);
      return response;
    },
  };
}
