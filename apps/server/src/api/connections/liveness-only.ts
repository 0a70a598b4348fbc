import { publicError } from "@quorate/state-machine";
import { GrpcServices, type ListenerOptions, type Metadata, type Status } from "@quorate/transport";
import { HealthService } from "../grpc/health-service.js";

/** etcd's Go client does not open these again after a status. Their requests are small, so grpc-go repeats a refused one. */
const streamPath = /\/(RangeStream|Snapshot|Observe)$/;

/**
 * What a client port still serves over gRPC while its member cannot read its data: it is live and not ready, because a
 * restart would only interrupt the repair.
 */
export function livenessOnly(): NonNullable<ListenerOptions["probes"]> {
  const services = new GrpcServices();
  new HealthService().register(services);
  return Object.assign(services, { statusOfOtherCall });
}

/**
 * Two clients repeat a write after this status, but not always after a refused stream: version 0.5 of `@quorate/client`
 * takes that for an unknown outcome, and grpc-go repeats it only once and only up to 256 KiB.
 */
function statusOfOtherCall(metadata: Metadata, path?: string): Status | undefined {
  const agent = metadata.get("user-agent") ?? "";
  const isRepeated = agent.includes("grpc-node-js/") || (agent.includes("grpc-go/") && !streamPath.test(path ?? ""));
  if (!isRepeated || metadata.get("client-api-version") === undefined) return undefined;
  const { status, message } = publicError({ code: "server/try-another-member" });
  return { code: status, message };
}
