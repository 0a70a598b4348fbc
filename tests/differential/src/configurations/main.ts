// Compares Quorate and a real etcd in a seeded sample of configurations. README.md describes the options.
import { dirname, join } from "node:path";
import { format, parseArgs } from "node:util";
import { report } from "@quorate/tests-harness";
import { findEtcd } from "../programs.js";
import { type Difference, ruleFor } from "./listed.js";
import { observe } from "./observe.js";
import { Pki } from "./pki.js";
import { callersMax, defaults, describe, type Sample, sample } from "./sample.js";

const { values: options } = parseArgs({
  options: {
    seed: { type: "string", default: process.env.SEED ?? "1" },
    first: { type: "string", default: "0" },
    setups: { type: "string", default: String(defaults.setups) },
    callers: { type: "string", default: String(defaults.callers) },
    jobs: { type: "string", default: "8" },
    "idle-seconds": { type: "string", default: "9" },
    verbose: { type: "boolean" },
  },
});

function numberOf(option: Exclude<keyof typeof options, "verbose">, min: number, max = 2 ** 32): number {
  const value = Number(options[option]);
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new Error(`--${option} needs a whole number from ${min} to ${max}, not "${options[option]}"`);
}

const [seed, first, jobs] = [numberOf("seed", 0), numberOf("first", 0), numberOf("jobs", 1)];
// The harness hands out each port only once, and has enough for this many setups.
const [setups, callers] = [numberOf("setups", 1, 250), numberOf("callers", 1, callersMax)];
const idleMs = 1000 * numberOf("idle-seconds", 9);
const etcd = await findEtcd();
using inCaFile = new Pki("ca-file");
using inCertFile = new Pki("cert-file");

async function compare(drawn: Sample): Promise<Difference[]> {
  const pki = drawn.setup.intermediateIn === "ca-file" ? inCaFile : inCertFile;
  const tools = { pki, etcdctl: join(dirname(etcd), "etcdctl"), idleMs };
  const programs = [{ binary: etcd, explained: [/^/] }, {}];
  const results = await Promise.allSettled(programs.map((program) => observe(program, drawn, tools)));
  const [theirs = new Map(), ours = new Map()] = results.map((result, side) => {
    if (result.status === "fulfilled") return result.value;
    throw new Error(`the probes of ${side === 0 ? "etcd" : "Quorate"} failed`, { cause: result.reason });
  });
  const names = new Set([...theirs.keys(), ...ours.keys()]);
  return [...names].map((name) => ({
    name,
    etcd: theirs.get(name) ?? "nothing",
    quorate: ours.get(name) ?? "nothing",
  }));
}

let observations = 0;
const listed = new Map<string, number>();

async function run(index: number): Promise<void> {
  const drawn = sample(seed, index, callers);
  const problems: unknown[] = [];
  for (const pair of (await compare(drawn).catch((error) => void problems.push(error))) ?? []) {
    const text = `  ${pair.name}\n    etcd:    ${pair.etcd}\n    Quorate: ${pair.quorate}`;
    observations++;
    if (options.verbose) console.log(text);
    if (pair.etcd === pair.quorate) continue;
    const rule = ruleFor(pair, drawn.setup);
    if (rule === undefined) problems.push(text);
    else listed.set(rule.listedAs, (listed.get(rule.listedAs) ?? 0) + 1);
  }
  report(`setup ${index}: ${describe(drawn.setup)}`, ...problems.map((problem) => format(problem)));
  if (problems.length > 0)
    console.log(
      `  to repeat: pnpm --filter @quorate/tests-differential configurations --seed ${seed} --first ${index} --setups 1 --callers ${callers}`,
    );
}

let next = first;
async function work(): Promise<void> {
  while (next < first + setups) await run(next++);
}
await Promise.all(Array.from({ length: jobs }, work));

console.log("\nListed differences:");
for (const [listedAs, count] of listed) console.log(`${String(count).padStart(6)}  ${listedAs}`);
console.log(
  `\n${setups * callers} configurations (${setups} setups with ${callers} callers each), ${observations} observations`,
);
