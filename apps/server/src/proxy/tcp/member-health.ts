import type { Clock, Logger, Timer } from "@quorate/common";
import { type EndpointFailure, EndpointPolicy, joinHostPort } from "@quorate/common/internal";
import { MemberProbe, type ProbeOptions, rejectsProbes } from "./member-probe.js";
import type { Route } from "./routes.js";

type Ports = Readonly<{ clock: Clock; logger: Logger }>;

/**
 * Tracks the members' health with the client library's `EndpointPolicy`. The TCP gateway sees no calls from which to
 * infer it, so it probes all members continuously.
 */
export class MemberHealth {
  readonly #ports: Ports;
  readonly #policy: EndpointPolicy<Route>;
  readonly #probes: ReadonlyMap<Route, MemberProbe>;
  readonly #failing = new Set<Route>();
  readonly #retryMs: number;
  #monitors: (Timer | undefined)[] = [];

  constructor(options: ProbeOptions & { readonly routes: readonly Route[] }, ports: Ports) {
    this.#ports = ports;
    this.#retryMs = options.retryMs;
    this.#probes = new Map(options.routes.map((route) => [route, new MemberProbe(route, options, ports)]));
    this.#policy = new EndpointPolicy({
      clock: ports.clock,
      probe: async (route, kind, signal) => {
        const fault = await this.#probes.get(route)?.run(kind, signal);
        if (this.#monitors.length > 0) this.#logHealthChange(route, fault === rejectsProbes ? undefined : fault);
        return fault;
      },
    });
    this.#policy.replace(options.routes);
  }

  start(): void {
    this.#monitors = [...this.#probes.keys()].map((route) => this.#policy.monitor(route, "stream"));
    // Marking each member as suspect makes the policy probe it at once.
    for (const route of this.#probes.keys()) this.#policy.suspect(route);
  }

  stop(): void {
    for (const monitor of this.#monitors.splice(0)) monitor?.cancel();
    this.#policy.close();
    for (const probe of this.#probes.values()) probe.close();
  }

  /** The healthiest members, apart from the `excluded` ones. */
  preferred(excluded: readonly Route[]): Route[] {
    return this.#policy.preferred(excluded);
  }

  connected(route: Route): void {
    // A sole member is not probed.
    if (this.#probes.size === 1) this.#logHealthChange(route, undefined);
  }

  connectionFailed(route: Route, reason: string): void {
    // `responds` distinguishes a member that answers with an error from one that cannot be reached.
    const fault = { reason, responds: false };
    this.#probes.get(route)?.connectionFailed(fault);
    this.#policy.failed(route, fault);
    this.#logHealthChange(route, fault);
  }

  #logHealthChange(route: Route, fault: EndpointFailure | undefined): void {
    const { logger } = this.#ports;
    const address = joinHostPort(route.host, route.port);
    if (fault === undefined) {
      if (this.#failing.delete(route)) logger.info("activated", { address });
    } else if (!this.#failing.has(route)) {
      this.#failing.add(route);
      logger.warn("deactivated endpoint", { address, interval: this.#retryMs / 1000, error: fault.reason });
    }
  }
}
