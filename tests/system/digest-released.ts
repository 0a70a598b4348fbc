// Version 0.3.0 keeps no digest of users, roles and leases. What it changes after a rollback must not look like a lost write.
import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { MemberProcess, memberBinary, until } from "@quorate/tests-harness";
import { ready, run, temporaryDirectory } from "./binary/processes.ts";

const released = releasedBinaryOrSkip("7a08ae16", "the digest across a rollback");
const current = memberBinary();

test("the digest survives upgrades and rollbacks", async (t) => {
  using work = temporaryDirectory();
  const data = join(work.path, "data");
  const database = join(data, "member/snap/db");
  type Session = (ctl: (command: string) => Promise<string>, member: MemberProcess) => Promise<unknown>;

  /** Runs a single member. The harness fails if it reports corruption or rebuilds its database. */
  async function runAs(binary: string, session: Session, ...flags: string[]): Promise<void> {
    await using member = await MemberProcess.launch({
      binary,
      flags: [`--data-dir=${data}`, "--bcrypt-cost=4", ...flags],
    });
    await member.waitForLog(ready);
    const program = [
      join(dirname(current), "quoratectl"),
      `--endpoints=${member.clientUrl}`,
      "--user=root:secret",
      "--dial-timeout=60s",
      "--command-timeout=60s",
    ];
    await session((command) => run([...program, ...command.split(" ")]), member);
    await member.stop();
  }

  let [round, lease] = [0, ""];
  /** Checks what the last round has left, and changes each table. */
  const change: Session = async (ctl) => {
    await ctl("scrub");
    if (round > 0) {
      assert.match(await ctl(`user get user${round}`), /Roles: app/);
      await ctl(`role revoke-permission app permitted${round}`);
      await ctl(`lease revoke ${lease}`);
    }
    round++;
    await ctl(`user add user${round}:secret`);
    await ctl(`user grant-role user${round} app`);
    await ctl(`role grant-permission app read permitted${round}`);
    lease = (await ctl("lease grant 3600")).split(" ")[1] ?? "";
    await ctl("scrub");
  };

  await runAs(released, async (ctl, member) => {
    for (const command of ["role add app", "user add root:secret", "auth enable"]) await ctl(command);
    const metrics = async () => (await fetch(`${member.clientUrl}/metrics?quorate`)).text();
    await until("data format 2", async () => /^quorate_mvcc_converted 1/m.test(await metrics()));
    await change(ctl, member);
  });
  await runAs(current, change);

  const rollbacks: Record<string, () => Promise<void>> = {
    "changes users, roles and leases": () => runAs(released, change),
    "changes them, defragments and is killed": () =>
      runAs(released, async (ctl, member) => {
        await ctl("defrag");
        await change(ctl, member);
        await member.stop("SIGKILL");
      }),
    "forces a new cluster": () => runAs(released, change, "--force-new-cluster"),
  };
  for (const [name, rollBack] of Object.entries(rollbacks)) {
    await t.test(`this version accepts the data after 0.3.0 ${name}`, async () => {
      await rollBack();
      await runAs(current, change);
    });
  }

  await t.test("a lost write that brings back a revoked permission is then found, and not by 0.3.0", async () => {
    const before = readFileSync(database);
    await runAs(current, (ctl) => ctl(`role grant-permission app write permitted${round}`));
    const after = readFileSync(database);
    const pageBytes = after.readUInt16BE(16);
    const at = pageBytes * Math.floor(after.indexOf(`permitted${round}`) / pageBytes);
    before.copy(after, at, at, at + pageBytes);
    writeFileSync(database, after);
    cpSync(data, `${data}.copy`, { recursive: true });
    const mayRead = /KV Read:\s+permitted/;
    await runAs(released, async (ctl) => assert.match(await ctl("role get app"), mayRead));
    rmSync(data, { recursive: true });
    cpSync(`${data}.copy`, data, { recursive: true });
    await runAs(current, async (ctl, member) => {
      member.explain("corruption");
      assert.match(member.log, /a write to the users, roles, leases, members or alarms was lost/);
      assert.doesNotMatch(await ctl("role get app"), mayRead);
    });
  });
});
