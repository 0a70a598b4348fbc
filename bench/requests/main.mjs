// pnpm bench [requests] [--peer PATH] [--no-peer] [--rounds 1] [--keys 1000000] [--seconds 4] [--rows put,get-hot] [--headline] [--quick] [--json FILE] [--list]
//
// Measures Quorate and a peer that runs beside it, in short bursts in turns: A B, B A. Prints a table of both with their ratio and its spread. The peer is
// the binary given, else `etcd` if that is found. `--rows` takes ids or their beginnings, `--list` prints them. `--headline` takes six main rows.
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { machineFacts, measureSync, ownVersion, versionOf } from "../machine.mjs";
import { goRows, isGoRow } from "../go-client/rows.ts";
import { goTables } from "../go-client/table.ts";
import { headlineIds, rows as ownRows, smallKeys } from "./rows.mjs";
import { quorateBinary } from "../server.mjs";
import { runStages } from "./stages.mjs";
import { cellsOf, headings, markdownTable, middleOf, shown } from "../table.mjs";

const rows = [...ownRows, ...goRows];
const text = { type: "string" };
const flag = { type: "boolean", default: false };
const { values } = parseArgs({
  options: {
    peer: text,
    "no-peer": flag,
    rounds: text,
    keys: text,
    seconds: text,
    json: text,
    rows: text,
    headline: flag,
    quick: flag,
    list: flag,
  },
});
const isQuick = values.quick;
const keys = Number(values.keys ?? (isQuick || values.headline ? smallKeys : 1_000_000));
const rounds = Number(values.rounds ?? 1);
const seconds = Number(values.seconds ?? (isQuick ? 0.4 : values.headline ? 3 : 4));
for (const [name, value] of Object.entries({ keys, rounds, seconds })) {
  if (value > 0) continue;
  console.error(`--${name} has to be a number above 0`);
  process.exit(2);
}

const wantedIds = values.headline ? headlineIds : values.rows?.split(",");
const unknown = (wantedIds ?? []).filter((id) => !rows.some((row) => row.id.startsWith(id)));
if (unknown.length > 0) {
  console.error(`no row begins with ${unknown.join(", ")}; --list prints them`);
  process.exit(2);
}
if (values.list) {
  for (const { id, name } of rows) console.log(`${id.padEnd(18)} ${name}`);
  process.exit(0);
}
const isWanted = ({ id }) => wantedIds === undefined || wantedIds.some((start) => id.startsWith(start));

/** Ids of rows to what they are and their samples. */
const results = new Map(
  rows
    .filter(isWanted)
    .map(({ id, name, unit, better, stage }) => [id, { id, name, unit, better, stage, quorate: [], peer: [] }]),
);
const skipped = new Map();

function note(side, id, samples) {
  const result = results.get(id);
  if (result === undefined) return; // came by on the way to another
  result[side].push(...samples);
  const middle = (name) => middleOf(samples, name);
  const us = (name) => `${Math.round(middle(name))} us`;
  const times = middle("p50us") === undefined ? "" : `  p50 ${us("p50us")}, p99 ${us("p99us")}`;
  const load = middle("loadCores") === undefined ? "" : `  generator ${middle("loadCores").toFixed(2)} CPUs`;
  console.error(
    `${side.padEnd(8)} ${result.name.padEnd(66)} ${shown(middle("value")).padStart(9)} ${result.unit}${times}${load}`,
  );
}

function skip(side, stage, reason) {
  if (!skipped.has(`${side} ${stage}`)) console.error(`${side.padEnd(8)} skipped: ${stage}: ${reason}`);
  skipped.set(`${side} ${stage}`, reason);
}

const beganMs = performance.now();
const date = new Date().toISOString();
const machine = machineFacts();
const given = values.peer ?? spawnSync("sh", ["-c", "command -v etcd"], { encoding: "utf8" }).stdout.trim();
const peer = values["no-peer"] || given === "" ? undefined : { binary: given, version: versionOf(given) };
if (peer?.version === "") {
  console.error(`${peer.binary} does not say its version: not a peer`);
  process.exit(2);
}
const sides = [{ side: "quorate", binary: quorateBinary }];
if (peer !== undefined) sides.push({ side: "peer", binary: peer.binary });
const syncs = [];
function measureDisk() {
  const sync = measureSync(isQuick ? 100 : 500);
  syncs.push(sync);
  console.error(`disk     fdatasync of one block: p50 ${sync.p50us} us, p99 ${sync.p99us} us`);
}
measureDisk();
for (let round = 0; round < rounds; round++) {
  await runStages({
    sides: round % 2 === 0 ? sides : [...sides].reverse(),
    keys,
    seconds,
    isQuick,
    wanted: (stage) => rows.filter((row) => row.stage === stage && results.has(row.id)),
    note,
    skip,
  });
  measureDisk();
}
const tookSeconds = Math.round((performance.now() - beganMs) / 1000);

const about = `${machine.processors} x ${machine.processor}, ${machine.memoryGb} GB, Node ${machine.node}, commit ${machine.commit}`;
console.log(`\n${about}; ${keys.toLocaleString("en")} keys of 256 bytes`);
console.log(`${rounds * seconds} s of load for each row on each side, ${tookSeconds} s in all`);
console.log(`peer: ${peer?.version ?? "none"}; fdatasync p50 ${syncs.map(({ p50us }) => p50us).join(", ")} us\n`);
const measured = [...results.values()].filter(({ quorate, peer: others }) => quorate.length + others.length > 0);
const lines = measured.filter((row) => !isGoRow(row)).map((row) => cellsOf(row, machine.processors));
if (lines.length > 0) console.log(`${markdownTable(headings, lines)}\n`);
if (measured.some(isGoRow)) console.log(goTables(measured));
for (const [what, reason] of skipped) console.log(`\nskipped: ${what}: ${reason}`);
if (values.json !== undefined) {
  const settings = { keys, rounds, seconds, isQuick, tookSeconds, valueBytes: 256 };
  const file = { format: 1, date, machine, version: ownVersion, peer: peer?.version, settings, syncs, rows: measured };
  const rounded = (_, value) => (typeof value === "number" ? Number(value.toPrecision(6)) : value);
  writeFileSync(values.json, `${JSON.stringify({ ...file, skipped: Object.fromEntries(skipped) }, rounded, 1)}\n`);
}
