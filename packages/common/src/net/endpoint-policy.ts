import type { Clock, Timer } from "../clock.js";

/** Why an endpoint cannot serve. `responds` is true if the endpoint itself reported it, and so is reachable. */
export type EndpointFault = Readonly<{ reason: string; responds: boolean }>;

/** "leader" asks whether a member knows a leader, which is cheap. "quorum" is a linearizable read. */
export type ProbeKind = "leader" | "quorum";

export type EndpointPolicyPorts<Endpoint> = Readonly<{
  clock: Pick<Clock, "monotonicMs" | "after">;
  /** Connects if necessary. Resolves with undefined if the endpoint serves, and never rejects. */
  probe(endpoint: Endpoint, kind: ProbeKind, signal: AbortSignal): Promise<EndpointFault | undefined>;
}>;

/** Called, repeatedly, while an endpoint is avoided and another one serves. `isDown`: it is not merely slow. */
type Listener = (fault: EndpointFault, isDown: boolean) => void;

type Probe = { kind: ProbeKind; startMs: number; over: AbortController; timers: Timer[]; isOutrun: boolean };

/** What is known about one endpoint. */
class Health<Endpoint> {
  readonly endpoint: Endpoint;
  readonly listeners = new Set<Listener>();
  state: "unknown" | "serving" | "avoided" = "unknown";
  fault: EndpointFault | undefined;
  failures = 0;
  /** How often the endpoint was recently marked as avoided again, and when that last happened. */
  relapses = 0;
  avoidedAtMs = Number.NEGATIVE_INFINITY;
  probe: Probe | undefined;
  probedAtMs = Number.NEGATIVE_INFINITY;
  failedProbes = 0;
  failedProbeStartMs = Number.NEGATIVE_INFINITY;
  /** The durations of successful probes. */
  latestMs = 0;
  fastestMs: number | undefined;

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint;
  }
}

/** The head start of one connection attempt over the next. */
const staggerMs = 100;
/** A call or probe is overdue after this time plus two round trips. */
const patienceMs = 150;
/** The minimum time between probes of an endpoint. While others serve, it doubles each time it is avoided again. */
const probeGapMs = 250;
const probeGapMaxMs = 8_000;
const relapseMemoryMs = 30_000;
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
 * client has no timer, and a sole endpoint is never probed. See docs/decisions/0068-endpoint-policy.md.
 */
export class EndpointPolicy<Endpoint> {
  readonly #ports: EndpointPolicyPorts<Endpoint>;
  readonly #waiting = new Set<() => void>();
  #all: Health<Endpoint>[] = [];
  #turn = 0;
  #stagger: Timer | undefined;
  #isClosed = false;

  constructor(ports: EndpointPolicyPorts<Endpoint>) {
    this.#ports = ports;
  }

