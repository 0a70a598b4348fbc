import { formatGoBytes } from "@quorate/common/internal";
import { TopResponse } from "@quorate/proto";
import { type ClientLoad, Load, type MemberLoad } from "@quorate/proto/internal";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { printableText } from "../output/printable-text.js";

const metricColumns = ["time", "req/s", "in/s", "out/s", "watchers"];
const bars = "▁▂▃▄▅▆▇█";
/** The number of 10-second samples that one character of a sparkline covers. */
const stepsPerBar = 3;
const columnsDefault = 80;
const indent = "    ";

type Section = Readonly<{ kind: string; title: string; rows: readonly (readonly string[])[] }>;

/**
 * The output formats of `top`, which lists the heaviest clients and key prefixes. `columns` is the terminal's width.
 */
export function topForms(report: TopResponse, columns?: number): Forms {
  return {
    simple: (page) => void page.line(topLines(report, undefined, columns).join("\n")),
    json: () => messageJson(TopResponse.name, report),
    protobuf: () => TopResponse.encode(report),
    table: () => ({
      header: ["kind", ...metricColumns, "member", "what"],
      rows: sectionsOf(report).flatMap(({ kind, rows }) => rows.map((row) => [kind, ...row])),
    }),
  };
}

/** @param linesMax the clients and prefixes with the least load are omitted to stay within this many lines. */
export function topLines(report: TopResponse, linesMax = Number.POSITIVE_INFINITY, columns?: number): string[] {
  const width = Math.max(2 * indent.length, columns || columnsDefault);
  for (let rowBudget = Math.max(2, Math.min(linesMax, report.clients.length + report.prefixes.length)); ; rowBudget--) {
    const clients = report.clients.slice(0, Math.max(Math.ceil(rowBudget / 2), rowBudget - report.prefixes.length));
    const lines = layOut({ ...report, clients, prefixes: report.prefixes.slice(0, rowBudget - clients.length) }, width);
    if (lines.length <= linesMax || rowBudget === 2) return lines;
  }
}

function layOut(report: TopResponse, columns: number): string[] {
  const sections = sectionsOf(report);
  const names = [...metricColumns, "member"];
  const lines = sections.flatMap(({ title, rows }) => [
    [],
    [...names, title].map((name) => name.toUpperCase()),
    ...rows,
  ]);
  const widths = names.map((_, at) => Math.max(...lines.map((line) => line[at]?.length ?? 0)));
  const padded = (cell: string, at: number): string =>
    at < metricColumns.length ? cell.padStart(widths[at] ?? 0) : cell.padEnd(widths[at] ?? 0);
  const end = new Date(Number(report.endUs / 1000n)).toISOString().replace(/\.\d+/, "");
  return [
    `The ${report.windowUs / 1_000_000n} s until ${end}`,
    ...lines.flatMap((line) => wrap(line.map(padded), columns)),
  ];
}

/** Cells that do not fit continue on indented lines, so nothing is cut off. */
function wrap(cells: readonly string[], columns: number): string[] {
  const joined = cells.join("  ");
  if (widthOf(joined) <= columns) return [joined];
  const chunks = [indent];
  for (const character of cells.at(-1) ?? "") {
    if (widthOf(chunks.at(-1) + character) > columns) chunks.push(indent);
    chunks.push(chunks.pop() + character);
  }
  const rest = chunks.map((chunk) => chunk.trimEnd()).filter((line) => line !== "");
  return [...wrap(cells.slice(0, -1), columns).map((line) => line.trimEnd()), ...rest];
}

/** East Asian characters take two columns. So do emoji, which have a length of two. */
const widthOf = (text: string): number => text.replaceAll(/[\u2e80-\ud7a3\uf900-\uff60]/gu, "  ").length;

function sectionsOf({ windowUs, members, clients, prefixes }: TopResponse): Section[] {
  const rate = (count: bigint): number => Number(count) / Math.max(1, Number(windowUs) / 1e6);
  const cellsOf = (load = Load.create({})): string[] => [
    // `sharePpm` is the share of a member's time that this load took, in parts per million.
    `${(load.sharePpm / 10_000).toFixed(1)}%`,
    rate(load.requests).toFixed(rate(load.requests) < 10 ? 2 : 0),
    ...[load.receivedBytes, load.sentBytes].map((bytes) => formatGoBytes(Math.round(rate(bytes)))),
    String(load.watchers),
    escaped(load.memberName),
  ];
  const memberRow = ({ memberName, notReporting, load, timelinePpm }: MemberLoad): string[] =>
    // `notReporting` is the reason why a member gave no report.
    notReporting === ""
      ? [...cellsOf(load), sparkline(timelinePpm)]
      : [...metricColumns.map(() => "-"), escaped(memberName), `not reporting: ${escaped(notReporting)}`];
  const prefixRows = prefixes.map(({ load, prefix }) => [
    ...cellsOf(load),
    printableText(prefix) || "(no common prefix)",
  ]);
  return [
    { kind: "member", title: "last 15 minutes", rows: members.map(memberRow) },
    { kind: "client", title: "client", rows: clients.map((one) => [...cellsOf(one.load), clientText(one)]) },
    { kind: "prefix", title: "prefix", rows: prefixRows },
  ];
}

function clientText({ name, address, userAgent, prefix }: ClientLoad): string {
  const identity = escaped(`${name && `${name}@`}${address || "unix"}${userAgent && ` (${userAgent})`}`);
  return prefix.length === 0 ? identity : `${identity} on ${printableText(prefix)}`;
}

/** @param timelinePpm the share of a member's time that clients took, in parts per million, oldest sample first. */
function sparkline(timelinePpm: readonly number[]): string {
  return Array.from({ length: Math.ceil(timelinePpm.length / stepsPerBar) }, (_, at) => {
    const peak = Math.max(...timelinePpm.slice(at * stepsPerBar, (at + 1) * stepsPerBar));
    return bars[Math.round((peak / 1e6) * (bars.length - 1))];
  }).join("");
}

function escaped(text: string): string {
  return printableText(Buffer.from(text));
}
