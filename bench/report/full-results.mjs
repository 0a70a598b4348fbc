// bench/RESULTS.md, as text.
import { cellsOf, figure, headings, markdownTable, median, ratiosOf, shown } from "../table.mjs";
import { budgetLines } from "./budgets.mjs";
import { explanations } from "./explanations.mjs";
import { goClientText } from "./go-client.ts";
import { kubernetesText } from "./kubernetes.mjs";
import { designNotes, podsProfiles } from "./notes.ts";
import { podsVariantsText } from "./pods.ts";
import { podsTargetsText } from "./pods-targets.ts";
import { releaseText } from "./release.ts";
import { rulesText } from "./rules.ts";
import { mark, provenance, titleOf } from "./runs.ts";
import { scaleText } from "./scale.mjs";
import { schedulingText } from "./scheduling.ts";

const whole = (number) => number.toLocaleString("en");

function spreadText(run) {
  const spreads = run.rows
    .filter(({ quorate }) => quorate.length > 1)
    .map(({ quorate }) => figure(quorate).spreadPercent);
  return spreads.length === 0 ? "" : `${Math.round(median(spreads))}% / ${Math.round(Math.max(...spreads))}%`;
}

/** The conditions of one run, by their labels. */
function factsOf(run) {
  const { machine, settings, syncs } = run;
  const sync = syncs.map(({ p50us }) => p50us);
  return {
    measured: `${provenance(run)}${settings.isQuick ? ", **a quick run, too short to rely on**" : ""}`,
    machine: `${machine.processors} × ${machine.processor}, ${machine.memoryGb} GB, ${machine.system}, Node ${machine.node}`,
    peer: run.peer ?? "none",
    data: `${whole(settings.keys)} keys, ${settings.valueBytes}-byte values`,
    "measured load per row and side": `${settings.rounds * settings.seconds} s`,
    "load average before the run": machine.loadBefore.toFixed(1),
    "4 KiB write with `fdatasync`, p50": `${Math.min(...sync)} to ${Math.max(...sync)} µs`,
    "interquartile range of Quorate's samples, median row / worst row": spreadText(run),
  };
}

function methodText(bench) {
  const runs = [["`pnpm bench`", factsOf({ ...bench, rows: bench.rows.filter((row) => !row.isRemeasured) })]];
  if (bench.headline !== undefined)
    runs.push([`rows marked ${mark}: \`pnpm bench --headline\``, factsOf(bench.headline)]);
  return [
    "## Method of the remaining benchmarks",
    "",
    "Quorate and etcd (the peer) run on one machine and get the same load from this project's own load generator, in interleaved bursts after a warm-up",
    "([details](README.md#how-the-two-sides-are-compared)). All members and the generator share the CPUs. Other load generators give different ratios.",
    "Each figure describes the commit at which it was measured.",
    "",
    markdownTable(
      ["", ...runs.map(([name]) => name)],
      Object.keys(runs[0][1]).map((label) => [label, ...runs.map(([, facts]) => facts[label])]),
    ),
  ].join("\n");
}

/** A row's target, and whether it is missed. */
function targetText(row) {
  const { target } = explanations[row.id];
  const ratio = ratiosOf(row)?.median;
  if (target === undefined || ratio === undefined) return "";
  const isLess = row.better === "less";
  const isMet = isLess ? ratio <= target : ratio >= target;
  return `${isLess ? "≤" : "≥"} ${target}${isMet ? "" : ", **missed**"}`;
}

function resultsText(bench) {
  const cells = (row) => [...cellsOf({ ...row, name: titleOf(row) }, bench.machine.processors), targetText(row)];
  const rates = bench.rows.filter(({ better }) => better === "more").map(cells);
  const costs = bench.rows.filter(({ better }) => better === "less").map(cells);
  const withoutLatency = (line) => [...line.slice(0, 5), line.at(-1)];
  const head = [...headings, "target ratio"];
  const workloads = bench.rows
    .map(({ id, name }) => [name, explanations[id].text])
    .filter(([, text]) => text !== undefined);
  const skipped = Object.entries({ ...bench.skipped, ...bench.headline?.skipped }).map(
    ([what, reason]) => `- ${what}: ${reason}`,
  );
  return [
    "## Throughput and latency",
    "",
    "Figures are medians. The ratio is Quorate over the peer: the median over adjacent pairs of bursts, with the interquartile range in brackets (the full range",
    "for up to four pairs). A client waits for each response before its next request; 400 in flight use 4 connections (6 for three members).",
    '"All keys" is the data set of the full run. Generator CPU is the share of the machine that the load generator used.',
    "",
    markdownTable(head, rates),
    "",
    "## Memory, start time and other costs",
    "",
    "Lower is better. Rows without a target are for information.",
    "",
    markdownTable(withoutLatency(head), costs.map(withoutLatency)),
    ...(skipped.length === 0 ? [] : ["", "Not measured:", "", ...skipped]),
    "",
    "## Workloads",
    "",
    markdownTable(["benchmark", "details"], workloads),
  ].join("\n");
}

