import {
  codecOf,
  type JsonCodec,
  jsonCodecOf,
  type MessageCodec,
  type MethodDescriptor,
  services,
} from "@quorate/proto";

/** A method that can be called by HTTP, with all that it takes to do so. */
export type Route = Readonly<{
  /** Of the gRPC method. */
  path: string;
  /**
   * Both sides are streams: the body holds many messages, and each is handed over when it has come.
   */
  takesMany: boolean;
  answersMany: boolean;
  /** The full name of the response message. */
  responseType: string;
  request: Readonly<{ json: JsonCodec; wire: MessageCodec<unknown> }>;
  response: Readonly<{ json: JsonCodec; wire: MessageCodec<unknown> }>;
}>;

/** Every method of etcd's API that the definitions give an HTTP path, by that path. */
export const routes: ReadonlyMap<string, Route> = new Map(
  [...services.values()]
    .flatMap((service) => service.methods)
    .flatMap((method) => method.http.map(({ path }) => [path, routeOf(method)] as const)),
);

function routeOf(method: MethodDescriptor): Route {
  const both = (name: string): Route["request"] => ({ json: jsonCodecOf(name), wire: codecOf(name) });
  // A start would take long over the codecs of all routes, and few members are asked by HTTP.
  let request: Route["request"] | undefined;
  let response: Route["response"] | undefined;
  return {
    path: method.path,
    responseType: method.response,
    takesMany: method.clientStreaming,
    answersMany: method.serverStreaming,
    get request() {
      request ??= both(method.request);
      return request;
    },
    get response() {
      response ??= both(method.response);
      return response;
    },
  };
}
