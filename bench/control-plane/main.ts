// pnpm bench control-plane [--peer PATH] [--scenario one|three|small|tiny|light] [--members N] [--nodes N] [--seconds 120] [--json FILE]
//
// What a store costs under a real Kubernetes control plane. With a peer, a second control plane runs on it at the same time.
// Needs openssl and Kubernetes' three servers on the PATH, and root for limits. Exits with 1 if a request to Quorate's plane fails or is refused, or if its leader changes.
// `light` needs Go instead of Kubernetes: three members with 25 updates a second, and three without requests, beside Node's floor, for 720 seconds.
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { memberBinary } from "@quorate/tests-harness";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { measureLight } from "./light/measure.ts";
import { lightTable } from "./light/report.ts";
import { measure } from "./measure.ts";
import { figures, type Result, scenarios } from "./scenarios.ts";

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

const text = { type: "string" } as const;
const { values } = parseArgs({
  options: { peer: text, scenario: text, members: text, nodes: text, seconds: text, json: text },
});
function count(name: "members" | "nodes" | "seconds", fallback: number): number {
  const value = Number(values[name] ?? fallback);
  return Number.isInteger(value) && value > 0 ? value : refuse(`--${name} must be a whole number above 0`);
}
const peerBinaries = values.peer === undefined ? [] : [resolve(values.peer)];
const mustVersionOf = (program: string): string =>
  versionOf(program) || refuse(`"${program} --version" printed no version`);
const [peerVersion] = peerBinaries.map(mustVersionOf);
const machine = machineFacts(); // The checkout may move on during the run.

function save(results: object): void {
  if (values.json === undefined) return;
  const about = { date: new Date().toISOString(), machine, version: ownVersion, peerVersion };
  writeFileSync(values.json, `${JSON.stringify({ ...about, ...results }, undefined, 2)}\n`);
}

async function runLight(): Promise<void> {
  if (values.members !== undefined || values.nodes !== undefined)
    refuse("--scenario light takes neither --members nor --nodes");
  const seconds = count("seconds", 720);
  const sides = await measureLight(memberBinary(), peerBinaries[0], seconds);
  console.log(lightTable(sides));
  save({ seconds, ...sides });
}

async function runPlane(name: string): Promise<void> {
  const base = scenarios[name] ?? refuse(`--scenario must be one of ${Object.keys(scenarios).join(", ")}, light`);
  const scenario = { ...base, members: count("members", base.members), nodes: count("nodes", base.nodes) };
  const seconds = count("seconds", 120);
  const [kubernetes] = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"].map(mustVersionOf);
  const runs = [memberBinary(), ...peerBinaries].map((binary) => measure(binary, scenario, seconds));
  await Promise.allSettled(runs); // Each side cleans up before a failure of the other ends the process.
  const [quorate, peer] = (await Promise.all(runs)) as [Result, Result?];

  const shown = (value: number): string => String(Number(value.toPrecision(3)));
  console.log(
    `| figure | Quorate | ${peerVersion ?? "no peer"} | ratio or difference | goal |\n${"| --- ".repeat(5)}|`,
  );
  for (const { name, of, goal, isDifference } of figures) {
    const cells = [name, shown(of(quorate)), peer === undefined ? "" : shown(of(peer))];
    if (peer !== undefined && goal !== undefined) {
      const compared = isDifference ? of(quorate) - of(peer) : of(quorate) / of(peer);
      cells.push(shown(compared), `${goal}${compared > goal ? ", missed" : ""}`);
    }
    console.log(`| ${cells.join(" | ")} |`);
  }
  console.log(`\nQuorate: ${quorate.refusals} refused requests, ${quorate.leaderChanges} leader changes`);
  save({ kubernetes, scenario, seconds, quorate, peer });
  process.exitCode = quorate.failures + quorate.refusals + quorate.leaderChanges > 0 ? 1 : 0;
}

await (values.scenario === "light" ? runLight() : runPlane(values.scenario ?? "one"));
