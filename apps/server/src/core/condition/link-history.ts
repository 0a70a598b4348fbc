/** The names appear in metrics and diagnoses. Where the two ends of a link disagree, the earlier name holds. */
export const linkFaults = ["drops-large-packets", "lossy", "cut", "slow"] as const;
export type LinkFault = (typeof linkFaults)[number];
/** `down`: the peer refuses connections. `unknown`: it sends no reports, like etcd and releases up to 0.4. */
export type LinkState = LinkFault | "down" | "unsteady" | "good" | "unknown";

/** A link at one tick. */
export type LinkSample = Readonly<{
  grade: "good" | "unsteady" | "unknown" | "slow" | "cut";
  roundTripMs: number | undefined;
  baselineMs: number;
  isRefusing: boolean;
  /** The age of the peer's last report. */
  ageMs: number;
}>;

/** In periods. Retransmissions explain a shorter silence, and on a lossy link a longer one. */
const silence = { probed: 1, cut: 2, cutIfLossy: 6 };
/** In periods beyond the usual round trip. */
const lateAfter = 0.1;
/** A lossy link has stalled this often within `periods`, and has been graded slow within `slowPeriods`. */
const lossy = { stalls: 3, periods: 15, slowPeriods: 10 };
/** One probe can pass just as a cut ends. */
const probesMin = 2;
/** In periods. The probes have to pass before the transport gives up both connections. */
const probePause = 0.5;

/**
 * Names the fault of one link. Through TCP, loss appears as stalls between normal round trips, a delay makes every
 * round trip long, and a packet that is too large blocks its own connection but no other.
 */
export class LinkHistory {
  readonly #periodMs: number;
  readonly #probe: () => Promise<boolean>;
  #last: LinkSample | undefined;
  #nowMs = 0;
  #silentMs = 0;
  #isLate = false;
  /** When the last stalls began, newest first. */
  #stallsAtMs: number[] = [];
  #slowAtMs = Number.NEGATIVE_INFINITY;
  /** Of the present silence. */
  #probes: { atMs: number; passed: number; isPending: boolean } | undefined;

  /** @param probe exchanges a small message on another connection. It must not reject. */
  constructor(periodMs: number, probe: () => Promise<boolean>) {
    this.#periodMs = periodMs;
    this.#probe = probe;
  }

  get state(): LinkState {
    const last = this.#last;
    if (last === undefined || last.grade === "unknown") return "unknown";
    if (last.isRefusing && last.grade === "cut") return "down";
    const isLossy =
      this.#isRecent(this.#stallsAtMs[lossy.stalls - 1], lossy.periods) &&
      this.#isRecent(this.#slowAtMs, lossy.slowPeriods);
    if (this.#silentMs >= (isLossy ? silence.cutIfLossy : silence.cut) * this.#periodMs)
      return (this.#probes?.passed ?? 0) >= probesMin ? "drops-large-packets" : "cut";
    if (isLossy) return "lossy";
    if (this.#isLate && this.#isRecent(this.#slowAtMs, 1)) return "slow";
    return last.grade === "good" ? "good" : "unsteady";
  }

  get roundTripMs(): number | undefined {
    return this.#last?.roundTripMs;
  }

  /** The peer's reports arrive, whether or not it gets this member's. */
  get isReceiving(): boolean {
    return this.#last !== undefined && this.#last.ageMs < this.#periodMs;
  }

  get isRefusing(): boolean {
    return this.#last?.isRefusing === true;
  }

  ticked(sample: LinkSample, elapsedMs: number): void {
    const { grade, roundTripMs = 0, baselineMs } = sample;
    const isMeasured = sample.roundTripMs !== this.#last?.roundTripMs;
    const isDelayed = roundTripMs - baselineMs > lateAfter * this.#periodMs;
    const isLate = isDelayed || grade === "cut";
    this.#nowMs += elapsedMs;
    // A link that is too slow to use has the grade of a cut one, but its reports are still acknowledged.
    if (grade === "slow" || (grade === "cut" && isMeasured && isDelayed && this.#silentMs < this.#periodMs))
      this.#slowAtMs = this.#nowMs;
    this.#silentMs = grade === "cut" && !isMeasured && !sample.isRefusing ? this.#silentMs + elapsedMs : 0;
    if (isLate && !this.#isLate) this.#stallsAtMs = [this.#nowMs, ...this.#stallsAtMs.slice(0, lossy.stalls - 1)];
    this.#isLate = isLate;
    this.#last = sample;
    if (this.#silentMs < silence.probed * this.#periodMs) this.#probes = undefined;
    else this.#probeIfDue();
  }

  #probeIfDue(): void {
    this.#probes ??= { atMs: Number.NEGATIVE_INFINITY, passed: 0, isPending: false };
    const probes = this.#probes;
    if (probes.isPending || probes.passed >= probesMin || this.#isRecent(probes.atMs, probePause)) return;
    probes.isPending = true;
    void this.#probe().then((hasPassed) => {
      probes.isPending = false;
      probes.atMs = this.#nowMs;
      if (hasPassed) probes.passed++;
    });
  }

  #isRecent(atMs: number | undefined, periods: number): boolean {
    return atMs !== undefined && this.#nowMs - atMs < periods * this.#periodMs;
  }
}

export function isLinkFault(state: string | undefined): state is LinkFault {
  return linkFaults.includes(state as LinkFault);
}
