import type { Clock, Timer } from "@quorate/common";

/** Calls that arrive within this time share a deadline, which counts from the first of them. */
const groupMs = 100;

/** The request IDs of the calls that share a deadline, and the arrival time of the first. */
type Group = { readonly sinceMs: number; serials: number[] };

type Calls = Readonly<{
  isOpen(serial: number): boolean;
  /** @param waitedMs a lower bound of the time that the call has waited. */
  expire(serial: number, waitedMs: number): void;
}>;

/** Enforces the request timeout of all calls with one timer. Calls are identified by their request ID, `serial`. */
export class CallDeadlines {
  readonly #calls: Calls;
  readonly #timeoutMs: number;
  readonly #clock: Clock;
  /** Oldest first. */
  #groups: Group[] = [];
  #timer: Timer | undefined;

  constructor(calls: Calls, timeoutMs: number, clock: Clock) {
    this.#calls = calls;
    this.#timeoutMs = timeoutMs;
    this.#clock = clock;
  }

  add(serial: number): void {
    const nowMs = this.#clock.monotonicMs();
    const newest = this.#groups.at(-1);
    if (newest !== undefined) {
      if (nowMs < newest.sinceMs + groupMs) return void newest.serials.push(serial);
      newest.serials = newest.serials.filter(this.#calls.isOpen);
    }
    this.#groups.push({ sinceMs: nowMs, serials: [serial] });
    this.#armTimer(nowMs);
  }

  clear(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#groups = [];
  }

  #armTimer(nowMs: number): void {
    const oldest = this.#groups[0];
    if (oldest === undefined) return;
    this.#timer ??= this.#clock.after(Math.ceil(oldest.sinceMs + this.#timeoutMs - nowMs), () => this.#expire());
  }

  #expire(): void {
    const nowMs = this.#clock.monotonicMs();
    const open = this.#groups.filter(({ serials }) => serials.some(this.#calls.isOpen));
    const due = open.filter(({ sinceMs }) => sinceMs + this.#timeoutMs <= nowMs);
    this.#groups = open.slice(due.length);
    this.#timer = undefined;
    this.#armTimer(nowMs);
    for (const { sinceMs, serials } of due)
      for (const serial of serials) this.#calls.expire(serial, Math.max(0, nowMs - sinceMs - groupMs));
  }
}
