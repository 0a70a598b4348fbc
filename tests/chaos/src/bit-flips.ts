// Flips single bits at random offsets of a running member's database. Each flip must be found by the next scrub,
// or be harmless: a member that starts on the flipped file has the same data, and passes a scrub after further writes.
// SEED and FLIPS select the offsets.
import { createHash } from "node:crypto";
import { closeSync, cpSync, openSync, readSync, rmSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient, rpcs } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess, report, until } from "@quorate/tests-harness";

const seed = Number(process.env.SEED ?? 1);
const flipCount = Number(process.env.FLIPS ?? 1000);
/** Flips that no scrub has found are checked so many at a time, and one by one only if that fails. */
const batchSize = 50;
const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

type Flip = Readonly<{ offset: number; bit: number }>;

/** Bytes that depend only on the seed and the name. */
const drawn = (name: string, length: number): Buffer =>
  createHash("shake256", { outputLength: length }).update(`${seed} ${name}`).digest();

function toggle(path: string, { offset, bit }: Flip): void {
  const [file, byte] = [openSync(path, "r+"), Buffer.alloc(1)];
  readSync(file, byte, 0, 1, offset);
  writeSync(file, Uint8Array.of(byte.readUInt8() ^ (1 << bit)), 0, 1, offset);
  closeSync(file);
}

/** Small, compressible and incompressible values, with history, deletions, leases and users. */
async function fill(client: Client): Promise<void> {
  const generator = new DataGenerator(seed);
  for (let id = 1n; id <= 20n; id++) await client.call(rpcs.leaseGrant, { ID: id, TTL: 100_000n });
  for (let i = 0; i < 1500; i++) {
    const key = Buffer.from(`/registry/${drawn(`key ${i % 1000}`, 6).toString("hex")}`);
    await client.call(rpcs.put, {
      key,
      value: generator.value({ bytes: i % 10 === 0 ? generator.int(2000, 20_000) : generator.size(256) }),
      lease: BigInt(i % 7 === 0 ? 1 + (i % 20) : 0),
    });
    if (i % 13 === 0) await client.call(rpcs.deleteRange, { key });
  }
  await client.call(rpcs.compact, { revision: 300n, physical: true });
  for (const name of ["alice", "bob"]) await client.call(rpcs.userAdd, { name, password: name });
  await client.call(rpcs.roleAdd, { name: "reader" });
  await until("checksums for all records", async () => (await scrubbed(client)).uncheckedRecords === 0n);
}

async function scrubbed(client: Client) {
  await client.call(rpcs.scrub, {});
  const finished = async () => {
    const integrity = (await client.call(rpcs.integrityStatus, {})).members[0]?.integrity;
    return integrity?.scrubbing === false && integrity;
  };
  return until("the end of the scrub", finished, { everyMs: 10, failsOnError: true });
}

/** All that clients can read. */
async function digestOf(client: Client): Promise<string> {
  const latest = await client.call(rpcs.range, everything);
  const seen: unknown[] = [latest.kvs, latest.count, (await client.call(rpcs.hashKv, {})).hash];
  for (const revision of [300n, 700n, 1100n])
    seen.push((await client.call(rpcs.range, { ...everything, revision })).kvs);
  for (const { key } of latest.kvs) seen.push((await client.call(rpcs.range, { key, serializable: true })).kvs);
  for (const { ID } of (await client.call(rpcs.leaseLeases, {})).leases.toSorted((a, b) => Number(a.ID - b.ID))) {
    const { grantedTTL, keys } = await client.call(rpcs.leaseTimeToLive, { ID, keys: true });
    seen.push(ID, grantedTTL, keys);
  }
  seen.push((await client.call(rpcs.userList, {})).users, (await client.call(rpcs.roleList, {})).roles);
  seen.push((await client.call(rpcs.memberList, {})).members);
  const text = JSON.stringify(seen, (_, value) => (typeof value === "bigint" ? String(value) : value));
  return createHash("sha256").update(text).digest("hex");
}

await using member = await MemberProcess.prepare({
  flags: ["--auto-repair=false", "--log-level=error"],
  explained: ["corruption", "exit", /"level":"error"/],
});
const [data, pristine] = [join(member.directory, "data"), join(member.directory, "pristine")];
const database = join(data, "member/snap/db");

async function withMember<T>(
  work: (client: Client) => Promise<T>,
  signal: "SIGTERM" | "SIGKILL" = "SIGKILL",
): Promise<T> {
  member.start();
  try {
    await member.waitForPort(member.clientPort);
    await using client = createClient({ endpoints: [member.clientUrl] });
    return await work(client);
  } finally {
    await member.stop(signal);
  }
}

function restoreWith(flips: readonly Flip[]): void {
  rmSync(data, { recursive: true });
  cpSync(pristine, data, { recursive: true });
  for (const flip of flips) toggle(database, flip);
}

/** What a member that starts with these flips makes of them. */
async function judge(flips: readonly Flip[], expected: string): Promise<"harmless" | "refused" | "altered"> {
  restoreWith(flips);
  const check = async (client: Client) => {
    if ((await digestOf(client)) !== expected) return "altered";
    await client.call(rpcs.leaseRevoke, { ID: 1n });
    const { header } = await client.call(rpcs.put, { key: Buffer.from("later"), value: drawn("later", 100_000) });
    await client.call(rpcs.compact, { revision: header?.revision ?? 0n, physical: true });
    await client.call(rpcs.defragment, {});
    const { scrubError, repairs } = await scrubbed(client);
    return scrubError === "" && repairs === 0n ? "harmless" : "refused";
  };
  return withMember(check).catch(() => "refused");
}

await withMember(fill, "SIGTERM");
const expected = await withMember(digestOf, "SIGTERM");
cpSync(data, pristine, { recursive: true });
const { size } = statSync(database);
const flips = Array.from({ length: flipCount }, (_, at): Flip => {
  const bytes = drawn(`flip ${at}`, 5);
  return { offset: bytes.readUInt32LE() % size, bit: bytes.readUInt8(4) % 8 };
});

const unnoticed: Flip[] = [];
await withMember(async (client) => {
  // The start writes to the database. A flip must not be undone in a page that has changed meanwhile.
  const startMs = Date.now();
  await until("an idle database", () => Date.now() - Math.max(startMs, statSync(database).mtimeMs) > 7000);
  for (const flip of flips) {
    toggle(database, flip);
    const { scrubError } = await scrubbed(client);
    toggle(database, flip);
    if (scrubError === "") unnoticed.push(flip);
  }
  if ((await scrubbed(client)).scrubError !== "") throw new Error("the scrub fails although all flips were undone");
});

const problems: string[] = [];
for (let from = 0; from < unnoticed.length; from += batchSize) {
  const batch = unnoticed.slice(from, from + batchSize);
  if ((await judge(batch, expected)) === "harmless") continue;
  for (const flip of batch) {
    const verdict = await judge([flip], expected);
    if (verdict !== "harmless")
      problems.push(`bit ${flip.bit} at offset ${flip.offset} passes the scrub, and is ${verdict} later`);
  }
}
const counts = `${flipCount - unnoticed.length} detected by the next scrub, ${unnoticed.length - problems.length} harmless`;
report(`bit flips: SEED=${seed}, ${flipCount} flips in ${size} bytes: ${counts}`, ...problems);
