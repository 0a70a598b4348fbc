import { checkType } from "@quorate/common";
import { checkOneOf, withCode } from "@quorate/common/internal";
import type { CallKind } from "../grpc/call.js";
import type { Handler } from "./context.js";
import {
  checkMethod,
  type GrpcMethod,
  registerNames,
  type ServedMethod,
  streamsRequests,
  streamsResponses,
} from "./method.js";
import type { Messages } from "./send-all.js";
import type { GrpcServer } from "./server.js";

type StreamFlags<Kind extends CallKind> = Readonly<{
  requestStream: Kind extends "client-stream" | "bidi" ? true : false;
  responseStream: Kind extends "server-stream" | "bidi" ? true : false;
}>;

/** A method whose type includes its kind, from which `addService` derives the type of its handler. */
export type ServiceMethod<Request, Response, Kind extends CallKind = "unary"> = GrpcMethod<Request, Response> &
  StreamFlags<Kind>;

/**
 * Selects `Single` or `Stream` by a method's stream flag. Some generators type the flag as `boolean`, which selects
 * `Either` and leaves the choice to the handler.
 */
type ByFlag<Method, Flag extends string, Single, Stream, Either> =
  Method extends Record<Flag, infer Value>
    ? boolean extends Value
      ? Either
      : Value extends true
        ? Stream
        : Single
    : Single;

/** One handler for each method of a service. */
export type ServiceHandlers<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends {
    requestDeserialize: (bytes: Buffer) => infer Request;
    responseSerialize: (response: infer Response) => Buffer;
  }
    ? Handler<
        ByFlag<Service[Name], "requestStream", Request, AsyncIterable<Request>, Request & AsyncIterable<Request>>,
        ByFlag<Service[Name], "responseStream", Response, Messages<Response>, Response | Messages<Response>>
      >
    : never;
};

/**
 * Adds all methods of a service. A method without `requestStream` and `responseStream` is unary.
 * @param handlers an object or a class instance, with the keys of `service`.
 * @throws TypeError if a handler is missing. No method has been added then.
 */
export function addService<Service extends Record<keyof Service, ServedMethod<unknown, never>>>(
  server: GrpcServer,
  service: Service,
  handlers: NoInfer<ServiceHandlers<Service>>,
): void {
  checkType(service, "service", "object");
  checkType(handlers, "handlers", "object");
  const checked = Object.entries<ServedMethod<unknown, never>>(service).map(([name, method]) => {
    checkType(method, `service.${name}`, "object");
    checkMethod(method, kindOf(method), ["requestDeserialize", "responseSerialize"]);
    const handler: Handler<unknown, never> = Reflect.get(handlers as object, name);
    checkType(handler, `handlers.${name}`, "function");
    return { method, handler: handler.bind(handlers) };
  });
  for (const { method, handler } of checked) server[registerNames[kindOf(method)] as "unary"](method, handler);
}

/** Declares the kind of a method, such as one from `jsonMethod`, for `addService`. */
export function withKind<Request, Response, Kind extends CallKind>(
  kind: Kind,
  method: GrpcMethod<Request, Response>,
): ServiceMethod<Request, Response, Kind> {
  checkOneOf(kind, "kind", Object.keys(registerNames));
  checkMethod(method, kind, []);
  const flags = { requestStream: streamsRequests(kind), responseStream: streamsResponses(kind) };
  return { ...method, ...flags } as ServiceMethod<Request, Response, Kind>;
}

/**
 * Finds a service in what `@grpc/proto-loader` has loaded. The type argument is not checked against the `.proto` file.
 * @param name such as `demo.Greeter`.
 */
export function protoService<Service>(definitions: Readonly<Record<string, object>>, name: string): Service {
  checkType(definitions, "definitions", "object");
  const services = Object.entries(definitions)
    .filter(([, definition]) => Object.values(definition).every((method) => typeof method?.path === "string"))
    .map(([key]) => key);
  if (services.includes(name)) return definitions[name] as Service;
  throw withCode(
    "argument/invalid",
    new TypeError(`there is no service ${name}; found: ${services.join(", ") || "none"}`),
  );
}

function kindOf({ requestStream, responseStream }: ServedMethod<unknown, never>): CallKind {
  if (requestStream === true) return responseStream === true ? "bidi" : "client-stream";
  return responseStream === true ? "server-stream" : "unary";
}
