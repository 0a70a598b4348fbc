import { HealthService } from "@quorate/api/grpc";
import { publicError } from "@quorate/state-machine";
import { GrpcServices, type ListenerOptions, type Metadata, type Status } from "@quorate/transport";

/**
 * etcd's Go client does not retry these streams after an error status, but grpc-go retries them after REFUSED_STREAM.
 */
const streamPath = /\/(RangeStream|Snapshot|Observe)$/;

/**
 * The gRPC services of a client port while its member cannot read its data. They report the member as live but not
 * ready, because a restart would only interrupt the repair.
 */
export function livenessOnly(): NonNullable<ListenerOptions["probes"]> {
  const services = new GrpcServices();
  new HealthService().register(services);
  return Object.assign(services, { statusOfOtherCall });
}

/**
 * Chooses an error status, instead of REFUSED_STREAM, for etcd's Go client. It reliably retries a write only after a
 * status, because grpc-go retries a refused stream only once and only up to 256 KiB.
 */
function statusOfOtherCall(metadata: Metadata, path?: string): Status | undefined {
  const agent = metadata.get("user-agent") ?? "";
  const clientRetries = agent.includes("grpc-go/") && !streamPath.test(path ?? "");
  if (!clientRetries || metadata.get("client-api-version") === undefined) return undefined;
  const { status, message } = publicError({ code: "server/try-another-member" });
  return { code: status, message };
}
