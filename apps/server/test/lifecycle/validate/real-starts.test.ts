// The rule: `validate` succeeds only if the start would, as far as the files tell. The other members never answer, so
// here the files tell everything, and the two must agree in both directions.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, lstatSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { directoriesOf } from "@quorate/datadir/internal";
import { SimulatedRandom } from "@quorate/testkit";
import { findFreePort, memberBinary } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { dropEntries } from "../start/short-log.js";
import { clusterOfThree, directoryStates, type Samples, type Site, settingChanges } from "./start-cases.js";
import { save, validate } from "./validate-in-process.js";
import { asFlags, asVariables, asYaml, type Written } from "./written-settings.js";

const seed = Number(process.env.SEED || 1);
const caseCount = process.env.QUORATE_TESTS === "quick" ? Object.keys(directoryStates).length : 150;

/** The member is open, or waits for others: for a copy of the database, or after a failed attempt to join. */
const started = /now serving peer\/client\/metrics|"step":"repair"|"step":"(join|replace)"[\s\S]*"level":"warn"/;

type Launch = Readonly<{ argv: readonly string[]; variables?: Record<string, string> }>;

/** Runs a member until it exits or logs `end`. Only one that has work to do is stopped gracefully. */
async function start({ argv, variables }: Launch, end = started, work?: () => Promise<void>) {
  const child = spawn(memberBinary(), argv, { env: { PATH: process.env.PATH, ...variables }, stdio: "pipe" });
  const closed = once(child, "close");
  let log = "";
  const logged = new Promise<void>((resolve) => {
    child.stderr.on("data", (chunk) => {
      log += chunk;
      if (end.test(log)) resolve();
    });
  });
  try {
    const hasStarted = await Promise.race([logged.then(() => true), closed.then(() => false)]);
    if (hasStarted) await work?.();
    return { hasStarted, log };
  } finally {
    child.kill(work === undefined ? "SIGKILL" : "SIGTERM");
    await closed;
  }
}

function usualSettings({ data, peer, client }: Pick<Site, "data" | "peer" | "client">): Written {
  return {
    name: "m1",
    "data-dir": data,
    "listen-peer-urls": peer,
    "initial-advertise-peer-urls": peer,
    "listen-client-urls": client,
    "advertise-client-urls": client,
    "initial-cluster": `m1=${peer}`,
    "snapshot-count": "4",
    // The segments of the WAL are smaller then, and faster to copy.
    "memory-limit": "256MiB",
  };
}

async function makeSamples(urls: Pick<Site, "peer" | "client" | "others">): Promise<Samples> {
  const root = scratchDirectory();
  const path = (name: keyof Samples): string => join(root, name);
  const run = async (name: keyof Samples, settings: Written, puts: number): Promise<void> => {
    const argv = asFlags({ ...usualSettings({ ...urls, data: path(name) }), ...settings });
    const { hasStarted, log } = await start({ argv }, puts > 0 ? /ready to serve client/ : started, async () => {
      for (let count = 0; count < puts; count++) {
        const body = JSON.stringify({ key: btoa(`key ${count}`) });
        const headers = { connection: "close" };
        expect((await fetch(`${urls.client}/v3/kv/put`, { method: "POST", body, headers })).status).toBe(200);
      }
    });
    expect(hasStarted, log).toBe(true);
  };
  await run("older", {}, 1);
  cpSync(path("older"), path("single"), { recursive: true });
  await run("single", {}, 20);
  cpSync(path("single"), path("short"), { recursive: true });
  await dropEntries(path("short"));
  await run("oneOfThree", { "initial-cluster": clusterOfThree(urls) }, 0);
  return { older: path("older"), single: path("single"), short: path("short"), oneOfThree: path("oneOfThree") };
}

/** The same settings for the member and for `validate`, in one of the ways to give them. */
const sources: Readonly<Record<string, (settings: Written, root: string) => readonly [Launch, Launch]>> = {
  flags: (settings) => [{ argv: asFlags(settings) }, { argv: asFlags(settings) }],
  "environment file": (settings, root) => {
    const variables = asVariables(settings);
    const lines = Object.entries(variables).map(([name, value]) => `${name}="${value}"\n`);
    return [{ argv: [], variables }, { argv: ["--environment-file", save(lines.join(""), root)] }];
  },
  YAML: (settings, root) => {
    const argv = [`--config-file=${save(asYaml(settings).join("\n"), root)}`];
    return [{ argv }, { argv }];
  },
};

function filesIn(root: string): string[] {
  return readdirSync(root, { recursive: true, encoding: "utf8" }).map((name) => {
    const stat = lstatSync(join(root, name));
    // Each reader of a database registers in SQLite's shared memory.
    return stat.isFile() && !name.endsWith("-shm") ? `${name} ${stat.size} ${stat.mtimeMs}` : name;
  });
}

it("agrees with real starts on generated settings and directories, and changes no file", async () => {
  const random = new SimulatedRandom(seed);
  const url = async (): Promise<string> => `http://127.0.0.1:${await findFreePort()}`;
  const urls = { peer: await url(), client: await url(), others: [await url(), await url()] as const };
  const samples = await makeSamples(urls);
  const [states, parent] = [Object.entries(directoryStates), scratchDirectory()];
  const disagreements: string[] = [];
  const verdicts = new Set<boolean>();
  for (let at = 0; at < caseCount; at++) {
    const root = mkdtempSync(join(parent, "c"));
    const site = { ...directoriesOf(join(root, "data")), ...urls, root, samples };
    // Each state has its turn. Most settings are crossed with the first four, in which a start gets furthest.
    const [stateName, prepare] = states[at] ?? random.pick(random.chance(0.5) ? states.slice(0, 4) : states);
    const changeCount = at < states.length ? Number(at < 4 || random.chance(0.3)) : random.integer(1, 2);
    const changes = Array.from({ length: changeCount }, () => random.pick(Object.entries(settingChanges)));
    const settings = { ...usualSettings(site), ...prepare(site) };
    for (const [, change] of changes) Object.assign(settings, change(site));
    const [sourceName, give] = random.pick(Object.entries(sources));
    const [member, command] = give(settings, root);
    const title = `SEED=${seed}, case ${at}: ${[stateName, ...changes.map(([name]) => name), sourceName].join("; ")}`;
    const before = filesIn(root);
    const { exitCode, stderr } = await validate(command.argv);
    expect(filesIn(root), title).toEqual(before);
    const { hasStarted, log } = await start(member);
    verdicts.add(hasStarted);
    if (hasStarted !== (exitCode === 0))
      disagreements.push(`${title}\nvalidate exits with ${exitCode}: ${stderr}\nthe start ends: ${log.slice(-600)}`);
    rmSync(root, { recursive: true });
  }
  expect(disagreements).toEqual([]);
  expect(verdicts.size).toBe(2);
});
