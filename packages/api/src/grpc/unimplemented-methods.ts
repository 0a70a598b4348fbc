import { services as allServices } from "@quorate/proto";
import { Code, type GrpcServices, type Status, type StreamCall, type UnaryCall } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";

/** The protobuf packages of etcd's API and of Quorate's extensions. */
const ownPackages = ["etcdserverpb.", "v3lockpb.", "v3electionpb.", "quoratepb."];

/**
 * Registers every method of the API that has no handler yet, so that a caller learns what is
 * missing and not that the service is unknown. To be called last.
 */
export function registerUnimplemented(services: GrpcServices): void {
  rejectUnregistered(services, (_, service, method) => ({
    code: Code.Unimplemented,
    message: `unknown method ${method} for service ${service}`,
  }));
}

/** Registers a handler that fails with `statusOf` for every method of the API that has none yet. */
export function rejectUnregistered(
  services: GrpcServices,
  statusOf: (call: CallInfo, service: string, method: string) => Status,
): void {
  const present = new Set(services.list().map((route) => route.path));
  for (const [name, service] of allServices) {
    if (!ownPackages.some((prefix) => name.startsWith(prefix))) continue;
    for (const method of service.methods) {
      if (present.has(method.path)) continue;
      const reject = (call: UnaryCall | StreamCall): void => call.fail(statusOf(call, name, method.name));
      if (method.clientStreaming) services.bidi(method.path, reject);
      else if (method.serverStreaming) services.serverStream(method.path, reject);
      else services.unary(method.path, reject);
    }
  }
}
