// node tests/compat/dist/stored/main.js DIRECTORY
//
// Writes the data sample of a release into a new directory (testdata/stored/README.md).
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess } from "@quorate/tests-harness";
import { responsesOf, runAgainst } from "./responses.js";

const login = "root:secret";
/** The lengths lie on both sides of those at which a value is compressed, read separately and kept apart. */
const valueLengths = [0, 2047, 2048, 17_000, 70_000];

/** Takes a base in the middle, so that a restore also has to replay the log. @returns the last revision. */
async function writeHistory(member: MemberProcess): Promise<number> {
  await using client = createClient({ endpoints: member.clientUrl });
  const data = new DataGenerator("stored");
  const put = (key: string, value: Uint8Array, lease = 0n) => client.bytes.put(Buffer.from(key), value, { lease });
  const { id: lease } = await client.leases.grant(1_000_000_000);
  for (const bytes of valueLengths) {
    await put(`/app/leased-${bytes}`, data.value({ kind: "text", bytes }), lease);
    await put(`/app/random-${bytes}`, data.bytes(bytes));
  }
  await client.bytes.put(Buffer.from([0xff, 0x00, 0xfe]), data.bytes(20));
  for (let step = 0; step < 110; step++) {
    const key = `/app/k${data.int(1, 30)}`;
    if (data.chance(0.15)) await client.text.delete(key);
    else await put(key, data.value({ kind: "kubernetes", bytes: data.int(300, 3000) }));
    if (step === 30) runAgainst(member, "backup", "now");
  }
  runAgainst(member, "compaction", "50");
  return Number((await put("/other", data.bytes(10))).header.revision);
}

function enableAuthentication(member: MemberProcess): void {
  for (const command of [
    `user add ${login}`,
    "user grant-role root root",
    "user add reader:secret",
    "role add reader",
    "role grant-permission reader --prefix read /app/",
    "user grant-role reader reader",
    "auth enable",
  ])
    runAgainst(member, ...command.split(" "));
}

const [, , output] = process.argv;
if (output === undefined) throw new Error("Name the directory for the sample.");
mkdirSync(output);
using backup = mkdtempDisposableSync(join(tmpdir(), "sample-"));
writeFileSync(join(backup.path, "key"), "ab".repeat(32), { mode: 0o600 });
mkdirSync(join(backup.path, "archive"));
await using member = await MemberProcess.launch({
  flags: [`--backup-url=file://${backup.path}/archive`, `--backup-key-file=${backup.path}/key`],
});
const revision = await writeHistory(member);
enableAuthentication(member);
for (const [name, text] of Object.entries(responsesOf(member, ["80", `${revision}`], login)))
  writeFileSync(join(output, name), text);
await sleep(6000); // `backup status` fails for a write that is not archived after five seconds.
runAgainst(member, `--user=${login}`, "backup", "status");
await member.stop("SIGKILL");
const data = join(member.directory, "data");
execFileSync("tar", ["czf", join(output, "data.tar.gz"), "--exclude=spare-room", "-C", data, "."]);
execFileSync("tar", ["czf", join(output, "archive.tar.gz"), "-C", backup.path, "archive"]);
