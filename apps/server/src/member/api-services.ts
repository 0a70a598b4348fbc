import {
  type ApiLayer,
  ConcurrencyCalls,
  HealthService,
  type Readiness,
  registerAuth,
  registerCluster,
  registerElection,
  registerKv,
  registerLease,
  registerLock,
  registerMaintenance,
  registerRpcs,
  registerUnimplemented,
  registerWatch,
  rejectableRoutes,
} from "@quorate/api/grpc";
import type { Clock, Logger } from "@quorate/common";
import { featureRpcs } from "@quorate/features";
import type { GrpcServices } from "@quorate/transport";

/** Registers all gRPC services for clients on one API layer. */
export class ApiServices {
  readonly #api: ApiLayer;
  readonly #ports: { clock: Clock; logger: Logger };
  readonly #health = new HealthService();
  #readiness: Readiness = "ready";

  constructor(api: ApiLayer, ports: { clock: Clock; logger: Logger }) {
    this.#api = api;
    this.#ports = ports;
    api.onStateChanged = () => this.reportReadiness(this.#readiness);
    api.onStateChanged();
  }

  register(services: GrpcServices): void {
    const api = this.#api;
    // While this member cannot serve, calls to these services are rejected in a way that sends clients to another
    // member.
    const rejectableServices = rejectableRoutes(services, api.failover, api.limits.txnOperationsMax);
    registerKv(rejectableServices, api);
    registerWatch(rejectableServices, api);
    registerLease(rejectableServices, api);
    registerMaintenance(services, api);
    registerCluster(rejectableServices, api);
    registerAuth(rejectableServices, api);
    const concurrencyCalls = new ConcurrencyCalls(api, this.#ports);
    registerLock(rejectableServices, concurrencyCalls);
    registerElection(rejectableServices, concurrencyCalls);
    this.#health.register(services);
    registerRpcs(services, api, featureRpcs);
    registerUnimplemented(services);
  }

  reportReadiness(readiness: Readiness): void {
    this.#readiness = readiness;
    // These are the checks of /readyz. An ordinary election does not fail them, because a read waits for its end.
    const { failover, state } = this.#api;
    const canRead = failover.canServe && !state.service.endsLeaderStreams && !state.isImpaired;
    this.#health.report(readiness === "ready" && canRead && !state.isLearner && state.hasFreeSpace);
  }

  /** Ends all streams, and makes the health service report NOT_SERVING. Unary calls continue. */
  endStreams(): void {
    this.#health.stop();
    this.#api.endStreams();
  }
}
