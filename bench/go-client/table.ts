// The results of the Go client's rows as Markdown.
import { figure, markdownTable, ratiosOf, shown } from "../table.mjs";
import { type GoRow, goRows } from "./rows.ts";
import type { Sample } from "./stages.ts";

export interface Measured {
  id: string;
  quorate: Sample[];
  peer: Sample[];
}

/** How much more anonymous memory than the peer a member may use. */
const memoryAllowanceMb = 64;

const milliseconds = (us = Number.NaN): string => (us / 1000).toFixed(us < 10_000 ? 2 : 0);
const medianOf = (samples: Sample[]): string => (samples.length === 0 ? "" : shown(figure(samples)?.median));
const verdict = (target: string, isMet: boolean): string => ` (${target}${isMet ? "" : ", **missed**"})`;

export function latencyText([first]: Sample[]): string {
  return first === undefined ? "" : [first.p50us, first.p99us, first.p999us].map((us) => milliseconds(us)).join(" / ");
}

function loadLine({ name, load }: GoRow, measured: Measured): string[] {
  const { quorate, peer } = measured;
  const ratio = ratiosOf(measured)?.median;
  const p99 = (quorate[0]?.p99us ?? Number.NaN) / (peer[0]?.p99us ?? Number.NaN);
  const ratioText = ratio === undefined ? "" : ratio.toFixed(2);
  const p99Text = Number.isNaN(p99) ? "" : p99.toFixed(2);
  const throughput = load?.flags.rate === undefined ? [medianOf(quorate), medianOf(peer), ratioText] : ["", "", ""];
  return [name, ...throughput, latencyText(quorate), latencyText(peer), p99Text];
}

function memoryLine({ name }: GoRow, { quorate, peer }: Measured): string[] {
  const excess = (figure(quorate)?.median ?? Number.NaN) - (figure(peer)?.median ?? Number.NaN);
  const target = verdict(`≤ ${memoryAllowanceMb}`, excess <= memoryAllowanceMb);
  return [name, medianOf(quorate), medianOf(peer), Number.isNaN(excess) ? "" : Math.round(excess) + target];
}

/** A table of the loads and one of the peak memory. Rows that were not measured are left out. */
export function goTables(results: Measured[]): string {
  const table = (head: string[], rows: GoRow[], line: (row: GoRow, measured: Measured) => string[]) => {
    const lines = rows.flatMap((row) => results.filter(({ id }) => id === row.id).map((one) => line(row, one)));
    return lines.length === 0 ? [] : [markdownTable(head, lines)];
  };
  const latency = ["p50 / p99 / p99.9 ms", "peer p50 / p99 / p99.9 ms", "p99 ratio"];
  const loads = goRows.filter(({ load }) => load !== undefined);
  const memory = goRows.filter(({ load }) => load === undefined);
  return [
    ...table(["load", "requests/s", "peer requests/s", "ratio", ...latency], loads, loadLine),
    ...table(["largest member, over the fresh loads", "MB", "peer MB", "difference (target)"], memory, memoryLine),
  ].join("\n\n");
}
