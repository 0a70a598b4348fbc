import { services as allServices } from "@quorate/proto";
import type { GrpcServices, UnaryCall } from "@quorate/transport";
import { statusOf } from "../members/member-pool.js";
import type { CallForwarder } from "./call-forwarder.js";
import type { RangeCalls } from "./range-calls.js";

const forwardedServices = /^(?:etcdserverpb|v3lockpb|v3electionpb|grpc\.health\.v1)\./;
const rangePath = "/etcdserverpb.KV/Range";

/** A handler that responds to a call in the proxy. */
export type LocalHandler = (call: UnaryCall, request: Uint8Array) => Promise<Uint8Array>;

/** Registers forwarding for every method of etcd's API that has no handler yet. It must be called last. */
export function registerCalls(
  services: GrpcServices,
  ports: Readonly<{ forwarder: CallForwarder; ranges: RangeCalls; localHandlers: ReadonlyMap<string, LocalHandler> }>,
): void {
  const { forwarder, ranges, localHandlers } = ports;
  const present = new Set(services.list().map(({ path }) => path));
  const methods = [...allServices].flatMap(([name, service]) => (forwardedServices.test(name) ? service.methods : []));
  for (const { path, clientStreaming, serverStreaming } of methods) {
    if (present.has(path) || clientStreaming) continue;
    if (serverStreaming) {
      services.serverStream(path, (call, message) => void forwarder.stream(call, forwarder.requestOf(call, message)));
      continue;
    }
    // Every other call goes through `ranges.write`, which forwards it and invalidates cached ranges if it may write.
    const handler: LocalHandler =
      localHandlers.get(path) ??
      (path === rangePath
        ? (call, request) => ranges.range(call, request)
        : (call, request) => ranges.write(call, request));
    services.unary(path, (call, message) => {
      handler(call, forwarder.requestOf(call, message)).then(
        (reply) => forwarder.reply(call, reply),
        (error: unknown) => call.fail(statusOf(error)),
      );
    });
  }
}
