// Refusals during a migration. Each row gets a cluster of real etcd members.
import { mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { RealClock, silentLogger } from "@quorate/common";
import { convertInThread, readMigration, writeMigration } from "@quorate/datadir";
import { MemberProcess, until } from "@quorate/tests-harness";
import { lockDirectory } from "@quorate/wal";
import { expect } from "vitest";
import { scratchDirectory } from "../../process/scratch.js";
import { etcdBinary, type Host, runTool, startAll } from "../site.js";
import { follow, named } from "./follow.js";
import { moveAway, ownMounts } from "./host-rows.js";
import { add, existing } from "./new-member-rows.js";
import { type Row, row } from "./row.js";

const migrate = "--migrate-from-etcd";
const ports = { clock: new RealClock(), logger: silentLogger };
const quotaIn = (advice: string): string => `--quota-backend-bytes=${named(advice, /at least (\d+)/)}`;

/** The member's data directory is etcd's. */
export const conversionRows: readonly Row[] = [
  row("is the data directory of an etcd member", "To convert it in place", async ({ host, refused }) => {
    await host.start(named(await refused(), /start with (\S+)/));
  }),
  row("not a database of Quorate but of etcd", "in place, start with its --wal-dir", async ({ host, refused }) => {
    const log = join(scratchDirectory(), "wal");
    renameSync(host.path("wal"), log);
    await host.start(`--wal-dir=${log}`, named(await refused(migrate), /--wal-dir and (\S+)/));
  }),
  row("from etcd was interrupted", " to complete it.", async ({ host, refused }) => {
    await convertInThread({ kind: "directory", dataDir: host.data, walDir: undefined });
    mkdirSync(host.path("wal/ffffffffffffffff-ffffffffffffffff.wal")); // The last step removes this guard.
    await host.start(named(await refused(), /with (\S+)/));
  }),
  row("is migrating from etcd", "The setting can be removed after", async ({ host, refused }) => {
    await convertInThread({ kind: "directory", dataDir: host.data, walDir: undefined });
    await host.start(named(await refused(), /with (\S+)/));
  }),
  row("etcd is still running", "Stop etcd, then start", async ({ host, refused }) => {
    await using etcd = await MemberProcess.launch({ binary: etcdBinary, flags: [`--data-dir=${host.data}`] });
    await until("etcd to open its files", () => /restarting (local )?member/.test(etcd.log));
    await refused(migrate);
    await etcd.stop();
    await host.start(migrate);
  }),
  row("another Quorate process", "Stop that process", async ({ host, refused }) => {
    const lock = await lockDirectory(host.path(""), ports);
    await refused(migrate).finally(() => lock.release());
    await host.start(migrate);
  }),
  row("left from an earlier conversion", "Move it away.", async ({ host, refused }) => {
    mkdirSync(host.path("snap/etcd-backup"));
    await refused(migrate);
    moveAway(host.path("snap/etcd-backup"));
    await host.start(migrate);
  }),
  row("is missing", ["Check --data-dir and --wal-dir.", "If that fails"], async ({ host, refused }) => {
    const putBack = moveAway(host.path("snap/db"));
    await refused(migrate);
    putBack();
    host.binary = etcdBinary;
    await host.start();
  }),
  row("would take", "Start this member with a --quota-backend-bytes", async ({ host, refused }) => {
    await host.start(migrate, quotaIn(await refused(migrate, "--quota-backend-bytes=1000")));
  }),
  row("migration/stopped", "against an etcd member", async ({ host, other, hasQuorum, refused }) => {
    await convertInThread({ kind: "directory", dataDir: host.data, walDir: undefined });
    const database = host.path("snap/db");
    writeMigration(database, { etcdReleases: [], ...readMigration(database), stoppedBecause: "a test" });
    const advice = await refused(migrate);
    if (!hasQuorum) await startAll([other], named(advice, /one etcd member with (\S+),/));
    await follow(advice, hasQuorum ? "Then replace" : "have no quorum", host, [migrate]);
  }),
];

/** It needs user namespaces. */
export const fullConversionRow = row("not enough free space", "Free some space", async ({ host, refused }) => {
  const run = await ownMounts(host);
  const snap = host.path("snap");
  run(`cd ${snap}; mount -t tmpfs -o size=1m,mode=700 none ${snap}; cp --sparse=always * ${snap}`);
  await refused(migrate);
  run(`mount -o remount,size=1g ${snap}`);
  await host.start(migrate);
});

async function joinAsLearner(host: Host, other: Host, ...flags: string[]): Promise<void> {
  await startAll([host], existing, migrate, ...flags);
  await other.ctl("member", "promote", await other.idOf(host));
}

/** The cluster does not list the member yet. */
export const etcdJoinRows: readonly Row[] = [
  row(
    "cannot be bootstrapped with it",
    'cluster with "etcdctl member add --learner"',
    async ({ host, other, refused }) => {
      await refused();
      await add(host, "--learner");
      await joinAsLearner(host, other);
    },
  ),
  row("--join does not support", "without --join", async ({ host, other, refused }) => {
    await refused(host.joinFlag);
    await add(host, "--learner");
    await joinAsLearner(host, other);
  }),
  row("is not set", "To join this cluster, run", async ({ host, other, refused }) => {
    await add(host, "--learner");
    const command = named(await refused(existing), /run "quoratectl (.*?)"/);
    const check = runTool("quoratectl", `--endpoints=${other.clientUrl}`, ...command.split(" "));
    const report = await check.catch(({ stdout }: { stdout: string }) => stdout);
    expect(report.match(/^unsafe.*/gm)).toEqual([expect.stringContaining("has never started")]);
    await joinAsLearner(host, other);
  }),
  row("migration/over-quota", "Its data is intact", async ({ host, other, refused }) => {
    await add(host, "--learner");
    await joinAsLearner(host, other, quotaIn(await refused(existing, migrate, "--quota-backend-bytes=1000")));
  }),
];
