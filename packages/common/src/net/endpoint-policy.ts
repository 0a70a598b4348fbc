import type { Clock, Timer } from "../clock.js";

/** Why an endpoint cannot serve. `responds` is true if the endpoint itself reported it, and so is reachable. */
export type EndpointFailure = Readonly<{ reason: string; responds: boolean }>;

/** "leader" asks whether a member knows a leader, which is cheap. "quorum" is a linearizable read. */
export type ProbeKind = "leader" | "quorum";

export type EndpointPolicyPorts<Endpoint> = Readonly<{
  clock: Pick<Clock, "monotonicMs" | "after">;
  /** Connects if necessary. Resolves with undefined if the endpoint serves, and never rejects. */
  probe(endpoint: Endpoint, kind: ProbeKind, signal: AbortSignal): Promise<EndpointFailure | undefined>;
  /** Called when an endpoint begins to serve, or, with the failure, to be avoided. It must not call the policy. */
  onChange?(endpoint: Endpoint, failure: EndpointFailure | undefined): void;
}>;

/**
 * Called repeatedly while an endpoint is avoided and another one serves. `isDown` is true if a probe of the endpoint
 * has failed, and false if it may merely be slow.
 */
type Listener = (failure: EndpointFailure, isDown: boolean) => void;

type Probe = {
  kind: ProbeKind;
  startMs: number;
  abortController: AbortController;
  timers: Timer[];
  /** Another endpoint has responded meanwhile, and this probe has been given a deadline based on that one's time. */
  hasRelativeDeadline: boolean;
};

/** What is known about one endpoint. */
class EndpointHealth<Endpoint> {
  readonly endpoint: Endpoint;
  /** One listener for each monitored call or stream on this endpoint. */
  readonly listeners = new Set<Listener>();
  state: "unknown" | "serving" | "avoided" = "unknown";
  failure: EndpointFailure | undefined;
  failures = 0;
  /** How often the endpoint was recently marked as avoided again, and when that last happened. */
  recentAvoidances = 0;
  avoidedAtMs = Number.NEGATIVE_INFINITY;
  probe: Probe | undefined;
  probedAtMs = Number.NEGATIVE_INFINITY;
  failedProbes = 0;
  failedProbeStartMs = Number.NEGATIVE_INFINITY;
  /** The durations of the latest and of the fastest successful probe. */
  latestProbeMs = 0;
  fastestProbeMs: number | undefined;

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint;
  }
}

/** The head start of one connection attempt over the next. */
const staggerMs = 100;
/** A call or probe is overdue after this time plus two round trips. */
const overdueBaseMs = 150;
/** The minimum time between probes of an endpoint. While others serve, it doubles each time it is avoided again. */
const probeGapMs = 250;
const probeGapMaxMs = 8_000;
/** An endpoint that is avoided again within this time adds to its `recentAvoidances`. */
const avoidanceWindowMs = 30_000;
/** Doubles with each failure, so that a slow network cannot fail all probes. */
const probeTimeoutMs = 2_000;
const probeTimeoutMaxMs = 8_000;
/** How often the endpoint of a stream or a long call is probed. */
const monitorMs = 2_000;

/**
 * Chooses the endpoint of a cluster for each call, and avoids members that are down, cut off or slow.
 *
 * An endpoint counts as slow only in comparison with the others, so that an overload of the whole cluster moves no
 * work. An avoided endpoint is used again only after a successful probe. Probes are triggered by calls, so an idle
 * client has no timer, and a sole endpoint is never probed. See contributing/decisions/0068-endpoint-policy.md.
 */
export class EndpointPolicy<Endpoint> {
  readonly #ports: EndpointPolicyPorts<Endpoint>;
  readonly #readyCallbacks = new Set<() => void>();
  #endpoints: EndpointHealth<Endpoint>[] = [];
  #nextIndex = 0;
  #staggerTimer: Timer | undefined;
  #isClosed = false;

  constructor(ports: EndpointPolicyPorts<Endpoint>) {
    this.#ports = ports;
  }

