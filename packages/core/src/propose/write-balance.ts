import type { Flow } from "../schedule/flows.js";

const periodMs = 250;
/** A writer with less than this part of the heaviest one's load is light. */
const lightShare = 1 / 16;
/** A light writer is expected to return within this time. Kubernetes renews its leader election every two seconds. */
const expectedMs = 3000;

/**
 * Detects whether all writers are about equally heavy, in which case `WriteQueue` allows more writes in flight. A small
 * window of writes in flight costs throughput, and helps only a writer that sends far less than another: equal writers
 * would wait just as long in the queue instead.
 */
export class WriteBalance {
  /** True while the member is busy, and has no light client or connection. */
  isEven = false;
  readonly #busyMs: number;
  /** The flows (the requests of one user on one connection) that have written in this period. */
  #flows: Flow[] = [];
  /** The estimated CPU time of the writes that other members have proposed in this period. */
  #remoteMs = 0;
  #endMs = Number.NEGATIVE_INFINITY;
  /** Until this time, a light writer that was seen is expected to write again. */
  #lightUntilMs = Number.NEGATIVE_INFINITY;

  /** @param busyMs the work in a period from which the member counts as busy. */
  constructor(busyMs: number) {
    this.#busyMs = busyMs;
  }

  /** Counts an applied write, and the other members' writes since the last one. */
  count(flow: Flow, costMs: number, remoteMs: number, nowMs: number): void {
    if (nowMs >= this.#endMs) this.#endPeriod(nowMs);
    if (flow.periodWriteMs === 0) this.#flows.push(flow);
    flow.periodWriteMs += costMs;
    this.#remoteMs += remoteMs;
  }

  #endPeriod(nowMs: number): void {
    const clients = new Map<string, number>();
    let totalMs = 0;
    for (const { client, periodWriteMs } of this.#flows) {
      clients.set(client, (clients.get(client) ?? 0) + periodWriteMs);
      totalMs += periodWriteMs;
    }
    const isBusy = totalMs >= this.#busyMs;
    const isRemoteLight = this.#remoteMs > 0 && this.#remoteMs < lightShare * totalMs;
    const isUneven =
      isRemoteLight || hasLightLoad(clients.values()) || hasLightLoad(this.#flows.map((f) => f.periodWriteMs));
    // Before a pause, the writers that have finished first would look light.
    const hasPaused = nowMs >= this.#endMs + periodMs;
    if (isBusy && isUneven && !hasPaused) this.#lightUntilMs = nowMs + expectedMs;
    this.isEven = isBusy && nowMs >= this.#lightUntilMs;
    for (const flow of this.#flows) flow.periodWriteMs = 0;
    this.#flows = [];
    this.#remoteMs = 0;
    this.#endMs = nowMs + periodMs;
  }
}

function hasLightLoad(loads: Iterable<number>): boolean {
  let [least, most] = [Number.POSITIVE_INFINITY, 0];
  for (const load of loads) {
    least = Math.min(least, load);
    most = Math.max(most, load);
  }
  return least < lightShare * most;
}
