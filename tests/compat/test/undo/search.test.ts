// Searches for a violation of the rule of `quoratectl restore`: with exit code 0, every key has the requested state or is
// named as left. Any other end says on standard error that the restore is incomplete, and how to continue. No end
// takes back what others have done meanwhile.
import { setTimeout } from "node:timers/promises";
import { type Client, createClient, rpcs } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { eventually, MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, expect, it } from "vitest";
import { BackupWorkspace, connectionFlags } from "../history/backup-source.js";
import { type Disturbances, type Fault, type Outcome, runCommand } from "./disturbed-command.js";

const seed = Number(process.env.SEED ?? 1);
const caseCounts: Readonly<Record<Source, number>> =
  process.env.QUORATE_TESTS === "quick"
    ? { cluster: 30, archive: 3, snapshot: 16 }
    : { cluster: 400, archive: 40, snapshot: 120 };
const faults: readonly Fault[] = ["signal", "two signals", "refused request", "lost response", "closed pipe"];
const work = new BackupWorkspace();
const snapshot = `${work.directory}/snapshot.db`;
let member: MemberProcess;
let client: Client;

/** The value and the lease of each key. */
type State = ReadonlyMap<string, string>;
type Source = "cluster" | "archive" | "snapshot";

const ctl = (words: readonly string[], disturbances?: Disturbances) =>
  runCommand([...connectionFlags(member), ...words], disturbances);

/** Some keys under one prefix, with a random history and a point in it. */
class Case {
  readonly prefix: string;
  readonly random: DataGenerator;
  /** The first case of a source has no leases, no doubtful time and no disturbances, so its restore must succeed. */
  readonly isCalm: boolean;
  readonly #leases: bigint[] = [];
  point = { revision: 0n, time: "", state: new Map() as State };

  constructor(source: Source, number: number) {
    this.isCalm = number === 0;
    this.prefix = `${source}${number}/`;
    this.random = new DataGenerator(`${seed} ${this.prefix}`);
  }

  async read(revision = 0n): Promise<{ revision: bigint; state: State }> {
    const range = { key: Buffer.from(this.prefix), rangeEnd: Buffer.from(`${this.prefix}~`), revision };
    const { header, kvs } = await client.call(rpcs.range, range);
    const entries = kvs.map(
      ({ key, value, lease }) => [`${Buffer.from(key)}`, `${Buffer.from(value)} ${lease}`] as const,
    );
    return { revision: header?.revision ?? 0n, state: new Map(entries) };
  }