function threadsText(bench) {
  const withCpu = bench.rows.filter(({ quorate }) => quorate[0]?.cpuUs !== undefined);
  const of = (samples, name) => (samples.length === 0 ? "" : shown(median(samples.map(({ cpuUs }) => cpuUs[name]))));
  // For a row whose own figure is the CPU time, the totals are in the table of costs.
  const totals = ({ better, quorate, peer }) =>
    better === "less" ? ["", ""] : [of(quorate, "total"), of(peer, "total")];
  const lines = withCpu.map((row) => [
    titleOf(row),
    ...["core", "log", "store"].map((thread) => of(row.quorate, thread)),
    ...totals(row),
  ]);
  return [
    "## CPU time per request",
    "",
    "Microseconds per request or watch event, from the kernel's per-thread accounting, summed over members. The total includes V8's own threads; where it is blank,",
    "it is in the table of costs above.",
    "",
    markdownTable(["benchmark", "main thread", "log thread", "store thread", "total", "peer total"], lines),
  ].join("\n");
}

function budgetsText(bench, micro) {
  const unbudgeted = micro.rows.filter(({ budget }) => budget === undefined);
  return [
    "## Budgets and microbenchmarks",
    "",
    `The design's budgets, checked against the rows above and \`pnpm bench:micro\` (${provenance(micro)}).`,
    "",
    markdownTable(["cost", "budget", "measured", ""], budgetLines(bench, micro)),
    "",
    markdownTable(
      ["microbenchmark", "µs"],
      unbudgeted.map(({ name, value }) => [name, shown(value)]),
    ),
  ].join("\n");
}

function profileText(profile) {
  const parts = profile.profiles.map(({ op, perSecond, idlePercent, groups, functions, allocatedEach, allocated }) => {
    const bytes = allocated.slice(0, 6).map(({ name, bytesEach }) => [name, shown(bytesEach)]);
    const line = ({ name, percent, usEach }) => [name, `${percent.toFixed(1)}%`, usEach.toFixed(2)];
    return [
      `### ${op}`,
      "",
      `${whole(perSecond)} requests/s with the profiler on; the main thread was ${Math.round(idlePercent)}% idle and allocated ${shown(allocatedEach)} heap bytes per request.`,
      "",
      markdownTable(["self time by package", "of busy time", "µs per request"], groups.slice(0, 10).map(line)),
      "",
      markdownTable(["self time by function", "of busy time", "µs per request"], functions.slice(0, 8).map(line)),
      "",
      markdownTable(["heap allocation by function", "bytes per request"], bytes),
    ].join("\n");
  });
  return [
    "## Profiles",
    "",
    `The main thread with 400 requests in flight, random over 100,000 keys (\`pnpm bench:profile\`, ${provenance(profile)}). Native functions`,
    "count towards the package that calls them.",
    "",
    parts.join("\n\n"),
  ].join("\n");
}

/** bench/RESULTS.md. */
export function makeFullResults(data) {
  const { bench, goClient, release, pods, podsOnVolume, podsVariants, micro, profile, scale, kubernetes } = data;
  return `${[
    "# All benchmark results",
    "Generated by `pnpm bench:report` from `results/*.json`; do not edit. [Performance](../docs/performance.md) has the summary, failover and the known weak points.\nTargets and budgets are this project's own design goals. A ratio is the median over pairs of bursts, so it can differ from the quotient of the two medians beside it.",
    goClientText(goClient),
    podsTargetsText(pods, podsOnVolume),
    podsProfiles,
    podsVariantsText(podsVariants),
    methodText(bench),
    resultsText(bench),
    releaseText(release),
    kubernetesText(kubernetes),
    scaleText(scale),
    threadsText(bench),
    schedulingText(data.scheduling),
    rulesText,
    budgetsText(bench, micro),
    profileText(profile),
    designNotes,
  ].join("\n\n")}\n`;
}
