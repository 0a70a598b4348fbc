import type { Registry } from "prom-client";

/** prom-client's default interval for sampling the event loop. The interval is included in the lag that it reports. */
const defaultResolutionMs = 10;

/** The interval used here. Each sample wakes the process, and at 10 ms that was half of an idle member's work. */
export const eventLoopResolutionMs = 100;

/**
 * Subtracts the extra interval from the reported lag, so that dashboards and alerts made for the default still apply.
 */
export function normalizeEventLoopLag(registry: Registry): void {
  const surplusSeconds = (eventLoopResolutionMs - defaultResolutionMs) / 1000;
  for (const name of ["min", "max", "mean", "p50", "p90", "p99"]) {
    const gauge = registry.getSingleMetric(`nodejs_eventloop_lag_${name}_seconds`) as unknown as SettableGauge;
    const set = gauge.set.bind(gauge);
    gauge.set = (labels, seconds) => set(labels, Math.max(seconds - surplusSeconds, 0));
  }
}

type SettableGauge = { set(labels: object, seconds: number): void };
