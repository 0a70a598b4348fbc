import type { Clock, Logger } from "@quorate/common";
import type { GrpcServices } from "@quorate/transport";
import { featureRpcs } from "../features/feature-rpcs.js";
import { registerAbsent } from "../front/absent-services.js";
import { registerAuth } from "../front/auth-service.js";
import { registerCluster } from "../front/cluster-service.js";
import { registerElection } from "../front/concurrency/election-service.js";
import { registerLock } from "../front/concurrency/lock-service.js";
import { WaitingCalls } from "../front/concurrency/waiting-calls.js";
import { refusableRoutes } from "../front/failover/refusable-routes.js";
import type { Front } from "../front/front.js";
import { HealthService, type Readiness } from "../front/health-service.js";
import { registerKv } from "../front/kv-service.js";
import { registerLease } from "../front/lease-service.js";
import { registerMaintenance } from "../front/maintenance-service.js";
import { registerRpcs } from "../front/register-rpcs.js";
import { registerWatch } from "../front/watch-service.js";

/** All services that clients call, answered by way of one front. */
export class FrontServices {
  readonly #front: Front;
  readonly #ports: { clock: Clock; logger: Logger };
  readonly #health = new HealthService();
  #readiness: Readiness = "ready";

  constructor(front: Front, ports: { clock: Clock; logger: Logger }) {
    this.#front = front;
    this.#ports = ports;
    front.onStateChanged = () => this.reportReadiness(this.#readiness);
    front.onStateChanged();
  }

  register(services: GrpcServices): void {
    const front = this.#front;
    const refusable = refusableRoutes(services, front.failover, front.limits.txnOperationsMax);
    registerKv(refusable, front);
    registerWatch(refusable, front);
    registerLease(refusable, front);
    registerMaintenance(services, front);
    registerCluster(refusable, front);
    registerAuth(refusable, front);
    const waiting = new WaitingCalls(front, this.#ports);
    registerLock(refusable, waiting);
    registerElection(refusable, waiting);
    this.#health.register(services);
    registerRpcs(services, front, featureRpcs);
    registerAbsent(services);
  }

  reportReadiness(readiness: Readiness): void {
    this.#readiness = readiness;
    // These are the checks of /readyz. An ordinary election does not fail them, because a read waits for its end.
    const { failover, state } = this.#front;
    const canRead = failover.canServe && !state.service.endsLeaderStreams && !state.isImpaired;
    this.#health.report(readiness === "ready" && canRead && !state.isLearner && state.hasRoom);
  }

  /** Ends all streams, and says on the health service that calls are not taken any more. Unary calls go on. */
  endStreams(): void {
    this.#health.stop();
    this.#front.endStreams();
  }
}