  async change(): Promise<void> {
    const { random } = this;
    const key = Buffer.from(`${this.prefix}${random.pick([..."abcdef"])}`);
    const value = Buffer.from(random.pick(["red", "green", "blue", "yellow"]));
    const kind = this.isCalm
      ? "put"
      : random.pick(["put", "put", "put", "delete", "delete", "lease", "revoke", "elsewhere"]);
    const ended = kind === "revoke" ? this.#leases.shift() : undefined;
    if (ended !== undefined) await client.call(rpcs.leaseRevoke, { ID: ended });
    else if (kind === "delete") await client.call(rpcs.deleteRange, { key });
    else if (kind === "elsewhere") await client.call(rpcs.put, { key: Buffer.from("elsewhere"), value });
    else {
      if (kind === "lease") this.#leases.push((await client.call(rpcs.leaseGrant, { TTL: 3600n })).ID);
      await client.call(rpcs.put, { key, value, lease: kind === "lease" ? (this.#leases.at(-1) as bigint) : 0n });
    }
  }

  /** The changes before and after the point follow each other within milliseconds. */
  async writeHistory(): Promise<this> {
    for (let left = this.random.int(4, 9); left > 0; left--) await this.change();
    const read = await this.read();
    // The first write of a second always has an exact time.
    await setTimeout(this.isCalm ? 1010 - (Date.now() % 1000) : this.random.pick([0, 3, 30]));
    this.point = { ...read, time: new Date().toISOString() };
    if (this.isCalm || this.random.chance(0.7)) await setTimeout(3);
    for (let left = this.isCalm ? 1 : this.random.int(1, 5); left > 0; left--) await this.change();
    return this;
  }
}

/** Other clients, which act between the requests of one restore. */
class Others implements Disturbances {
  /** The state in which they have left each key that they have changed. */
  readonly changed = new Map<string, string | undefined>();
  /** The keys when the restore last dealt with the present. It cannot know of later changes. */
  lastSeen: State = new Map();
  readonly #case: Case;
  readonly #chance: { change: number; fault: number };

  constructor(one: Case) {
    this.#case = one;
    this.#chance = { change: one.random.pick([0, 0.4, 0.8]), fault: one.random.pick([0, 0, 0.15]) };
  }

  async between(): Promise<Fault | undefined> {
    const { random, isCalm } = this.#case;
    if (isCalm) return undefined;
    if (random.chance(this.#chance.change)) {
      const before = await this.#case.read();
      for (let left = random.int(1, 4); left > 0; left--) await this.#case.change();
      const after = await this.#case.read();
      for (const key of differingKeys(before.state, after.state)) this.changed.set(key, after.state.get(key));
      if (random.int(0, 9) === 0 && after.revision > before.revision) await client.call(rpcs.compact, after);
    }
    return random.chance(this.#chance.fault) ? random.pick(faults) : undefined;
  }

  async sawPresent(): Promise<void> {
    this.lastSeen = (await this.#case.read()).state;
  }
}

function differingKeys(one: State, other: State): string[] {
  return [...new Set([...one.keys(), ...other.keys()])].filter((key) => one.get(key) !== other.get(key));
}

/** `log` and `diff` must take the time for the revision, or refuse it and offer a revision with the same state. */
async function checkTime({ prefix, point, random }: Case, source: readonly string[]): Promise<"resolved" | "refused"> {
  const keys = ["--prefix", prefix, ...source];
  const diff = (from: string) => ctl(["diff", ...keys, `--from=${from}`, `--to=${point.revision}`]);
  const isLog = random.int(0, 1) === 0;
  const { code, stdout, stderr } = await (isLog ? ctl(["log", ...keys, `--rev=${point.time}..`]) : diff(point.time));
  if (code === 0) {
    const later = isLog ? await ctl(["log", ...keys, `--rev=${point.revision}..`]) : { stdout: "" };
    const revisionsIn = (log: string) => (log.match(/^ *\d+/gm) ?? []).map(BigInt);
    expect(revisionsIn(stdout), prefix).toEqual(revisionsIn(later.stdout).filter((one) => one > point.revision));
    if (!isLog) expect(stdout, prefix).toBe("");
    return "resolved";
  }
  if (stderr.includes("compacted away")) return "refused"; // An earlier case has compacted within the same second.
  const choices = /: give revision (.*)/.exec(stderr)?.[1] ?? "";
  const differences = [];
  for (const choice of choices.match(/\d+/g) ?? []) differences.push(await diff(choice));
  if (!choices.includes("...") && !differences.some(({ stderr }) => stderr.includes("compacted away")))
    expect(differences, stderr).toContainEqual({ code: 0, stdout: "", stderr: "" });
  return "refused";
}

async function checkRestore(
  one: Case,
  source: readonly string[],
  { hasTimes }: { hasTimes: boolean },
): Promise<Outcome> {
  const { random, point } = one;
  const words = [
    ...["restore", "--prefix", one.prefix, ...source],
    `--rev=${hasTimes && random.int(0, 1) === 0 ? point.time : point.revision}`,
    ...random.pick([[], [], ["--missing-only"], ["--include-leased"], ["--max-txn-ops=2"]]),
  ];
  const before = (await one.read()).state;
  const others = new Others(one);
  const outcome = await ctl(words, others);
  const after = (await one.read()).state;
  const story = `SEED=${seed} ${words.join(" ")}\n${outcome.stdout}${outcome.stderr}`;
  for (const [key, state] of others.changed) {
    // A key that is missing as it was at the start looks untouched.
    if (state !== undefined || before.has(key)) expect(after.get(key), `${key} after ${story}`).toBe(state);
  }
  if (outcome.code === 0) {
    const unnamed = differingKeys(others.lastSeen, point.state).filter(
      (key) => !outcome.stdout.includes(`left      ${key}:`),
    );
    expect(unnamed, story).toEqual([]);
    return outcome;
  }
  expect(outcome.stderr, story).toMatch(/restore is incomplete.*: .*(run it again|continue with --rev)/);
  if (outcome.stderr.includes("nothing was changed"))
    expect(
      differingKeys(before, after).filter((key) => !others.changed.has(key)),
      story,
    ).toEqual([]);
  const [, next] = /(?:again|continue) with (--rev=\d+)/.exec(outcome.stderr) ?? [];
  if (next !== undefined) {
    const again = await ctl(["restore", "--prefix", one.prefix, ...source, next, "--include-leased"]);
    if (source.length === 0 && again.stderr.includes("compacted away")) return outcome;
    const wrong = differingKeys((await one.read()).state, point.state);
    expect(
      wrong.filter((key) => !again.stdout.includes(`${key}: its lease has ended`)),
      story,
    ).toEqual([]);
  }
  return outcome;
}

const backedUp: Record<"archive" | "snapshot", Case[]> = { archive: [], snapshot: [] };

beforeAll(async () => {
  member = await MemberProcess.launch({ flags: [...work.memberFlags, "--unsafe-no-fsync"] });
  client = createClient({ endpoints: member.clientUrl, timeoutMs: 60_000 });
  const succeed = (...words: string[]) => eventually(async () => expect(await ctl(words)).toMatchObject({ code: 0 }));
  for (const source of ["snapshot", "archive"] as const) {
    for (let number = 0; number < caseCounts[source]; number++) {
      // Further bases keep the replays short.
      if (source === "archive" && number % 10 === 0) await succeed("backup", "now");
      backedUp[source].push(await new Case(source, number).writeHistory());
    }
    if (source === "snapshot") await succeed("snapshot", "save", snapshot);
  }
  await setTimeout(3);
  await client.text.put("elsewhere", "later than all points");
  await succeed("backup", "now");
});

afterAll(async () => {
  await client.close();
  await member.dispose();
  work[Symbol.dispose]();
});

it.each([
  ["cluster", []],
  ["archive", [work.archive]],
  ["snapshot", [`--snapshot=${snapshot}`]],
] as const)(`a restore from the %s keeps its rule (seed ${seed})`, async (source, flags) => {
  const hasTimes = source !== "snapshot";
  for (let number = 0; number < caseCounts[source]; number++) {
    const one =
      source === "cluster" ? await new Case(source, number).writeHistory() : (backedUp[source][number] as Case);
    const time = hasTimes ? await checkTime(one, flags) : "resolved";
    const { code, stderr } = await checkRestore(one, flags, { hasTimes });
    // A command that always fails would keep the rule too.
    if (one.isCalm) expect([time, code, stderr]).toEqual(["resolved", 0, ""]);
  }
});
