// The section of docs/performance.md for bench/results/archive.json.
import type { Figures } from "../archive/measure.ts";
import { markdownTable, shown } from "../table.mjs";
import { type Conditions, conditionsOf } from "./runs.ts";

type Step = "list" | "restore" | "verify" | "retention";
type Numbers<Name extends string> = Readonly<Record<Name, number>>;

/** What `pnpm bench archive --json` writes. */
export type ArchiveRun = Conditions &
  Readonly<{
    settings: Numbers<"hours" | "busyHours" | "spacingSeconds" | "delayMs" | "limitMiB" | "seconds">;
    archive: Numbers<"bases" | "segments" | "bytes">;
    rows: (Figures & Readonly<{ step: Step; extent: string; objects: number }>)[];
    month: readonly Readonly<{ kind: string; requests: number; dollars: number }>[];
  }>;

const rounded = (value: number): string => Number(value.toPrecision(3)).toLocaleString("en");

function costsText({ rows, settings }: ArchiveRun): string {
  const figuresOf = (step: Step, extent: string): Figures => {
    const row = rows.find((one) => one.step === step && one.extent === extent);
    if (row === undefined) throw new Error(`archive.json lacks the step "${step}" for the extent "${extent}"`);
    return row;
  };
  const titles: readonly (readonly [Step, string])[] = [
    ["list", "`backup list`"],
    ["restore", "`backup restore` of the worst point, six hours after a base"],
    ["verify", "`backup verify` of the whole archive"],
    ["retention", `a member with ${settings.limitMiB} MiB uploads a base and deletes the oldest six hours`],
  ];
  const lines = titles.map(([step, title]) => {
    const { seconds, cpuSeconds, peakMiB } = figuresOf(step, "whole");
    return [title, ...[seconds, cpuSeconds, peakMiB, figuresOf(step, "empty").peakMiB].map(shown)];
  });
  return `${markdownTable(["", "seconds", "CPU seconds", "peak anonymous MiB", "MiB with an empty archive"], lines)}

With an empty archive, the tools stop before they build a database, which takes much of their memory. A restore ends with a data directory, and a member's start on it is not included. A restore of one base alone takes ${shown(figuresOf("restore", "base").peakMiB)} MiB.`;
}

function priceText({ month, settings }: ArchiveRun): string {
  const lines = month.map(({ kind, requests, dollars }) => [`\`${kind}\``, rounded(requests), dollars.toFixed(2)]);
  const total = month.reduce((sum, { dollars }) => sum + dollars, 0);
  return `The benchmark counts the requests of one member with the default settings and the same rate of writes for ${settings.seconds} s. It extrapolates them to 30 days, and adds the hourly listing of retention and a daily verification.
The prices are those of S3 Standard in \`us-east-1\`. Storage, bases and the checks of the other members are not included, and a small archive is listed more often than this one.

${markdownTable(["request", "a month", "dollars"], [...lines, ["all", "", total.toFixed(2)]])}`;
}

export function archiveText(run: ArchiveRun): string {
  const { hours, busyHours, spacingSeconds, delayMs } = run.settings;
  const { bases, segments, bytes } = run.archive;
  const quiet =
    busyHours < hours
      ? ` Only its last ${busyHours} hours have that load, and each earlier segment has one write.`
      : "";
  return `## Three days of backups

\`pnpm bench archive\` (${conditionsOf(run)}) generates ${hours} hours of the encrypted archive of a Kubernetes cluster with 12,300 objects, 50 updates a second and a compaction every five minutes.${quiet}
With a segment every ${spacingSeconds} s, it has ${bases} bases and ${segments.toLocaleString("en")} segments of ${rounded(bytes / 1e9)} GB together. A mock of S3 serves it, and delays each request by ${delayMs} ms.

### Time and memory

${costsText(run)}

### Requests and their price

${priceText(run)}`;
}
