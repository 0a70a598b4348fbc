// `log`, `diff` and `restore` on a timeline that two clusters have continued, as after a disk was cloned.
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createClient, rpcs } from "@quorate/client";
import { MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BackupWorkspace } from "./backup-source.js";

const work = new BackupWorkspace();
const inWork = (name: string): string => join(work.directory, name);
const forked = `--archive=file://${inWork("forked")}`;
/** One branch has more revisions, and the other has more log entries. */
const branches = [
  { values: ["long3", "long4", "long5", "long6"], leases: 0 },
  { values: ["short3"], leases: 10 },
];
let member: MemberProcess;

/** Replaces the files but keeps the directories, by whose inodes a member recognizes a copy of its disk. */
function rollBack(directory: string, copy: string): void {
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isFile()) rmSync(join(entry.parentPath, entry.name));
  }
  cpSync(copy, directory, { recursive: true });
}

beforeAll(async () => {
  member = await MemberProcess.launch({ flags: work.memberFlags });
  await work.firstBase(member);
  await work.output(member, "put", "a", "common");
  await work.archived(member, 2n);
  await member.stop();
  const directories = [join(member.directory, "data"), inWork("archive")];
  for (const [n, directory] of directories.entries()) cpSync(directory, inWork(`copy${n}`), { recursive: true });
  for (const { values, leases } of branches) {
    if (member.isRunning) await member.stop();
    for (const [n, directory] of directories.entries()) rollBack(directory, inWork(`copy${n}`));
    member.start();
    await member.waitForPort(member.clientPort);
    await using client = createClient({ endpoints: member.clientUrl, timeoutMs: 60_000 });
    for (let n = 0; n < leases; n++) await client.call(rpcs.leaseGrant, { TTL: 3600n });
    for (const value of values) await client.text.put("a", value);
    await work.archived(member, BigInt(2 + values.length));
    cpSync(inWork("archive"), inWork("forked"), { recursive: true });
  }
}, 300_000);

afterAll(async () => {
  await member.dispose();
  work[Symbol.dispose]();
});

const valuesOf = async (...words: string[]) =>
  (await work.output(member, "log", "a", forked, ...words)).match(/\w+$/gm);

describe("a forked timeline", { timeout: 300_000 }, () => {
  it("is read only up to the fork, or on the branch that is named", async () => {
    const refused = await work.ctl(member, "restore", "a", "--rev=3", forked);
    expect(refused).toMatchObject({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining("two clusters have written"),
    });
    expect(refused.stderr).not.toContain("--to-");
    const stderr = refused.stderr.replace(/; the restore is incomplete, and nothing was changed.*/, "");
    expect(await work.ctl(member, "log", "a", forked)).toEqual({ ...refused, stderr });
    expect(await valuesOf("--rev=..2")).toEqual(["common"]);

    const [one = "", two = ""] = refused.stderr.match(/--timeline=\w+\/\d/g) ?? [];
    const [long, short] = (await valuesOf(one))?.includes("long3") ? [one, two] : [two, one];
    expect(await valuesOf(long)).toEqual(["long6", "long5", "long4", "long3", "common"]);
    expect(await valuesOf(short)).toEqual(["short3", "common"]);
    expect(await valuesOf(long, "--rev=4..5")).toEqual(["long5", "long4"]);
    expect(await valuesOf(long, "--rev=6..")).toEqual(["long6"]);
    expect(await work.output(member, "diff", "a", "--from=2", forked, short)).toContain("\n-common\n+short3\n");
    expect(await work.ctl(member, "restore", "a", "--rev=5", forked, short)).toMatchObject({ code: 1, stdout: "" });
    await work.output(member, "restore", "a", "--rev=5", forked, long);
    expect(await work.output(member, "get", "a")).toBe("a\nlong5\n");
  });
});
