// pnpm bench kubernetes-capacity [--peer PATH]... [--variant=SETTINGS]... [--floor] [--nodes 1000,...] [--seconds 60] [--warm-up S] [--runs 3]
//   [--random] [--largest] [--allocations] [--profile FILE] [--json FILE]
// pnpm bench kubernetes-capacity --endpoints URL,... [--cacert FILE] [--cert FILE --key FILE] [--user NAME:PASSWORD] [--nodes ...] [--seconds ...]
//
// What a model of a Kubernetes cluster (go/cluster.go) costs three members with mutual TLS, in alternating runs. Needs Go, openssl and ss.
// The cluster grows through the sizes, and runs at each for --warm-up (half of --seconds) before it is measured. Exits with 1 if a request to this build fails.
//   --peer         an etcd, or another build's bin/quorate
//   --variant      this build with further flags and variables, such as --variant="--front-threads=1 MALLOC_ARENA_MAX=2"
//   --floor        the least that Node needs for the same messages and syncs (floor.ts)
//   --random       values that do not compress
//   --largest      searches, from --nodes 2000 and with --seconds 15, for the largest cluster with a write p99 below 250 ms and no failure
//   --allocations  counts the bytes that the main thread allocates, with a probe that adds to its memory
//   --profile      also saves a profile of this build's leader: of allocations if FILE ends in .heapprofile, and else of CPU time
//   --endpoints    loads a cluster that runs already. It overwrites keys below /registry/ and compacts, so never name a cluster that is in use
// A write's counts include its share of the reads, heartbeats and compactions. Bytes to disk are the pages that a thread has dirtied or written directly.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { makeCertificates, memberBinary } from "@quorate/tests-harness";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { inTurns } from "../turns.mjs";
import { buildLoad } from "./load.ts";
import { measureSize, type Sample, searchLargest } from "./measure.ts";
import { largestTable, type Results, sizeTable } from "./report.ts";
import { floorSide, givenSide, type Side, storeSide } from "./sides.ts";

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

const [text, texts, flag] = [{ type: "string" }, { type: "string", multiple: true }, { type: "boolean" }] as const;
const { values } = parseArgs({
  options: {
    ...{
      peer: texts,
      variant: texts,
      floor: flag,
      nodes: text,
      seconds: text,
      "warm-up": text,
      runs: text,
      json: text,
    },
    ...{ random: flag, largest: flag, allocations: flag, profile: text },
    ...{ endpoints: text, cacert: text, cert: text, key: text, user: text },
  },
});
const count = (name: string, given: string | number): number =>
  /^[1-9]\d*$/.test(String(given)) ? Number(given) : refuse(`--${name} takes whole numbers above 0, not "${given}"`);
const { largest = false, random, cacert, cert, key, user, profile, endpoints } = values;
const sizes = (values.nodes ?? (largest ? "2000" : "1000")).split(",").map((size) => count("nodes", size));
const seconds = count("seconds", values.seconds ?? (largest ? 15 : 60));
const times = { seconds, warmUp: count("warm-up", values["warm-up"] ?? Math.ceil(seconds / 2)) };
const runs = count("runs", values.runs ?? (largest || endpoints !== undefined ? 1 : 3));
if (largest && sizes.length > 1) refuse("--largest takes one size in --nodes, at which it begins");
if (endpoints !== undefined && (values.peer ?? values.variant ?? values.floor ?? values.allocations ?? profile))
  refuse("--endpoints starts no cluster, so it takes no --peer, --variant, --floor, --allocations or --profile");
const peers = (values.peer ?? []).map((path) => ({
  binary: resolve(path),
  version: versionOf(resolve(path)) || refuse(`--peer: "${path} --version" printed no version`),
}));
const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion };

const directory = mkdtempSync(join(tmpdir(), "quorate-capacity-"));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
process.once("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const program = buildLoad(directory);

function storeSides(): Side[] {
  const probe = values.allocations || profile !== undefined ? { profile: undefined } : undefined;
  const own = { binary: memberBinary(), settings: [], probe };
  const stores = [
    ["Quorate", { ...own, probe: probe && { profile } }],
    ...(values.variant ?? []).map((words) => [words, { ...own, settings: words.trim().split(/\s+/) }] as const),
    ...peers.map(({ binary, version }) =>
      version.startsWith("Quorate")
        ? ([binary, { ...own, binary }] as const)
        : ([version, { binary, settings: [] }] as const),
    ),
  ] as const;
  return [
    ...stores.map(([name, options]) => storeSide(name, options, program, { random })),
    ...(values.floor ? [floorSide] : []),
  ];
}

async function runOnce({ side, start }: Side): Promise<Sample[]> {
  await using cleanup = new AsyncDisposableStack();
  const place = { directory: mkdtempSync(join(directory, "run-")), cleanup };
  makeCertificates(place.directory, { isRsa: true });
  const running = await start(place);
  const measure = async (nodes: number): Promise<Sample> => {
    const sample = await measureSize(running, nodes, times);
    console.error(`${side}, ${nodes} nodes: write p99 ${sample.writes.p99Ms.toFixed(1)} ms, ${sample.failed} failures`);
    return sample;
  };
  return largest ? await searchLargest(sizes[0] as number, measure) : await Array.fromAsync(sizes, measure);
}

const sides =
  endpoints === undefined
    ? storeSides()
    : [givenSide(endpoints.split(","), program, { random, cacert, cert, key, user })];
const samples: Sample[][][] = await inTurns(sides, runs, runOnce);
const results: Results = Object.fromEntries(sides.map(({ side }, index) => [side, samples[index] ?? []]));
console.log(largest ? largestTable(results) : sizes.map((nodes) => sizeTable(results, nodes)).join("\n\n"));
if (values.json !== undefined)
  writeFileSync(values.json, `${JSON.stringify({ ...about, ...times, largest, random, results }, undefined, 2)}\n`);
if (!largest && samples[0]?.flat().some(({ failed }) => failed > 0)) process.exitCode = 1;
