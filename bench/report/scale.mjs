// What bench/scale.mjs has measured, as text.
import { markdownTable, median, shown } from "../table.mjs";
import { provenance } from "./runs.ts";

const whole = (number) => number.toLocaleString("en");
const times = ({ p50us, p99us }) => `${(p50us / 1000).toFixed(2)} / ${(p99us / 1000).toFixed(2)}`;

/** All steps of all kinds. */
export function stepsTable(kinds) {
  const alone = (pick) => median(kinds.map((kind) => pick(kind.alone)));
  const timesAlone = (op) => times({ p50us: alone((all) => all[op].p50us), p99us: alone((all) => all[op].p99us) });
  const empty = ["none", shown(alone(({ memoryMb }) => memoryMb)), "", timesAlone("put"), timesAlone("get"), ""];
  const lines = kinds.flatMap(({ name, unit, steps }) =>
    steps.map(({ size, memoryMb, bytesEach, put, get, perSecond }) => [
      `${whole(size)} ${name}`,
      shown(memoryMb),
      shown(bytesEach),
      times(put),
      times(get),
      `${shown(perSecond)} ${unit}`,
    ]),
  );
  const head = ["load", "memory MB", "bytes each", "put p50 / p99 ms", "get p50 / p99 ms", "throughput"];
  return markdownTable(head, [empty, ...lines]);
}

/**
 * Where it bends: the first step at which the median put takes twice as long as on an empty member, or at which the crowd gets less
 * than half done of what a smaller one did.
 */
export function kneeOf({ alone, steps }) {
  let best = 0;
  for (const { size, put, perSecond } of steps) {
    if (put.p50us > 2 * alone.put.p50us) return { size, why: "put latency doubles" };
    if (perSecond < best / 2) return { size, why: "throughput halves" };
    best = Math.max(best, perSecond);
  }
  return undefined;
}

function kneeText(kind) {
  const knee = kneeOf(kind);
  return knee === undefined ? `none up to ${whole(kind.steps.at(-1).size)}` : `by ${whole(knee.size)}: ${knee.why}`;
}

/** The section of bench/RESULTS.md. */
export function scaleText({ kinds }) {
  const runs = new Set(kinds.map(provenance));
  const { machine } = kinds[0];
  return [
    "## Scale",
    "",
    "One member per kind of load. Latency is that of one additional single client. Memory is resident memory; bytes each is what the main thread retains after a full",
    "garbage collection, above an empty member. Measured with `node bench/scale.mjs`",
    `on ${[...runs].join(" and ")}, ${machine.processors} × ${machine.processor} shared with the load generator.`,
    "",
    // The raw results have the steps in between.
    stepsTable(kinds.map((kind) => ({ ...kind, steps: kind.steps.toSpliced(1, kind.steps.length - 2) }))),
    "",
    "The knee is the first step at which median put latency is twice that of an empty member, or throughput is less than half that of a smaller step.",
    "",
    ...kinds.map((kind) => `- ${kind.name}: ${kneeText(kind)}`),
    "",
    "Each watcher has its own key. Leases have a 60 s TTL and are renewed every 20 s. Both use 10 streams. Each connection reads a key every 10 s. Keys have 64-byte",
    "values and are written in random order, so at ten million nearly every put changes a different database page.",
    "With short TTLs, renewal throughput limits the number of leases before [memory](../docs/sizing.md#what-clients-hold) does.",
  ].join("\n");
}
