// Runs the shared script through real clients, against Debian's etcd and against ours. Arguments: names of clients, all when absent.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isInstalled, MemberProcess, report, skip } from "@quorate/tests-harness";
import { type Json, parseJson } from "../json.js";
import type { ScriptStep } from "./responses.js";
import { type ClientDifference, checkDifferences, compareResponses } from "./compare.js";
import { type ClientDriver, clientDrivers } from "./drivers.js";

const root = new URL("../../", import.meta.url);
const scriptPath = fileURLToPath(new URL("clients/script.json", root));
const steps = JSON.parse(readFileSync(scriptPath, "utf8")) as ScriptStep[];
const differences = parseJson(
  readFileSync(new URL("clients/differences.json", root), "utf8"),
) as unknown as ClientDifference[];
const etcd = process.env.ETCD_BINARY ?? "etcd";
const driverWithinMs = 120_000;

/** Runs a driver against a fresh member. */
async function responsesOf(command: readonly string[], binary: string | undefined): Promise<Json[]> {
  await using member = await MemberProcess.launch({ binary });
  const output = await new Promise<string>((resolve, reject) => {
    const [program = "", ...words] = command;
    const child = spawn(program, [...words, member.clientUrl, scriptPath], {
      stdio: ["ignore", "pipe", "inherit"],
      timeout: driverWithinMs,
    });
    let text = "";
    child.stdout.on("data", (chunk) => {
      text += chunk;
    });
    child.on("error", reject);
    child.on("close", () => resolve(text));
  });
  return output
    .split("\n")
    .filter((line) => line !== "")
    .map(parseJson);
}

async function runClient({ name, prepare }: ClientDriver): Promise<void> {
  const prepared = prepare();
  if (prepared.kind === "missing") return skip(name, prepared.reason);
  const [theirs, ours] = await Promise.all([
    responsesOf(prepared.command, etcd),
    responsesOf(prepared.command, undefined),
  ]);
  const { passed, failures, skipped } = compareResponses(name, steps, { etcd: theirs, ours }, differences);
  for (const one of passed) report(one);
  for (const one of skipped) skip(one, "not supported");
  for (const one of failures) report(name, one);
}

for (const problem of checkDifferences(steps, differences)) report("differences.json", problem);
const wanted = process.argv.slice(2);
for (const client of clientDrivers.filter(({ name }) => wanted.length === 0 || wanted.includes(name))) {
  if (isInstalled(etcd)) await runClient(client).catch((error) => report(client.name, String(error)));
  else skip(client.name, `${etcd} is not installed`);
}