  /** Keeps what is known about the endpoints that stay. */
  replace(endpoints: readonly Endpoint[]): void {
    for (const health of this.#endpoints) if (!endpoints.includes(health.endpoint)) this.#endProbe(health);
    this.#endpoints = endpoints.map((endpoint) => this.#healthOf(endpoint) ?? new EndpointHealth(endpoint));
    if (this.#readyCallbacks.size > 0) this.#connectNext();
  }

  /** False while no endpoint is connected and some have not failed yet. */
  get isReady(): boolean {
    if (!this.#hasMultipleEndpoints || this.#endpoints.some(isServing)) return true;
    const unknown = this.#endpoints.filter(({ state }) => state === "unknown");
    if (unknown.length === 0) return true;
    const areAllProbing = this.#staggerTimer === undefined && unknown.every(({ probe }) => probe !== undefined);
    return areAllProbing && this.#endpoints.some(({ failure }) => failure?.responds);
  }

  /** Connects in parallel, slightly staggered, and calls back once `isReady`. */
  whenReady(run: () => void): Timer {
    this.#readyCallbacks.add(run);
    if (this.#staggerTimer === undefined) this.#connectNext();
    return { cancel: () => void this.#readyCallbacks.delete(run) };
  }

  /** The best endpoints outside `excluded`. Starts the background probes that are due. */
  preferred(excluded: readonly Endpoint[] = []): Endpoint[] {
    const isAnyServing = this.#endpoints.some(isServing);
    for (const health of this.#endpoints) {
      if (health.state === "unknown") this.#probe(health, "leader");
      if (health.state !== "avoided") continue;
      const gapMs = isAnyServing ? Math.min(probeGapMaxMs, probeGapMs * 2 ** health.recentAvoidances) : 0;
      if (this.#elapsedMs(Math.max(health.avoidedAtMs, health.probedAtMs)) >= gapMs) this.#probe(health, "quorum");
    }
    const allowed = this.#endpoints.filter(({ endpoint }) => !excluded.includes(endpoint));
    const ranks = allowed.map((health) => this.#rank(health));
    const best = Math.min(...ranks);
    return allowed.filter((_, index) => ranks[index] === best).map(({ endpoint }) => endpoint);
  }

  /** Picks a preferred endpoint, round-robin. @param previous has just failed this call. The search starts after it. */
  pick(previous?: Endpoint, excluded?: readonly Endpoint[]): Endpoint {
    const areAllHealthy =
      !excluded?.length && this.#endpoints.every((health) => isServing(health) && health.probe === undefined);
    const preferred = this.#endpoints.length > 1 && !areAllHealthy ? this.preferred(excluded) : [];
    const first =
      previous === undefined
        ? this.#nextIndex
        : this.#endpoints.findIndex((health) => health.endpoint === previous) + 1;
    for (let index = first; ; index += 1) {
      const { endpoint } = this.#endpoints[index % this.#endpoints.length] as EndpointHealth<Endpoint>;
      if (preferred.length > 0 && !preferred.includes(endpoint)) continue;
      this.#nextIndex = (index + 1) % this.#endpoints.length;
      return endpoint;
    }
  }

  /** Whether a call that this endpoint refuses could go to another one that serves. */
  hasAlternativeTo(endpoint: Endpoint): boolean {
    return this.#endpoints.some((health) => health.endpoint !== endpoint && isServing(health));
  }

  /**
   * Records a response. Only a sole endpoint stops being avoided, as a member without a quorum also serves some calls.
   */
  succeeded(endpoint: Endpoint): void {
    const health = this.#healthOf(endpoint);
    if (health === undefined) return;
    if (this.#endpoints.length === 1) this.#markServing(health);
    else if (health.failure !== undefined) health.failure = { ...health.failure, responds: true };
  }

  failed(endpoint: Endpoint, failure: EndpointFailure): void {
    const health = this.#healthOf(endpoint);
    if (health !== undefined) this.#avoid(health, failure);
  }

  /** Probes an endpoint after a failure that may have another cause. */
  suspect(endpoint: Endpoint): void {
    const health = this.#healthOf(endpoint);
    if (health !== undefined) this.#check(health, "quorum");
  }

  /** Probes the endpoint of a call once it is overdue, or that of a stream periodically, until cancelled. */
  monitor(endpoint: Endpoint, use: "call" | "stream", listener: Listener = () => {}): Timer | undefined {
    const health = this.#healthOf(endpoint);
    // Streams are monitored even with one endpoint, because others may be added while they are open.
    if (health === undefined || (use === "call" && !this.#hasMultipleEndpoints)) return undefined;
    let timer: Timer;
    const wait = (delayMs: number): void => {
      timer = this.#ports.clock.after(delayMs, () => {
        wait(Math.min(monitorMs, 2 * delayMs));
        this.#check(health, use === "call" ? "quorum" : "leader");
      });
    };
    wait(use === "call" ? overdueMs(health) : monitorMs);
    health.listeners.add(listener);
    return {
      cancel() {
        timer.cancel();
        health.listeners.delete(listener);
      },
    };
  }

  /** The failures since the endpoint last served, and the last reason. */
  failuresOf(endpoint: Endpoint): Readonly<{ failures: number; lastError: string | undefined }> {
    const health = this.#healthOf(endpoint);
    return { failures: health?.failures ?? 0, lastError: health?.failure?.reason };
  }

  close(): void {
    this.#isClosed = true;
    for (const health of this.#endpoints) this.#endProbe(health);
    this.#connectNext();
  }

  get #hasMultipleEndpoints(): boolean {
    return this.#endpoints.length > 1 && !this.#isClosed;
  }

  /** Lower is better: serving, serving with an overdue probe, failing but reachable, and unreachable or unknown. */
  #rank(health: EndpointHealth<Endpoint>): number {
    if (isServing(health)) return this.#probeAgeMs(health) > overdueMs(health) ? 1 : 0;
    return health.failure?.responds ? 2 : 3;
  }

  #connectNext(): void {
    this.#staggerTimer?.cancel();
    this.#staggerTimer = undefined;
    if (this.isReady) {
      for (const run of [...this.#readyCallbacks]) if (this.#readyCallbacks.delete(run)) run();
      return;
    }
    const next = this.#endpoints.find(({ state, probe }) => state === "unknown" && probe === undefined);
    if (next === undefined) return;
    this.#probe(next, "leader");
    this.#staggerTimer = this.#ports.clock.after(staggerMs, () => this.#connectNext());
  }

  /** Probes this endpoint, or all of them if this one is not serving or its probe is overdue. */
  #check(health: EndpointHealth<Endpoint>, kind: ProbeKind): void {
    if (this.#rank(health) === 0) this.#probe(health, kind);
    else this.#probeAll();
  }

  #probeAll(): void {
    for (const health of this.#endpoints) this.#probe(health, "quorum");
  }

  #probe(health: EndpointHealth<Endpoint>, kind: ProbeKind, gapMs = probeGapMs): void {
    if (!this.#hasMultipleEndpoints || health.probe !== undefined || this.#elapsedMs(health.probedAtMs) < gapMs) return;
    const { clock } = this.#ports;
    const probe: Probe = {
      kind,
      startMs: clock.monotonicMs(),
      abortController: new AbortController(),
      timers: [],
      hasRelativeDeadline: false,
    };
    health.probe = probe;
    const end = (failure: EndpointFailure | undefined): void => {
      if (health.probe === probe) this.#onProbeFinished(health, probe, failure);
    };
    const timeoutMs = Math.min(probeTimeoutMaxMs, probeTimeoutMs * 2 ** health.failedProbes);
    probe.timers.push(
      clock.after(timeoutMs, () => end({ reason: `no response within ${timeoutMs} ms`, responds: false })),
    );
    if (isServing(health)) probe.timers.push(clock.after(overdueMs(health), () => this.#probeAll()));
    void this.#ports.probe(health.endpoint, kind, probe.abortController.signal).then(end);
  }

  #onProbeFinished(health: EndpointHealth<Endpoint>, probe: Probe, failure: EndpointFailure | undefined): void {
    this.#endProbe(health);
    health.probedAtMs = this.#ports.clock.monotonicMs();
    if (failure === undefined) this.#onProbeSucceeded(health, probe);
    else {
      const wasServing = isServing(health);
      health.failedProbes += 1;
      health.failedProbeStartMs = probe.startMs;
      this.#avoid(health, failure);
      if (wasServing) this.#probeAll();
    }
    if (this.#readyCallbacks.size > 0) this.#connectNext();
    this.#notify();
  }

  #onProbeSucceeded(health: EndpointHealth<Endpoint>, { kind, startMs }: Probe): void {
    health.failedProbes = 0;
    health.latestProbeMs = this.#elapsedMs(startMs);
    // A first probe includes the handshake and the name lookup.
    if (health.state !== "unknown")
      health.fastestProbeMs = Math.min(health.fastestProbeMs ?? health.latestProbeMs, health.latestProbeMs);
    const otherServing = this.#endpoints.filter((other) => other !== health && isServing(other));
    if (health.state === "avoided") {
      const bestMs = Math.min(...otherServing.map((other) => Math.max(other.latestProbeMs, this.#probeAgeMs(other))));
      const isOutdated = startMs < health.avoidedAtMs && otherServing.length > 0;
      if (kind === "leader" || isOutdated || health.latestProbeMs > overdueBaseMs + 2 * bestMs)
        return this.succeeded(health.endpoint);
    }
    this.#markServing(health);
    if (kind === "leader") return;
    for (const other of otherServing)
      if (other.probe !== undefined) this.#setRelativeDeadline(other, other.probe, health.latestProbeMs);
  }

  /**
   * Gives a running probe a deadline, after another endpoint has completed a quorum read in `otherProbeMs`. The probe gets
   * that much extra time, because latency varies widely under overload.
   */
  #setRelativeDeadline(health: EndpointHealth<Endpoint>, probe: Probe, otherProbeMs: number): void {
    if (probe.hasRelativeDeadline) return;
    probe.hasRelativeDeadline = true;
    const markSlow = (): void => {
      this.#avoid(health, { reason: "it is silent, or much slower than another endpoint", responds: false });
      this.#notify();
    };
    probe.timers.push(this.#ports.clock.after(overdueMs(health) + otherProbeMs, markSlow));
  }

  #avoid(health: EndpointHealth<Endpoint>, failure: EndpointFailure): void {
    health.failure = failure;
    health.failures += 1;
    if (health.state === "avoided") return;
    health.state = "avoided";
    health.recentAvoidances = this.#elapsedMs(health.avoidedAtMs) < avoidanceWindowMs ? health.recentAvoidances + 1 : 0;
    health.avoidedAtMs = this.#ports.clock.monotonicMs();
    this.#ports.onChange?.(health.endpoint, failure);
  }

  #markServing(health: EndpointHealth<Endpoint>): void {
    if (isServing(health)) return;
    health.state = "serving";
    health.failure = undefined;
    health.failures = 0;
    this.#ports.onChange?.(health.endpoint, undefined);
  }

  /** Tells the listeners of avoided endpoints, but only if a recent probe has confirmed that another one serves. */
  #notify(): void {
    const confirmed = this.#endpoints.filter(
      (health) => isServing(health) && health.probe === undefined && this.#elapsedMs(health.probedAtMs) <= monitorMs,
    );
    // Moving work to an endpoint that is slow itself would only add to an overload.
    if (!confirmed.some(({ latestProbeMs }) => latestProbeMs <= probeTimeoutMs)) return;
    for (const health of this.#endpoints) {
      const { failure, listeners } = health;
      if (failure === undefined || listeners.size === 0) continue;
      const hasFailed = health.failedProbes > 0;
      // A rejection that predates the other endpoints' successful probes may stem from an election that has ended.
      const isOutdated =
        failure.responds && confirmed.every(({ probedAtMs }) => probedAtMs > health.failedProbeStartMs);
      if (hasFailed && isOutdated) this.#probe(health, "quorum", 0);
      for (const listener of [...listeners]) listener(failure, hasFailed && !isOutdated);
    }
  }

  #endProbe(health: EndpointHealth<Endpoint>): void {
    const { probe } = health;
    health.probe = undefined;
    for (const timer of probe?.timers ?? []) timer.cancel();
    probe?.abortController.abort();
  }

  #probeAgeMs({ probe }: EndpointHealth<Endpoint>): number {
    return probe === undefined ? 0 : this.#elapsedMs(probe.startMs);
  }

  #elapsedMs(atMs: number): number {
    return this.#ports.clock.monotonicMs() - atMs;
  }

  #healthOf(endpoint: Endpoint): EndpointHealth<Endpoint> | undefined {
    return this.#endpoints.find((health) => health.endpoint === endpoint);
  }
}

function isServing({ state }: EndpointHealth<unknown>): boolean {
  return state === "serving";
}

/** The round trip counts up to a limit, because the only probe so far may have waited for an election. */
function overdueMs({ fastestProbeMs = 0 }: EndpointHealth<unknown>): number {
  return overdueBaseMs + 2 * Math.min(fastestProbeMs, overdueBaseMs);
}
