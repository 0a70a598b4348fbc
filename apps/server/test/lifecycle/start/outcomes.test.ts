// What a real process does with each state of its data directory. RELEASED_BINARY names another release to compare.
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient } from "@quorate/client";
import { productVersion } from "@quorate/common/internal";
import { Cluster, findFreePort, MemberProcess, until } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { dropEntries } from "./short-log.js";

const binary = process.env.RELEASED_BINARY;
const ready = "ready to serve client requests";
const [database, note] = ["member/snap/db", "member/snap/db.suspect"];

type Change = (at: (path: string) => string, otherIds: readonly bigint[]) => void;

function replaceIn(path: string, text: string): void {
  const bytes = readFileSync(path, "latin1");
  expect(bytes).toContain(text);
  writeFileSync(path, bytes.replaceAll(text, text.toUpperCase()), "latin1");
}

function setByte(path: string, offset: number): void {
  writeFileSync(path, readFileSync(path).fill(0x55, offset, offset + 1));
}

const noteOf = (otherIds: readonly bigint[], isRequested: boolean): string => {
  const peers = otherIds.map((id) => ({ member: id.toString(16), urls: ["http://127.0.0.1:1"] }));
  return JSON.stringify({ reason: "a test", peers, isRequested, version: productVersion });
};

const states: Record<string, Change> = {
  intact: () => {},
  empty: (at) => rmSync(at("member"), { recursive: true }),
  "no database": (at) => rmSync(at(database)),
  "truncated database": (at) => truncateSync(at(database), statSync(at(database)).size - 8192),
  "byte 18 of the database": (at) => setByte(at(database), 18),
  "byte 47 of the database": (at) => setByte(at(database), 47),
  "suspect, intact database": (at) => writeFileSync(at(note), "a test"),
  "corrupt old record": (at, otherIds) => {
    replaceIn(at(database), "overwritten");
    writeFileSync(at(note), noteOf(otherIds, false));
  },
  "requested repair": (at, otherIds) => writeFileSync(at(note), noteOf(otherIds, true)),
  "no log": (at) => rmSync(at("member/wal"), { recursive: true }),
  "corrupt log": (at) => setByte(globSync(at("member/wal/*.wal")).sort().at(-1) as string, 100),
  "outdated log": (at) => writeFileSync(at("member/snap/log-outdated"), ""),
  "half-moved files": (at) => mkdirSync(at("member/snap/lost.part")),
};

/** The first of these lines shows where a start has got to. */
const hooks = [
  ["now serving peer/client/metrics", "opens"],
  ["waiting to join the cluster", "waits to join"],
  ["repairing the database from another member", "waits for a copy"],
] as const;

/** The data directory of a stopped member. Only a whole log can rebuild its database. */
async function prepare(size: number, isLogWhole: boolean) {
  await using cluster = await new Cluster({ size, binary }).launch();
  for (const member of cluster.members) await member.waitForLog(ready);
  const [member] = cluster.members as [MemberProcess];
  await using client = createClient({ endpoints: member.clientUrl });
  for (const value of ["overwritten", "current"]) await client.text.put("key", value);
  const { header, members } = await client.cluster.members();
  const otherIds = members.map(({ id }) => id).filter((id) => id !== header.memberId);
  await member.stop();
  const data = join(scratchDirectory(), "data");
  cpSync(join(member.directory, "data"), data, { recursive: true });
  if (!isLogWhole) await dropEntries(data);
  return { data, otherIds, peerPort: member.peerPort };
}

async function outcomeOf(from: Awaited<ReturnType<typeof prepare>>, change: Change, flags: readonly string[]) {
  // With another peer URL, the member would refuse the directory as a copy.
  const { peerPort } = from;
  await using member = await MemberProcess.prepare({ binary, flags, peerPort, explained: ["corruption", "exit"] });
  const at = (path: string): string => join(member.directory, "data", path);
  cpSync(from.data, at(""), { recursive: true });
  change(at, from.otherIds);
  member.start();
  const reached = () => hooks.find(([line]) => member.log.includes(line))?.[1];
  await until("a milestone or an exit", () => reached() !== undefined || !member.isRunning);
  const { code } = await member.stop("SIGKILL");
  const error = /"(?:fatal|panic)".*?"error":"([a-z]+\/[a-z-]+|[^"]*)/.exec(member.log)?.[1];
  const files = globSync("member/{*,snap/*,wal/*.wal}", { cwd: at("") })
    .map((path) => path.replace(/^member\/(snap\/)?/, "").replace(/^wal\/.*/, "log"))
    .filter((name) => /^(db|db\.(damaged|suspect)|log|log-outdated|lost.*|forced|joining)$/.test(name));
  return `${reached() ?? `exit ${code}, ${error}`} [${[...new Set(files)].sort().join(" ")}]`;
}

it.each([
  { name: "alone-whole-log", size: 1, isLogWhole: true },
  { name: "alone-short-log", size: 1, isLogWhole: false },
  { name: "peers-down-short-log", size: 3, isLogWhole: false },
])("has the recorded outcomes: $name", { timeout: 600_000 }, async ({ name, size, isLogWhole }) => {
  const from = await prepare(size, isLogWhole);
  const joinFlag = `--join=http://127.0.0.1:${await findFreePort()}`;
  const flagSets = size === 1 ? [[]] : [[], [joinFlag], ["--force-new-cluster"], ["--auto-repair=false"]];
  const lines: string[] = [];
  for (const [state, change] of Object.entries(states)) {
    for (const flags of flagSets) {
      const given = flags.map((flag) => `, ${flag.replace(/=http.*/, "")}`).join("");
      lines.push(`${state}${given}: ${await outcomeOf(from, change, flags)}\n`);
    }
  }
  await expect(lines.join("")).toMatchFileSnapshot(`outcomes/${name}.txt`);
});
