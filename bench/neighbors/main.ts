// pnpm bench neighbors [--peer PATH] [--members 1|3] [--scenarios a,b] [--seconds 10] [--keys 300000]
//                      [--via-follower] [--same-identity] [--json FILE]
//
// A well-behaved client, the victim, beside one noisy client at a time, both through the official Go client.
// A scenario runs as often as it is named.
// Exits with 1 if Quorate's victim suffers more than latency, or if a scenario could not be measured on Quorate.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { quorateBinary } from "../server.mjs";
import { type Comparison, harmOf, neighborsTable, type Outcome } from "./outcome.ts";
import { NeighborsRun, type Shape } from "./run.ts";
import { defaultKeys, type Scenario, scenariosFor } from "./scenarios.ts";

const text = { type: "string" } as const;
const flag = { type: "boolean", default: false } as const;
const { values } = parseArgs({
  options: {
    peer: text,
    members: text,
    scenarios: text,
    seconds: text,
    keys: text,
    "via-follower": flag,
    "same-identity": flag,
    json: text,
  },
});
const shape: Shape = {
  members: Number(values.members ?? (values["via-follower"] ? 3 : 1)),
  seconds: Number(values.seconds ?? 10),
  keys: Number(values.keys ?? defaultKeys),
  isViaFollower: values["via-follower"],
  isSameIdentity: values["same-identity"],
};
const scenarios = scenariosFor(shape.keys);
const ids = scenarios.map(({ id }) => id);
const wanted = values.scenarios?.split(",") ?? ids;
const peerVersion = values.peer && versionOf(values.peer);
const problems = [
  ![1, 3].includes(shape.members) && "--members must be 1 or 3",
  shape.isViaFollower && shape.members === 1 && "--via-follower needs --members 3",
  // The Go program ends itself after ten minutes.
  !(shape.seconds > 0 && shape.seconds <= 500) && "--seconds must be above 0 and at most 500",
  !(Number.isInteger(shape.keys) && shape.keys > 0) && "--keys must be a whole number above 0",
  peerVersion === "" && `--peer: "${values.peer} --version" printed no version`,
  ...wanted.map((id) => !ids.includes(id) && `unknown scenario "${id}"; choose from ${ids.join(", ")}`),
].filter((problem) => problem !== false);
if (problems.length > 0) {
  console.error(problems.join("\n"));
  process.exit(2);
}

const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion, peer: peerVersion };
const directory = mkdtempSync(join(tmpdir(), "quorate-neighbors-"));
let run: NeighborsRun | undefined;
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
process.once("exit", () => {
  run?.destroy();
  rmSync(directory, { recursive: true, force: true });
});
const program = join(directory, "go-bench");
execFileSync("go", ["build", "-o", program, "./bench"], { cwd: join(import.meta.dirname, "../../tests/compat/go") });

async function measure(side: "quorate" | "peer", binary: string, scenario: Scenario): Promise<Outcome> {
  run = new NeighborsRun(side, binary, scenario, shape, program);
  const outcome = await run.run();
  run.destroy();
  console.error(`${scenario.id} ${side} ${JSON.stringify(outcome)}`);
  return outcome;
}

const comparisons: Comparison[] = [];
for (const scenario of wanted.flatMap((name) => scenarios.filter(({ id }) => id === name))) {
  const quorate = await measure("quorate", quorateBinary, scenario);
  const peer = values.peer === undefined ? undefined : await measure("peer", values.peer, scenario);
  comparisons.push({ id: scenario.id, title: scenario.title, quorate, peer });
}
if (peerVersion !== undefined) console.log(`Quorate / ${peerVersion}\n`);
console.log(neighborsTable(comparisons));
if (values.json !== undefined) {
  writeFileSync(values.json, `${JSON.stringify({ ...about, shape, comparisons }, undefined, 2)}\n`);
}
process.exitCode = comparisons.some(({ quorate }) => harmOf(quorate).length > 0) ? 1 : 0;
