// A member deletes, replaces and moves no file of an operator, in any of its directories and at any step of its life.
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { checkoutLauncher } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { expectHealthy, type Host, launchHosts, prepareHosts, startAll, under } from "./site.js";

const names = [
  ...["notes.txt", ".touch", "saved.db", "db.bak", "db.tmp", "db.backup-1", "db.damaged", "report.tmp", "old/db"],
  ...["monday.snap.db", "0000000000000009.snap.db", "0000000000000000-0000000000000000.wal.bak"],
];

/** Puts files into every directory of the member. @returns a function that expects them unchanged. */
function plant(host: Host): () => void {
  const paths = ["..", ".", "snap", "wal", "wal.tmp"].flatMap((place) =>
    names.map((name) => host.path(`${place}/${name}`)),
  );
  const contents = paths.map((path) => [path, randomUUID()] as const);
  for (const [path, text] of contents) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  return () =>
    expect(contents.filter(([path, text]) => !existsSync(path) || readFileSync(path, "utf8") !== text)).toEqual([]);
}

/** Starts the member, which gets SIGTERM when it logs the text. */
async function stopAt(text: string, host: Host): Promise<void> {
  const preload = join(import.meta.dirname, "signal-at.cjs");
  host.binary = under(`env NODE_OPTIONS='--require ${preload}' SIGNAL_AT='${text}' SIGNALS=SIGTERM`, checkoutLauncher);
  expect(await (await host.start()).exit, text).toMatchObject({ signal: "SIGTERM" });
  host.binary = undefined;
}

it("keeps them at a failure, at a signal in each step of a start, and when it stops or is killed", async () => {
  const [host] = await prepareHosts(1);
  const expectKept = plant(host);
  await host.rejection("--initial-cluster-state=existing");
  expectKept();
  for (const step of ["lock", "ask", "bootstrap", "open"]) {
    await stopAt(`"step":"${step}"`, host);
    expectKept();
  }
  await stopAt("ready to serve client requests", host);
  await stopAt('"step":"resume"', host);
  await startAll([host], "--force-new-cluster");
  await host.put("red");
  await host.ctl("defrag");
  await host.process?.stop("SIGKILL");
  await startAll([host]);
  await expectHealthy([host]);
  await host.stop();
  expectKept();
  expect(host.process?.log).toMatch(/kept a file that may be an operator's copy.*0000000000000009\.snap\.db/);
});

it.each(["SIGTERM", "SIGINT", "SIGHUP"] as const)(
  "keeps data that returns while a first --join waits (%s)",
  async (signal) => {
    const log = join(scratchDirectory(), "wal");
    const [host] = await launchHosts(1, undefined, `--wal-dir=${log}`);
    const [absent] = await prepareHosts(1);
    await host.stop();
    const putBack = host.copy();
    host.remove();
    renameSync(log, `${log}.away`);
    const waiting = await host.start(`--wal-dir=${log}`, `--join=${absent.clientUrl}`);
    await waiting.waitForLog("waiting to join the cluster");
    putBack();
    await waiting.stop(signal as "SIGTERM");
    renameSync(`${log}.away`, log);
    expect(existsSync(host.path("snap/db"))).toBe(true);
    await startAll([host], `--wal-dir=${log}`);
    await expectHealthy([host]);
  },
);

it("keeps them through two repairs, a replacement and a snapshot from the leader", async () => {
  const flags = ["--snapshot-count=2", "--snapshot-catchup-entries=1"];
  const hosts = await launchHosts(3, undefined, ...flags);
  const [, , last] = hosts;
  const expectKept = plant(last);
  for (const corruption of ["first", "second"]) {
    await last.stop();
    writeFileSync(last.path("snap/db"), corruption.repeat(2000));
    await startAll([last], ...flags);
    expect(readFileSync(last.path("snap/db.damaged.latest"), "utf8")).toContain(corruption);
    expectKept();
  }
  await last.stop();
  last.remove("member/wal/0000000000000000-0000000000000000.wal");
  await startAll([last], last.joinFlag, ...flags);
  await expectHealthy(hosts);
  expect(last.process?.log).toContain("moved the files of the replaced member aside");
  await last.stop();
  expectKept();
});
