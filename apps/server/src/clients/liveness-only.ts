import { publicError } from "@quorate/state-machine";
import { GrpcServices, type ProbeOptions } from "@quorate/transport";
import { retryHabitOf } from "../front/failover/retry-habit.js";
import { HealthService } from "../front/health-service.js";

/**
 * What a client port still serves over gRPC while its member cannot read its data: it is live and not ready, because a
 * restart would only interrupt the repair.
 */
export function livenessOnly(): ProbeOptions {
  const services = new GrpcServices();
  new HealthService().register(services);
  const { status: code, message } = publicError({ code: "server/try-another-member" });
  // gRPC repeats a refused stream only once. These clients repeat a call after this status until another member takes it.
  return {
    services,
    refusal: (metadata) => (retryHabitOf({ metadata }) === "unknown" ? undefined : { code, message }),
  };
}