  /** Keeps what is known about the endpoints that stay. */
  replace(endpoints: readonly Endpoint[]): void {
    for (const one of this.#all) if (!endpoints.includes(one.endpoint)) this.#endProbe(one);
    this.#all = endpoints.map((endpoint) => this.#of(endpoint) ?? new Health(endpoint));
    if (this.#waiting.size > 0) this.#connectNext();
  }

  /** False while no endpoint is connected and some have not failed yet. */
  get isReady(): boolean {
    if (!this.#hasChoice || this.#all.some(isServing)) return true;
    const unknown = this.#all.filter(({ state }) => state === "unknown");
    if (unknown.length === 0) return true;
    const hadTheirTurn = this.#stagger === undefined && unknown.every(({ probe }) => probe !== undefined);
    return hadTheirTurn && this.#all.some(({ fault }) => fault?.responds);
  }

  /** Connects in parallel, slightly staggered, and calls back once `isReady`. */
  whenReady(run: () => void): Timer {
    this.#waiting.add(run);
    if (this.#stagger === undefined) this.#connectNext();
    return { cancel: () => void this.#waiting.delete(run) };
  }

  /** The best endpoints outside `excluded`. Starts the background probes that are due. */
  preferred(excluded: readonly Endpoint[] = []): Endpoint[] {
    const isServed = this.#all.some(isServing);
    for (const one of this.#all) {
      if (one.state === "unknown") this.#probe(one, "leader");
      if (one.state !== "avoided") continue;
      const gapMs = isServed ? Math.min(probeGapMaxMs, probeGapMs * 2 ** one.relapses) : 0;
      if (this.#since(Math.max(one.avoidedAtMs, one.probedAtMs)) >= gapMs) this.#probe(one, "quorum");
    }
    const allowed = this.#all.filter(({ endpoint }) => !excluded.includes(endpoint));
    const ranks = allowed.map((one) => this.#rank(one));
    const best = Math.min(...ranks);
    return allowed.filter((_, index) => ranks[index] === best).map(({ endpoint }) => endpoint);
  }

  /** Picks a preferred endpoint, round-robin. @param previous has just failed this call. The search starts after it. */
  pick(previous?: Endpoint, excluded?: readonly Endpoint[]): Endpoint {
    const areAlike = !excluded?.length && this.#all.every((one) => isServing(one) && one.probe === undefined);
    const preferred = this.#all.length > 1 && !areAlike ? this.preferred(excluded) : [];
    const first = previous === undefined ? this.#turn : this.#all.findIndex((one) => one.endpoint === previous) + 1;
    for (let index = first; ; index += 1) {
      const { endpoint } = this.#all[index % this.#all.length] as Health<Endpoint>;
      if (preferred.length > 0 && !preferred.includes(endpoint)) continue;
      this.#turn = (index + 1) % this.#all.length;
      return endpoint;
    }
  }

  /** Whether a call that this endpoint refuses could go to another one that serves. */
  hasAlternativeTo(endpoint: Endpoint): boolean {
    return this.#all.some((one) => one.endpoint !== endpoint && isServing(one));
  }

  /**
   * Records a response. Only a sole endpoint stops being avoided, as a member without a quorum also serves some calls.
   */
  succeeded(endpoint: Endpoint): void {
    const one = this.#of(endpoint);
    if (one === undefined) return;
    if (this.#all.length === 1) admit(one);
    else if (one.fault !== undefined) one.fault = { ...one.fault, responds: true };
  }

  failed(endpoint: Endpoint, fault: EndpointFault): void {
    const one = this.#of(endpoint);
    if (one !== undefined) this.#avoid(one, fault);
  }

  /** Probes an endpoint after a failure that may have another cause. */
  suspect(endpoint: Endpoint): void {
    const one = this.#of(endpoint);
    if (one !== undefined) this.#check(one, "quorum");
  }

  /** Probes the endpoint of a call once it is overdue, or that of a stream periodically, until cancelled. */
  monitor(endpoint: Endpoint, use: "call" | "stream", listener: Listener = () => {}): Timer | undefined {
    const one = this.#of(endpoint);
    // Streams are monitored even with one endpoint, because others may be added while they are open.
    if (one === undefined || (use === "call" && !this.#hasChoice)) return undefined;
    let timer: Timer;
    const wait = (delayMs: number): void => {
      timer = this.#ports.clock.after(delayMs, () => {
        wait(Math.min(monitorMs, 2 * delayMs));
        this.#check(one, use === "call" ? "quorum" : "leader");
      });
    };
    wait(use === "call" ? overdueMs(one) : monitorMs);
    one.listeners.add(listener);
    return {
      cancel() {
        timer.cancel();
        one.listeners.delete(listener);
      },
    };
  }

  /** The failures since the endpoint last served, and the last reason. */
  failuresOf(endpoint: Endpoint): Readonly<{ failures: number; lastError: string | undefined }> {
    const one = this.#of(endpoint);
    return { failures: one?.failures ?? 0, lastError: one?.fault?.reason };
  }

  close(): void {
    this.#isClosed = true;
    for (const one of this.#all) this.#endProbe(one);
    this.#connectNext();
  }

  get #hasChoice(): boolean {
    return this.#all.length > 1 && !this.#isClosed;
  }

  #rank(one: Health<Endpoint>): number {
    if (isServing(one)) return this.#probeAgeMs(one) > overdueMs(one) ? 1 : 0;
    return one.fault?.responds ? 2 : 3;
  }

  #connectNext(): void {
    this.#stagger?.cancel();
    this.#stagger = undefined;
    if (this.isReady) {
      for (const run of [...this.#waiting]) if (this.#waiting.delete(run)) run();
      return;
    }
    const next = this.#all.find(({ state, probe }) => state === "unknown" && probe === undefined);
    if (next === undefined) return;
    this.#probe(next, "leader");
    this.#stagger = this.#ports.clock.after(staggerMs, () => this.#connectNext());
  }

  #check(one: Health<Endpoint>, kind: ProbeKind): void {
    if (this.#rank(one) === 0) this.#probe(one, kind);
    else this.#probeAll();
  }

  #probeAll(): void {
    for (const one of this.#all) this.#probe(one, "quorum");
  }

  #probe(one: Health<Endpoint>, kind: ProbeKind, gapMs = probeGapMs): void {
    if (!this.#hasChoice || one.probe !== undefined || this.#since(one.probedAtMs) < gapMs) return;
    const { clock } = this.#ports;
    const probe: Probe = {
      kind,
      startMs: clock.monotonicMs(),
      over: new AbortController(),
      timers: [],
      isOutrun: false,
    };
    one.probe = probe;
    const end = (fault: EndpointFault | undefined): void => {
      if (one.probe === probe) this.#probed(one, probe, fault);
    };
    const timeoutMs = Math.min(probeTimeoutMaxMs, probeTimeoutMs * 2 ** one.failedProbes);
    probe.timers.push(
      clock.after(timeoutMs, () => end({ reason: `no response within ${timeoutMs} ms`, responds: false })),
    );
    if (isServing(one)) probe.timers.push(clock.after(overdueMs(one), () => this.#probeAll()));
    void this.#ports.probe(one.endpoint, kind, probe.over.signal).then(end);
  }

  #probed(one: Health<Endpoint>, probe: Probe, fault: EndpointFault | undefined): void {
    this.#endProbe(one);
    one.probedAtMs = this.#ports.clock.monotonicMs();
    if (fault === undefined) this.#passed(one, probe);
    else {
      const wasServing = isServing(one);
      one.failedProbes += 1;
      one.failedProbeStartMs = probe.startMs;
      this.#avoid(one, fault);
      if (wasServing) this.#probeAll();
    }
    if (this.#waiting.size > 0) this.#connectNext();
    this.#notify();
  }

  #passed(one: Health<Endpoint>, { kind, startMs }: Probe): void {
    one.failedProbes = 0;
    one.latestMs = this.#since(startMs);
    // A first probe includes the handshake and the name lookup.
    if (one.state !== "unknown") one.fastestMs = Math.min(one.fastestMs ?? one.latestMs, one.latestMs);
    const rivals = this.#all.filter((other) => other !== one && isServing(other));
    if (one.state === "avoided") {
      const bestMs = Math.min(...rivals.map((other) => Math.max(other.latestMs, this.#probeAgeMs(other))));
      const isOutdated = startMs < one.avoidedAtMs && rivals.length > 0;
      if (kind === "leader" || isOutdated || one.latestMs > patienceMs + 2 * bestMs)
        return this.succeeded(one.endpoint);
    }
    admit(one);
    if (kind === "leader") return;
    for (const other of rivals) if (other.probe !== undefined) this.#outrun(other, other.probe, one.latestMs);
  }

  /**
   * Gives a running probe a deadline, after another endpoint has completed a quorum read in `rivalMs`. The probe gets
   * that much extra time, because latency varies widely under overload.
   */
  #outrun(one: Health<Endpoint>, probe: Probe, rivalMs: number): void {
    if (probe.isOutrun) return;
    probe.isOutrun = true;
    const giveUp = (): void => {
      this.#avoid(one, { reason: "it is silent, or much slower than another endpoint", responds: false });
      this.#notify();
    };
    probe.timers.push(this.#ports.clock.after(overdueMs(one) + rivalMs, giveUp));
  }

  #avoid(one: Health<Endpoint>, fault: EndpointFault): void {
    one.fault = fault;
    one.failures += 1;
    if (one.state === "avoided") return;
    one.state = "avoided";
    one.relapses = this.#since(one.avoidedAtMs) < relapseMemoryMs ? one.relapses + 1 : 0;
    one.avoidedAtMs = this.#ports.clock.monotonicMs();
  }

  #notify(): void {
    const confirmed = this.#all.filter(
      (one) => isServing(one) && one.probe === undefined && this.#since(one.probedAtMs) <= monitorMs,
    );
    // Moving work to an endpoint that is slow itself would only add to an overload.
    if (!confirmed.some(({ latestMs }) => latestMs <= probeTimeoutMs)) return;
    for (const one of this.#all) {
      const { fault, listeners } = one;
      if (fault === undefined || listeners.size === 0) continue;
      const hasFailed = one.failedProbes > 0;
      // A rejection that predates the other endpoints' successful probes may stem from an election that has ended.
      const isOutdated = fault.responds && confirmed.every(({ probedAtMs }) => probedAtMs > one.failedProbeStartMs);
      if (hasFailed && isOutdated) this.#probe(one, "quorum", 0);
      for (const listener of [...listeners]) listener(fault, hasFailed && !isOutdated);
    }
  }

  #endProbe(one: Health<Endpoint>): void {
    const { probe } = one;
    one.probe = undefined;
    for (const timer of probe?.timers ?? []) timer.cancel();
    probe?.over.abort();
  }

  #probeAgeMs({ probe }: Health<Endpoint>): number {
    return probe === undefined ? 0 : this.#since(probe.startMs);
  }

  #since(atMs: number): number {
    return this.#ports.clock.monotonicMs() - atMs;
  }

  #of(endpoint: Endpoint): Health<Endpoint> | undefined {
    return this.#all.find((one) => one.endpoint === endpoint);
  }
}

function isServing({ state }: Health<unknown>): boolean {
  return state === "serving";
}

/** The round trip counts up to a limit, because the only probe so far may have waited for an election. */
function overdueMs({ fastestMs = 0 }: Health<unknown>): number {
  return patienceMs + 2 * Math.min(fastestMs, patienceMs);
}

function admit(one: Health<unknown>): void {
  one.state = "serving";
  one.fault = undefined;
  one.failures = 0;
}
