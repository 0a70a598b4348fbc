// pnpm bench interfaces --peer PATH [--rows a,b] [--list] [--keys 200000] [--large-keys 1000000] [--value-bytes 300]
//                       [--seconds 0.8] [--turns 3] [--json FILE]
//
// The JSON gateway, WebSocket, TLS, both proxies, locks, elections, tokens and the commands on one member, beside etcd.
// Commands that etcd lacks are timed with a tenth of the keys and with all.
// The peer needs etcdctl and etcdutl in its directory. --rows selects the ids that start with these prefixes, and --list prints the ids.
// QUORATE_BINARY=PATH measures another build.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildGoProgram } from "@quorate/tests-harness";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { quorateBinary } from "../server.mjs";
import { inTurns } from "../turns.mjs";
import { cellsOf, type InterfacesRun, interfacesTables, meetsGoal, type Result } from "./report.ts";
import { type Row, rows } from "./rows.ts";
import { peerWithTools, Side } from "./side.ts";

const text = (value: string) => ({ type: "string", default: value }) as const;
const { values } = parseArgs({
  options: {
    peer: text("etcd"),
    rows: text(""),
    list: { type: "boolean" },
    keys: text("200000"),
    "large-keys": text("1000000"),
    "value-bytes": text("300"),
    seconds: text("0.8"),
    turns: text("3"),
    json: { type: "string" },
  },
});
if (values.list) {
  console.log(rows.map(({ id, name }) => `${id.padEnd(26)} ${name}`).join("\n"));
  process.exit(0);
}

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

function wholeNumber(option: "keys" | "large-keys" | "value-bytes" | "turns", least: number, most: number): number {
  const value = Number(values[option]);
  const isValid = Number.isInteger(value) && value >= least && value <= most;
  return isValid ? value : refuse(`--${option} must be a whole number from ${least} to ${most}`);
}

const settings = {
  keys: wholeNumber("keys", 1000, 10_000_000),
  largeKeys: wholeNumber("large-keys", 1000, 10_000_000),
  valueBytes: wholeNumber("value-bytes", 20, 15_000),
  turns: wholeNumber("turns", 1, 100),
  seconds: Number(values.seconds),
};
if (!(settings.seconds > 0 && settings.seconds <= 600)) refuse("--seconds must be above 0 and at most 600");
const prefixes = values.rows.split(",");
for (const prefix of prefixes) {
  if (!rows.some(({ id }) => id.startsWith(prefix))) refuse(`--rows: no row starts with "${prefix}"; see --list`);
}
const about = {
  date: new Date().toISOString(),
  machine: machineFacts(),
  version: ownVersion,
  peer: versionOf(values.peer),
};
const peer = peerWithTools(values.peer, refuse);

const parent = mkdtempSync(join(tmpdir(), "quorate-interfaces-"));
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
process.once("exit", () => rmSync(parent, { recursive: true, force: true, maxRetries: 5 }));
const shared = { client: buildGoProgram(parent, "bench/interfaces/go/*.go"), parent, settings };
const quorate = new Side("quorate", { binary: quorateBinary, ...shared });
const etcd = new Side("peer", { binary: peer, ...shared });
process.prependOnceListener("exit", () => {
  for (const side of [quorate, etcd]) side.destroyNow();
});

type Contender = { side: string; sample(): Promise<number> };

function contendersOf(row: Row): Contender[] {
  if (row.kind === "scaling") {
    const sizes = [settings.keys, Math.round(settings.keys / 10)];
    return sizes.map((keys) => ({ side: `${row.id}, ${keys} keys`, sample: () => row.measure(quorate, keys, etcd) }));
  }
  const { id, floor } = row;
  const sides = [quorate, etcd].map((side) => ({ side: `${id}, ${side.side}`, sample: () => row.measure(side, etcd) }));
  return floor === undefined ? sides : [...sides, { side: `${id}, floor`, sample: () => floor.measure(quorate) }];
}

async function measure(row: Row): Promise<Result> {
  const { kind, id, name, goal } = row;
  // The first turns of a load warm the member up, and do not count.
  const warmUps = kind === "load" ? Math.min(2, settings.turns) : 0;
  const all: number[][] = await inTurns(contendersOf(row), warmUps + settings.turns, (one: Contender) => one.sample());
  const [first = [], second = [], floorSamples = []] = all.map((samples) => samples.slice(warmUps));
  const floor = "floor" in row ? { floor: { name: row.floor.name, samples: floorSamples } } : {};
  return { kind, id, name, goal, samples: [first, second], ...floor };
}

const run: InterfacesRun = { ...about, settings, rows: [] };
for (const row of rows.filter(({ id }) => prefixes.some((prefix) => id.startsWith(prefix)))) {
  const result = await measure(row);
  run.rows.push(result);
  console.error([row.id.padEnd(26), ...cellsOf(result).slice(1)].join("  "));
  // Written after each row, so that a failure keeps the earlier ones.
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(run, undefined, 2)}\n`);
}
for (const side of [quorate, etcd]) await side.destroy();
const missed = run.rows.filter((result) => !meetsGoal(result)).map(({ id }) => id);
console.log(
  `${interfacesTables(run)}\n\n${missed.length} rows miss their goals${missed.length > 0 ? ": " : ""}${missed.join(", ")}`,
);
