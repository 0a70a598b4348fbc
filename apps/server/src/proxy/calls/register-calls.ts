import { services as allServices } from "@quorate/proto";
import type { GrpcServices, UnaryCall } from "@quorate/transport";
import { statusOf } from "../members/members.js";
import type { Passing } from "./passing.js";
import type { RangeCalls } from "./range-calls.js";

const carried = /^(?:etcdserverpb|v3lockpb|v3electionpb|grpc\.health\.v1)\./;
const rangePath = "/etcdserverpb.KV/Range";

/** A handler that responds to a call in the proxy. */
export type OwnAnswer = (call: UnaryCall, request: Uint8Array) => Promise<Uint8Array>;

/** Registers forwarding for every method of etcd's API that has no handler yet. It must be called last. */
export function registerCalls(
  services: GrpcServices,
  ports: Readonly<{ passing: Passing; ranges: RangeCalls; own: ReadonlyMap<string, OwnAnswer> }>,
): void {
  const { passing, ranges, own } = ports;
  const present = new Set(services.list().map(({ path }) => path));
  const methods = [...allServices].flatMap(([name, service]) => (carried.test(name) ? service.methods : []));
  for (const { path, clientStreaming, serverStreaming } of methods) {
    if (present.has(path) || clientStreaming) continue;
    if (serverStreaming) {
      services.serverStream(path, (call, message) => void passing.stream(call, passing.requestOf(call, message)));
      continue;
    }
    const answer: OwnAnswer =
      own.get(path) ??
      (path === rangePath
        ? (call, request) => ranges.range(call, request)
        : (call, request) => ranges.write(call, request));
    services.unary(path, (call, message) => {
      answer(call, passing.requestOf(call, message)).then(
        (reply) => passing.reply(call, reply),
        (error: unknown) => call.fail(statusOf(error)),
      );
    });
  }
}
