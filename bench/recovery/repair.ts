// The time of a scrub and of a repair: `pnpm bench repair [--megabytes 2000]`. Prints one line of JSON.
// Three members hold random values, so nothing is gained by compression. One bit of a follower's database is
// flipped. The repair lasts from the failed read of that value until the member serves it again.
import { deepEqual, ok } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { closeSync, openSync, readSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Client, createClient, rpcs } from "@quorate/client";
import { Cluster, type MemberProcess, until } from "@quorate/tests-harness";

const { values } = parseArgs({ options: { megabytes: { type: "string", default: "2000" } } });
const valueBytes = 16_000;
const putsPerTransaction = 64;
const patience = { timeoutMs: 600_000 };
const precious = { key: Buffer.from("precious"), value: randomBytes(600) };
const secondsSince = (startMs: number): number => Math.round((performance.now() - startMs) / 100) / 10;

async function fill(client: Client): Promise<void> {
  await client.call(rpcs.put, precious, patience);
  for (let next = 0; next * valueBytes < Number(values.megabytes) * 1e6;) {
    const keys = Array.from({ length: putsPerTransaction }, () => Buffer.from(`key/${next++}`));
    await client.transact((view) => keys.map((key) => view.put(client.bytes, key, randomBytes(valueBytes))));
  }
}

/** The value was written first, so it lies near the beginning of the file. */
function flipValue(path: string): void {
  const [file, bytes] = [openSync(path, "r+"), Buffer.alloc(64_000_000)];
  readSync(file, bytes, 0, bytes.length, 0);
  const at = bytes.indexOf(precious.value.subarray(300, 316));
  ok(at > 0, "the value is in the file");
  writeSync(file, Uint8Array.of(bytes.readUInt8(at) ^ 1), 0, 1, at);
  closeSync(file);
}

/** Puts 50 times a second until `work` ends. A failed put fails the benchmark. */
async function slowestPutMs(client: Client, work: Promise<unknown>): Promise<number> {
  let [isOver, slowest] = [false, 0];
  void work.finally(() => {
    isOver = true;
  });
  for (; !isOver; await sleep(20)) {
    const startMs = performance.now();
    await client.call(rpcs.put, { key: Buffer.from("meanwhile") });
    slowest = Math.max(slowest, performance.now() - startMs);
  }
  return Math.round(slowest);
}

await using cluster = await new Cluster({ size: 3, flags: ["--quota-backend-bytes=100000000000"] }).launch();
await using first = createClient({ endpoints: [(cluster.members[0] as MemberProcess).clientUrl] });
await fill(first);
const { members } = await first.call(rpcs.integrityStatus, {});
const followerName = members.findLast(({ leader, memberName }) => !leader && memberName !== "m1")?.memberName;
const follower = cluster.members.find(({ name }) => name === followerName) as MemberProcess;
const database = join(follower.directory, "data/member/snap/db");
await using client = createClient({ endpoints: [follower.clientUrl] });
const integrity = async () => (await client.call(rpcs.integrityStatus, {})).members[0]?.integrity;

await client.call(rpcs.range, { key: precious.key }, patience);
const scrubStartMs = performance.now();
await client.call(rpcs.scrub, {});
await until("the scrub", async () => (await integrity())?.scrubbing === false, { withinMs: patience.timeoutMs });
const scrubSeconds = secondsSince(scrubStartMs);

await follower.stop("SIGTERM", 60_000);
follower.explain("corruption", "restart");
flipValue(database);
follower.start();
await client.call(rpcs.range, { key: Buffer.from("absent") }, patience);
const repairStartMs = performance.now();
const served = until("the repair", () => client.call(rpcs.range, { key: precious.key }, { timeoutMs: 200 }), {
  withinMs: patience.timeoutMs,
});
const putMsMax = await slowestPutMs(first, served);
const repairSeconds = secondsSince(repairStartMs);
deepEqual(Buffer.from((await served).kvs[0]?.value ?? []), precious.value);
deepEqual((await integrity())?.repairs, 1n);
const gigabytes = Math.round(statSync(database).size / 1e7) / 100;
console.log(JSON.stringify({ gigabytes, scrubSeconds, repairSeconds, putMsMax }));
