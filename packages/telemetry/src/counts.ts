import { CounterCell, type GaugeCell, HistogramCell, type HistogramData } from "./cells.js";
import type { Family } from "./family.js";

type AnyFamily = Family<CounterCell | GaugeCell | HistogramCell>;

/** The increments of counters and histograms, as plain data that can be posted to another thread. */
export type MetricIncrements = readonly Readonly<{
  family: string;
  labelValues: readonly string[];
  /** A counter's increment, or a histogram's new observations. */
  counted: number | HistogramData;
}>[];

/**
 * Returns and resets all counters and histograms. Gauges are left out, because their sum across threads is meaningless.
 */
export function takeIncrements(families: Iterable<AnyFamily>): MetricIncrements {
  return [...families].flatMap((family) =>
    family.series().flatMap(({ labelValues, cell }) => {
      const counted = cell instanceof CounterCell || cell instanceof HistogramCell ? cell.take() : 0;
      const isZero = (typeof counted === "number" ? counted : counted.count) === 0;
      return isZero ? [] : [{ family: family.name, labelValues, counted }];
    }),
  );
}

export function addCounts(familyOf: (name: string) => AnyFamily | undefined, counts: MetricIncrements): void {
  for (const { family, labelValues, counted } of counts) {
    const cell = familyOf(family)?.with(...labelValues);
    if (cell instanceof CounterCell && typeof counted === "number") cell.add(counted);
    if (cell instanceof HistogramCell && typeof counted !== "number") cell.addAll(counted);
  }
}
