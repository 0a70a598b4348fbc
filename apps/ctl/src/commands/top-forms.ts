import { formatGoBytes } from "@quorate/common";
import { type ClientLoad, Load, type MemberLoad, TopResponse } from "@quorate/proto";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { readable } from "../output/readable.js";

const figureNames = ["time", "req/s", "in/s", "out/s", "watchers"];
const bars = "▁▂▃▄▅▆▇█";
const stepsPerBar = 3;
/** The title, and an empty line and a header for each section. */
const frameLines = 7;

type Section = Readonly<{ kind: string; title: string; rows: readonly (readonly string[])[] }>;

export function topForms(report: TopResponse): Forms {
  return {
    simple: (page) => void page.line(topLines(report).join("\n")),
    json: () => messageJson(TopResponse.name, report),
    protobuf: () => TopResponse.encode(report),
    table: () => ({
      header: ["kind", ...figureNames, "member", "what"],
      rows: sectionsOf(report).flatMap(({ kind, rows }) => rows.map((row) => [kind, ...row])),
    }),
  };
}

/** @param linesMax the lightest clients and prefixes are left out to fit it. */
export function topLines(report: TopResponse, linesMax = Number.POSITIVE_INFINITY): string[] {
  const room = Math.max(2, linesMax - frameLines - report.members.length);
  const clients = report.clients.slice(0, Math.max(Math.ceil(room / 2), room - report.prefixes.length));
  const sections = sectionsOf({ ...report, clients, prefixes: report.prefixes.slice(0, room - clients.length) });
  const names = [...figureNames, "member"];
  const lines = sections.flatMap(({ title, rows }) => [
    [],
    [...names, title].map((name) => name.toUpperCase()),
    ...rows,
  ]);
  const widths = names.map((_, at) => Math.max(...lines.map((line) => line[at]?.length ?? 0)));
  const padded = (cell: string, at: number): string =>
    at < figureNames.length ? cell.padStart(widths[at] ?? 0) : cell.padEnd(widths[at] ?? 0);
  const end = new Date(Number(report.endUs / 1000n)).toISOString().replace(/\.\d+/, "");
  return [`The ${report.windowUs / 1_000_000n} s until ${end}`, ...lines.map((line) => line.map(padded).join("  "))];
}

function sectionsOf({ windowUs, members, clients, prefixes }: TopResponse): Section[] {
  const rate = (count: bigint): number => Number(count) / Math.max(1, Number(windowUs) / 1e6);
  const cellsOf = (load = Load.create({})): string[] => [
    `${(load.sharePpm / 10_000).toFixed(1)}%`,
    rate(load.requests).toFixed(rate(load.requests) < 10 ? 2 : 0),
    ...[load.receivedBytes, load.sentBytes].map((bytes) => formatGoBytes(Math.round(rate(bytes)))),
    String(load.watchers),
    escaped(load.memberName),
  ];
  const memberRow = ({ memberName, notReporting, load, timelinePpm }: MemberLoad): string[] =>
    notReporting === ""
      ? [...cellsOf(load), sparkline(timelinePpm)]
      : [...figureNames.map(() => "-"), escaped(memberName), `not reporting: ${escaped(notReporting)}`];
  const prefixRows = prefixes.map(({ load, prefix }) => [...cellsOf(load), readable(prefix) || "(no common prefix)"]);
  return [
    { kind: "member", title: "last 15 minutes", rows: members.map(memberRow) },
    { kind: "client", title: "client", rows: clients.map((one) => [...cellsOf(one.load), clientText(one)]) },
    { kind: "prefix", title: "prefix", rows: prefixRows },
  ];
}

function clientText({ name, address, userAgent, prefix }: ClientLoad): string {
  const who = escaped(`${name && `${name}@`}${address || "unix"}${userAgent && ` (${userAgent})`}`);
  return prefix.length === 0 ? who : `${who} on ${readable(prefix)}`;
}

function sparkline(timelinePpm: readonly number[]): string {
  return Array.from({ length: Math.ceil(timelinePpm.length / stepsPerBar) }, (_, at) => {
    const peak = Math.max(...timelinePpm.slice(at * stepsPerBar, (at + 1) * stepsPerBar));
    return bars[Math.round((peak / 1e6) * (bars.length - 1))];
  }).join("");
}

function escaped(text: string): string {
  return readable(Buffer.from(text));
}
