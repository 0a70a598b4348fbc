import { formatGoBytes } from "@quorate/common/internal";
import type { DiskUsageRequest } from "@quorate/proto";
import { DiskUsageReport, PrefixUsage } from "@quorate/proto/internal";
import { argumentBytes } from "../cli/argument-bytes.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import type { OutputWriter } from "../output/output-writer.js";
import { printableText } from "../output/printable-text.js";
import type { Table } from "../output/table.js";
import { badArguments } from "./message-forms.js";

/** The flags of `du` in both `quoratectl` and `quorateutl`. */
export const duFlags = {
  depth: { kind: "int", default: 1n, help: "levels of prefixes to list, from 1 to 16" },
  limit: { kind: "int", default: 20n, help: "number of prefixes to list, from 1 to 1000" },
  "largest-keys": { kind: "int", default: 5n, help: "number of largest keys to list, from 0 to 1000" },
} as const satisfies FlagTable;

/** @throws CommandFailure for a flag that is out of range. */
export function duRequest(prefix: string, flags: FlagValues<typeof duFlags>): DiskUsageRequest {
  const within = (name: keyof typeof duFlags, min: number, max: number): number => {
    if (flags[name] < min || flags[name] > max) throw badArguments(`--${name} must be from ${min} to ${max}`);
    return Number(flags[name]);
  };
  return {
    prefix: argumentBytes(prefix),
    depth: within("depth", 1, 16),
    limit: within("limit", 1, 1000),
    largestKeys: within("largest-keys", 0, 1000),
  };
}

/** Returns a printer of the report for each --write-out format. */
export function duForms(report: DiskUsageReport): Forms {
  return {
    simple: (page) => printReport(page, report),
    json: () => messageJson(DiskUsageReport.name, report),
    protobuf: () => DiskUsageReport.encode(report),
    table: () => prefixTable(report),
  };
}

function printReport(page: OutputWriter, report: DiskUsageReport): void {
  const { revision, more, missedBytesMax, largestKeys, databaseBytes, quotaBytes } = report;
  printColumns(page, prefixTable(report));
  if (more) page.line("The total includes further prefixes: raise --limit, or give a longer prefix.");
  if (missedBytesMax > 0n) {
    page.line(
      `There are too many to rank exactly: one that stores up to ${formatGoBytes(missedBytesMax)} may be missing.`,
    );
  }
  const rows = largestKeys.map((one) => [
    formatGoBytes(one.liveBytes),
    printableText(one.key) + (one.truncated ? "…" : ""),
  ]);
  if (rows.length > 0) printColumns(page.line(), { header: ["live", "largest keys"], rows });
  const quota = quotaBytes > 0n ? `, ${shareOf(databaseBytes, report)} of the ${formatGoBytes(quotaBytes)} quota` : "";
  page
    .line()
    .line(
      `Revision ${revision}. The whole database, with its free space, takes ${formatGoBytes(databaseBytes)}${quota}.`,
    );
}

/** "live" and "history" are uncompressed sizes. "stored" estimates what both count against the quota. */
function prefixTable(report: DiskUsageReport): Table {
  const rowOf = ({ keys, liveBytes, historyBytes, storedBytes }: PrefixUsage, name: string): string[] => [
    String(keys),
    ...[liveBytes, historyBytes, storedBytes].map(formatGoBytes),
    shareOf(storedBytes, report),
    name,
  ];
  const { prefixes, total = PrefixUsage.create({}) } = report;
  return {
    header: ["keys", "live", "history", "stored", "quota", "prefix"],
    rows: [...prefixes.map((one) => rowOf(one, printableText(one.prefix))), rowOf(total, "(total)")],
  };
}

function shareOf(bytes: bigint, { quotaBytes }: DiskUsageReport): string {
  return quotaBytes > 0n ? `${((100 * Number(bytes)) / Number(quotaBytes)).toFixed(1)}%` : "-";
}

/** Aligns all columns to the right, except the last one. */
export function printColumns(page: OutputWriter, { header, rows }: Table): void {
  const lines = [header.map((name) => name.toUpperCase()), ...rows];
  const widths = header.slice(0, -1).map((_, at) => Math.max(...lines.map((line) => line[at]?.length ?? 0)));
  for (const line of lines) page.line(line.map((cell, at) => cell.padStart(widths[at] ?? 0)).join("  "));
}
