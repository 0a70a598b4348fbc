import { type AnyFamily, escapeLabel, samplesText } from "./exposition.js";

/** A sample request for a histogram bucket, which lets a dashboard link from the bucket to a trace. */
export type Exemplar = Readonly<{
  /** The name of the histogram. */
  family: string;
  labels: Readonly<Record<string, string>>;
  value: number;
  traceId: string;
  /**
   * True if `traceId` is a request ID that no collector knows. It is labelled `request_id`, and is used only for a
   * bucket without a trace.
   */
  isRequestId?: boolean;
  /** Milliseconds since the Unix epoch. */
  atMs: number;
}>;

/** The `Content-Type` of the OpenMetrics text format. */
export const openMetricsContentType = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/**
 * One family in OpenMetrics, or "" while it has no series. Each bucket gets the newest exemplar that lies in it. Names of samples are as in the
 * text format of Prometheus, so that the same rules work for both.
 * @param names the names of all exposed families, for `openMetricsHeader`.
 * @see OpenMetrics 1.0.0
 */
export function openMetricsText(family: AnyFamily, exemplars: readonly Exemplar[], names: ReadonlySet<string>): string {
  const own = exemplars
    .filter((one) => one.family === family.name)
    .sort((a, b) => Number(a.isRequestId === true) - Number(b.isRequestId === true) || b.atMs - a.atMs);
  const samples = samplesText(family, (labelValues, above, upTo) => {
    const found = own.find(
      ({ value, labels }) =>
        value > above && value <= upTo && family.spec.labels.every((label, i) => labels[label] === labelValues[i]),
    );
    return found === undefined
      ? ""
      : ` # {${found.isRequestId === true ? "request_id" : "trace_id"}="${found.traceId}"} ${found.value} ${(found.atMs / 1000).toFixed(3)}`;
  });
  return samples && openMetricsHeader(family, names) + samples;
}

/**
 * OpenMetrics names a counter without the `_total` of its samples. A counter gets the type `unknown` if it lacks that ending,
 * or if the shorter name is among the `names` of all families.
 */
export function openMetricsHeader(
  { name, type, help }: Readonly<{ name: string; type: unknown; help: string }>,
  names: ReadonlySet<string>,
): string {
  const isCounter = type === "counter" && name.endsWith("_total") && !names.has(name.slice(0, -"_total".length));
  const family = isCounter ? name.slice(0, -"_total".length) : name;
  const shownType = type === "counter" && !isCounter ? "unknown" : type;
  return `# TYPE ${family} ${shownType}\n# HELP ${family} ${escapeLabel(help)}\n`;
}
