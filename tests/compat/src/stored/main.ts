// node tests/compat/dist/stored/main.js DIRECTORY
//
// Writes the data sample of a release into a new directory (testdata/stored/README.md).
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, globSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess, until } from "@quorate/tests-harness";
import { responsesOf, runAgainst } from "./responses.js";

const root = { user: "root", password: "secret" };
const login = `${root.user}:${root.password}`;
/** The lengths lie on both sides of those at which a value is compressed, read separately and kept apart. */
const valueLengths = [0, 2047, 2048, 17_000, 70_000];

/** Takes a base in the middle, so that a restore also has to replay the log. */
async function writeHistory(member: MemberProcess): Promise<void> {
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
    if (step === 20) runAgainst(member, "quota", "set", "/app/", "--bytes=10MiB", "--keys=1000");
    if (step === 30) runAgainst(member, "backup", "now");
    if (step === 40) runAgainst(member, "config", "set", "quota-backend-bytes", "3GiB");
  }
  runAgainst(member, "compaction", "50");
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

/**
 * Kills the member once the archive has a last write, and before a checkpoint has it, so that a start needs the WAL.
 * @returns the revision of that write.
 */
async function killAfterWrite(member: MemberProcess, archive: string): Promise<bigint> {
  await using client = createClient({ endpoints: member.clientUrl, credentials: root });
  const { revision } = (await client.text.put("/other", "last")).header;
  const isArchived = () => globSync(`v1/log/*/*-r${revision}-*.qb`, { cwd: archive }).length > 0;
  await until("the upload of the last write", isArchived);
  await member.stop("SIGKILL");
  return revision;
}

const [, , output] = process.argv;
if (output === undefined || existsSync(output)) throw new Error("Name a new directory for the sample.");
using work = mkdtempDisposableSync(join(tmpdir(), "sample-"));
const [sample, archive, key] = [join(work.path, "sample"), join(work.path, "archive"), join(work.path, "key")];
for (const directory of [sample, archive]) mkdirSync(directory);
writeFileSync(key, "ab".repeat(32), { mode: 0o600 });
await using member = await MemberProcess.launch({
  flags: [`--backup-url=file://${archive}`, `--backup-key-file=${key}`, "--backup-max-lag=200ms"],
});
await writeHistory(member);
enableAuthentication(member);
const revision = await killAfterWrite(member, archive);
const data = join(member.directory, "data");
execFileSync("tar", ["czf", join(sample, "data.tar.gz"), "--exclude=spare-room", "-C", data, "."]);
execFileSync("tar", ["czf", join(sample, "archive.tar.gz"), "-C", work.path, "archive"]);
// Asking before the kill would leave time for the checkpoint. A lost last write makes the hash of its revision fail.
member.start();
await member.waitForLog("ready to serve client requests", 2);
for (const [name, text] of Object.entries(responsesOf(member, ["80", `${revision}`], login)))
  writeFileSync(join(sample, name), text);
cpSync(sample, output, { recursive: true });
