import type { CounterCell, GaugeCell } from "./cells.js";
import { HistogramCell } from "./cells.js";
import type { Family } from "./family.js";

export type AnyFamily = Family<CounterCell | GaugeCell | HistogramCell>;

/** The `Content-Type` of the Prometheus text format. */
export const expositionContentType = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

/** Formats a number as Go does, so that bucket bounds match the label values in existing rules and dashboards. */
export function goNumber(value: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
  if (value === 0) return "0";
  const [mantissa = "", exponentText = ""] = value.toExponential().split("e");
  const exponent = Number(exponentText);
  if (exponent >= -4 && exponent < 6) return String(value);
  const digits = String(Math.abs(exponent)).padStart(2, "0");
  return `${mantissa}e${exponent < 0 ? "-" : "+"}${digits}`;
}

/** One family in the Prometheus text format with a final newline, or "" while it has no series. */
export function familyText(family: AnyFamily): string {
  const samples = samplesText(family);
  return (
    samples && `# HELP ${family.name} ${escapeHelp(family.help)}\n# TYPE ${family.name} ${family.type}\n${samples}`
  );
}

/**
 * Formats a family's samples.
 * @param afterBucket returns a suffix, such as an exemplar, for the line of the bucket with the bounds (above, upTo].
 */
export function samplesText(
  family: AnyFamily,
  afterBucket?: (labelValues: readonly string[], above: number, upTo: number) => string,
): string {
  const { name } = family;
  const bounds = [...(family.spec.buckets ?? []), Number.POSITIVE_INFINITY];
  const boundLabels = bounds.map((bound) => `le="${goNumber(bound)}"`);
  let text = "";
  for (const { labelValues, cell } of family.series()) {
    const labels = family.spec.labels.map((label, i) => `${label}="${escapeLabel(labelValues[i] as string)}"`).sort();
    if (!(cell instanceof HistogramCell)) {
      text += `${name}${braced(labels)} ${goNumber(cell.value)}\n`;
      continue;
    }
    [...cell.cumulative(), cell.count].forEach((count, i) => {
      const after = afterBucket?.(labelValues, bounds[i - 1] ?? Number.NEGATIVE_INFINITY, bounds[i] as number) ?? "";
      text += `${name}_bucket${braced([...labels, boundLabels[i] as string])} ${goNumber(count)}${after}\n`;
    });
    text += `${name}_sum${braced(labels)} ${goNumber(cell.sum)}\n`;
    text += `${name}_count${braced(labels)} ${goNumber(cell.count)}\n`;
  }
  return text;
}

function braced(labels: readonly string[]): string {
  return labels.length === 0 ? "" : `{${labels.join(",")}}`;
}

function escapeHelp(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

export function escapeLabel(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"');
}
