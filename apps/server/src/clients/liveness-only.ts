import { GrpcServices } from "@quorate/transport";
import { HealthService } from "../front/health-service.js";

/**
 * What a client port still serves over gRPC while its member cannot read its data: it is live and not ready, because a
 * restart would only interrupt the repair.
 */
export function livenessOnly(): GrpcServices {
  const services = new GrpcServices();
  new HealthService().register(services);
  return services;
}
