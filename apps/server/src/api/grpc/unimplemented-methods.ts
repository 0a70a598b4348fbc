import { services as allServices } from "@quorate/proto";
import { Code, type GrpcServices } from "@quorate/transport";

/** The protobuf packages of etcd's API and of Quorate's extensions. */
const ownPackages = ["etcdserverpb.", "v3lockpb.", "v3electionpb.", "quoratepb."];

/**
 * Registers every method of the API that has no handler yet, so that a caller learns what is
 * missing and not that the service is unknown. To be called last.
 */
export function registerUnimplemented(services: GrpcServices): void {
  const present = new Set(services.list().map((route) => route.path));
  for (const [name, service] of allServices) {
    if (!ownPackages.some((prefix) => name.startsWith(prefix))) continue;
    for (const method of service.methods) {
      if (present.has(method.path)) continue;
      const status = { code: Code.Unimplemented, message: `unknown method ${method.name} for service ${name}` };
      if (method.clientStreaming) services.bidi(method.path, (call) => call.fail(status));
      else if (method.serverStreaming) services.serverStream(method.path, (call) => call.fail(status));
      else services.unary(method.path, (call) => call.fail(status));
    }
  }
}
