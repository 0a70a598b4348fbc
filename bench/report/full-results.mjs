// bench/RESULTS.md, as text.
import { cellsOf, figure, headings, markdownTable, median, shown } from "../table.mjs";
import { besideEtcdText } from "./beside-etcd.ts";
import { libraryText } from "./client-library.ts";
import { diagnosisText } from "./diagnosis.ts";
import { explanations } from "./explanations.mjs";
import { kubernetesText } from "./kubernetes.mjs";
import { earlierPlanesText } from "./earlier-planes.ts";
import { largeStoresText, largestStoreText } from "./large-stores.ts";
import { leaksText } from "./leaks.ts";
import { podsEarlierText, podsReadsText, podsVariantsText } from "./pods.ts";
import { releaseText } from "./release.ts";
import { rulesText } from "./rules.ts";
import { mark, provenance, titleOf } from "./runs.ts";
import { scaleText } from "./scale.mjs";
import { schedulingText } from "./scheduling.ts";
import { witnessText } from "./witness.ts";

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
    "## Method",
    "",
    "Quorate and etcd (the peer) share one machine with this project's own load generator",
    "([method](README.md#how-the-two-sides-are-compared), [workloads](README.md#workloads)). Other load generators give different ratios.",
    "",
    markdownTable(
      ["", ...runs.map(([name]) => name)],
      Object.keys(runs[0][1]).map((label) => [label, ...runs.map(([, facts]) => facts[label])]),
    ),
  ].join("\n");
}

/** The CPU time of a request on each side, where it was measured. */
function cpuCell({ quorate, peer }) {
  const sides = [quorate, peer].filter((samples) => samples[0]?.cpuUs !== undefined);
  return sides.map((samples) => shown(median(samples.map(({ cpuUs }) => cpuUs.total)))).join(" / ");
}

function resultsText(bench) {
  const cells = (row) => [...cellsOf({ ...row, name: titleOf(row) }, bench.machine.processors), cpuCell(row)];
  const rates = bench.rows.filter(({ better }) => better === "more").map(cells);
  const costs = bench.rows.filter(({ better }) => better === "less").map(cells);
  const withoutLatency = (line) => line.slice(0, 5);
  const head = [...headings, "CPU µs per request, Quorate / peer"];
  const skipped = Object.entries({ ...bench.skipped, ...bench.headline?.skipped }).map(
    ([what, reason]) => `- ${what}: ${reason}`,
  );
  return [
    "## Throughput and latency",
    "",
    "Figures are medians. The ratio is Quorate over the peer: the median over adjacent pairs of bursts, with the interquartile range in brackets (the full range",
    "for up to four pairs). A client waits for each response before its next request; 400 in flight use 4 connections (6 for three members).",
    '"All keys" is the data set of the full run. Generator CPU is the share of the machine that the load generator used. CPU time is summed over threads and members.',
    "",
    markdownTable(head, rates),
    "",
    "## Memory, start time and other costs",
    "",
    "Lower is better.",
    "",
    markdownTable(withoutLatency(head), costs.map(withoutLatency)),
    ...(skipped.length === 0 ? [] : ["", "Not measured:", "", ...skipped]),
  ].join("\n");
}

/** The table of workloads in bench/README.md. */
export function workloadsTable(bench) {
  const lines = bench.rows.map(({ id, name }) => [name, explanations[id]]).filter(([, text]) => text !== "");
  return markdownTable(["benchmark", "details"], lines);
}

function microText(micro) {
  const lines = micro.rows.map(({ name, value }) => [name, shown(value)]);
  return `## Microbenchmarks

\`pnpm bench:micro\`, ${provenance(micro)}.

${markdownTable(["component", "µs"], lines)}`;
}

/** bench/RESULTS.md. */
export function makeFullResults(data) {
  const { bench, release, pods, podsVariants, micro, scale, kubernetes } = data;
  return `${[
    "# Further benchmark results",
    "Generated by `pnpm bench:report`; do not edit. [Performance](../docs/performance.md) has the main results.\nThe [raw results](results) add further percentiles, the CPU time of each thread, and [profiles](results/profile.json).",
    methodText(bench),
    resultsText(bench),
    largeStoresText(data.podsGoals),
    largestStoreText(...data.podsLargest),
    podsVariantsText(podsVariants),
    podsReadsText(pods),
    ...(data.podsEarlier.every(Boolean) ? [podsEarlierText(data.podsEarlier, data.podsEarlierDefrag)] : []),
    earlierPlanesText(data.planesEarlier),
    releaseText(release),
    kubernetesText(kubernetes),
    scaleText(scale),
    ...(data.clientLibrary === undefined ? [] : [libraryText(data.clientLibrary)]),
    schedulingText(data.scheduling),
    witnessText(...data.witness),
    ...(data.leaks === undefined ? [] : [leaksText(data.leaks)]),
    besideEtcdText(data.besideEtcd),
    diagnosisText(data.diagnosis),
    rulesText,
    microText(micro),
  ].join("\n\n")}\n`;
}
