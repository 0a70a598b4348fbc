import type { SpanContext } from "@quorate/common";
import type { Caller } from "./core-link.js";
import type { MessageCodec } from "@quorate/proto";
import type { Fault } from "@quorate/state-machine";
import type { ResponseHeaders } from "./response-headers.js";
import type { PendingRequests } from "./pending-requests.js";

/** Who may call an RPC while authentication is enabled: any user, or those with the root role. */
export type Permission = "user" | "admin";

/**
 * A gRPC method of a feature (a module on top of the core). The API layer decodes its request, and the core checks the
 * permission.
 */
export type Rpc = Readonly<{
  path: string;
  request: Pick<MessageCodec<unknown>, "decode">;
  permission: Permission;
  /** The response depends on keys or values, so a member rejects the call until it has caught up after its start. */
  revealsData?: true | undefined;
  /**
   * Absent: the request timeout applies. "long": only the caller's deadline applies. "stream": like "long", with many
   * responses.
   */
  duration?: "long" | "stream";
  /** The core is notified when the caller has gone, so that it can drop work that has not started. */
  isAbandonable?: true;
  /** The key of the one metadata value that the handler gets. */
  metadataKey?: string;
}>;

export type Rpcs = Readonly<Record<string, Rpc>>;

/** A permitted call. The handler ends it through `PendingRequests`, by its serial. */
export type RpcCall<Request> = Readonly<{
  serial: number;
  caller: Caller;
  request: Request;
  metadata: string | undefined;
  trace?: SpanContext | undefined;
}>;

export type Route = Pick<Rpc, "path" | "permission" | "revealsData"> &
  Readonly<{ handle(call: RpcCall<unknown>): void }>;

export type Routes<Name extends string = string> = Readonly<Record<Name, Route>>;

type Handlers<Declared extends Rpcs> = {
  readonly [Name in keyof Declared]: (call: RpcCall<ReturnType<Declared[Name]["request"]["decode"]>>) => void;
};

/** Pairs RPCs with their handlers. One without a handler does not compile. */
export function routesOf<Declared extends Rpcs>(
  rpcs: Declared,
  handlers: Handlers<NoInfer<Declared>>,
): Routes<keyof Declared & string> {
  const routes = Object.entries(rpcs).map(([name, { path, permission, revealsData }]) => [
    name,
    { path, permission, revealsData, handle: handlers[name] },
  ]);
  return Object.fromEntries(routes);
}

/** A response without its header, or an error. */
export type RpcResult<T> = { readonly response: T } | { readonly fault: Fault };

/** A handler that sends the result of `work`, after the usual header. `work` must not reject. */
export function unaryHandler<Request, Response>(
  { requests, headers }: Readonly<{ requests: PendingRequests; headers: ResponseHeaders }>,
  codec: Pick<MessageCodec<Response>, "encode">,
  work: (request: Request, trace: SpanContext | undefined) => Promise<RpcResult<Partial<Response>>>,
): (call: RpcCall<Request>) => void {
  return ({ serial, request, trace }) => {
    void work(request, trace).then((result) => {
      if ("fault" in result) requests.fail(serial, result.fault);
      else requests.respond(serial, [Buffer.concat([headers.current(), codec.encode(result.response)])]);
    });
  };
}
