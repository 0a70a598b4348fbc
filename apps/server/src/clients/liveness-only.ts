import { publicError } from "@quorate/state-machine";
import { GrpcServices, type ListenerOptions, type Metadata, type Status } from "@quorate/transport";
import { HealthService } from "../front/health-service.js";

/**
 * What a client port still serves over gRPC while its member cannot read its data: it is live and not ready, because a
 * restart would only interrupt the repair.
 */
export function livenessOnly(): NonNullable<ListenerOptions["probes"]> {
  const services = new GrpcServices();
  new HealthService().register(services);
  return Object.assign(services, { statusOfOtherCall });
}

/** Version 0.5 of `@quorate/client` takes a refused stream for an unknown outcome, but repeats a write after this status. */
function statusOfOtherCall(metadata: Metadata): Status | undefined {
  const isNode = metadata.get("user-agent")?.includes("grpc-node-js/") === true;
  if (!isNode || metadata.get("client-api-version") === undefined) return undefined;
  const { status, message } = publicError({ code: "server/try-another-member" });
  return { code: status, message };
}
