// Refusals of a member that has lost its data or its identity.
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { productVersion } from "@quorate/common/internal";
import { until } from "@quorate/tests-harness";
import { scratchDirectory } from "../../process/scratch.js";
import { dropEntries } from "../short-log.js";
import { expectHealthy, type Host, type Hosts, launchHosts, restoreAll, startAll, stopAll } from "../site.js";
import { corrupt, follow, named } from "./follow.js";
import { type Row, row, type Scene } from "./row.js";

export const segmentOf = (host: Host): string => globSync(host.path("wal/*.wal")).sort()[0] as string;
const corruptDatabase = (host: Host): void => corrupt(host.path("snap/db"), 47);
export const wayOut = (hasQuorum: boolean): string => (hasQuorum ? "have a quorum" : "cannot regain one");

type Loss = Pick<Row, "error" | "words"> & Readonly<{ flags?: string[]; cause(host: Host): unknown }>;

/** Their advice is the same replacement, which begins by moving the data away. */
export const losses: readonly Loss[] = [
  {
    error: "has already been bootstrapped",
    words: ["The cluster has seen this member run", wayOut(true), wayOut(false)],
    cause: (host) => host.remove(),
  },
  {
    error: "already been bootstrapped",
    words: [],
    flags: ["--initial-cluster-state=existing"],
    cause: (host) => host.remove(),
  },
  { error: "recover/log-behind-database", words: [], cause: (host) => host.remove("member/wal") },
  { error: "recover/log-lost", words: [], cause: (host) => writeFileSync(host.path("snap/log-outdated"), "") },
  { error: "wal/corrupt", words: ["Check the disk (see dmesg)."], cause: (host) => corrupt(segmentOf(host), 100) },
  {
    error: "wal/foreign",
    words: ["is the data directory of an etcd"],
    cause: (host) => cpSync(import.meta.filename, segmentOf(host)),
  },
  {
    error: "wal/missing-segment",
    words: ["If the file was moved"],
    cause: (host) => cpSync(segmentOf(host), segmentOf(host).replace(/\w\w(-\w+\.wal)$/, "09$1")),
  },
  {
    error: "mvcc/foreign-file",
    words: ["If the file is a snapshot"],
    cause: (host) => {
      host.remove("member/wal");
      cpSync(import.meta.filename, host.path("snap/db"));
    },
  },
  {
    error: "mvcc/corrupt",
    words: ["and start the member again: it rebuilds"],
    cause: (host) => {
      host.remove("member/wal");
      writeFileSync(host.path("snap/db"), readFileSync(host.path("snap/db")).subarray(0, 8192));
    },
  },
  {
    error: "recover/database-behind-log",
    words: [" is mounted. ", "belong to the same member"],
    flags: ["--auto-repair=false"],
    cause: (host) => dropEntries(host.data).then(() => host.remove("member/snap")),
  },
  {
    error: "recover/database-damaged",
    words: [],
    flags: ["--auto-repair=false"],
    cause: (host) => dropEntries(host.data).then(() => corruptDatabase(host)),
  },
  {
    error: "recover/log-of-other-database",
    words: [],
    cause: async (host) => {
      const [stranger] = await launchHosts(1);
      for (let term = 0; term < 2; term++) await startAll([stranger]);
      await stranger.stop();
      cpSync(stranger.path("snap/db"), host.path("snap/db"));
    },
  },
];

/** Without a quorum, a member with --join waits and says what else is needed. */
async function completeJoin({ host, hasQuorum }: Scene): Promise<void> {
  if (hasQuorum) return;
  const waiting = () => /"advice":"(Joining needs a quorum[^"]*)/.exec(host.process?.log ?? "")?.[1];
  await follow(await until("the reason why it waits", waiting), "lost for good", host);
}

/** They run one after another in one cluster. */
export const dataRows: readonly Row[] = [
  row("recover/repeated-repairs", "Then delete", async ({ host, refused }) => {
    const repairs = [1, 2, 3].map(() => ({ atMs: Date.now(), reason: "a test", version: productVersion }));
    writeFileSync(host.path("snap/db.integrity"), JSON.stringify({ repairs, repairCount: 3 }));
    corruptDatabase(host);
    rmSync(named(await refused(), /Then delete (\S+)/));
    await host.start();
  }),
  row("raft/log-lost", "mount it and start the member again", async ({ host, other, refused }) => {
    const unmount = host.copy();
    // The other member leads, and for long enough to remember what this one has acknowledged.
    await startAll([host]);
    await startAll([other], "--election-timeout=50000");
    await other.lead();
    await host.put("red");
    await host.stop();
    const mount = host.copy();
    unmount();
    await refused();
    mount();
    await startAll([host]);
    await startAll([other]);
  }),
  row("recover/log-lost", ["mount it, delete", "being rolled back or emptied"], async ({ host, refused }) => {
    writeFileSync(host.path("snap/log-outdated"), "");
    rmSync(named(await refused(), /delete (\S+)/));
    await host.start();
  }),
  row("recover/other-member", "If you have moved that member here", async ({ host, other, hasQuorum, refused }) => {
    await other.stop();
    host.remove();
    cpSync(other.data, host.data, { recursive: true });
    await other.start();
    await follow(await refused(), wayOut(hasQuorum), host);
  }),
  row("recover/log-behind-database", "no member has intact data, run", async ({ host, refused }) => {
    host.remove("member/wal");
    const [database = "", flag = ""] = named(await refused(), /"quorateutl snapshot restore (.*?)"/).split(" ");
    const copy = join(scratchDirectory(), "db");
    cpSync(database, copy);
    await stopAll(host.all);
    await Promise.all(host.all.map((one) => one.restore(copy, flag)));
    await startAll(host.all);
  }),
  row(
    "has run since then",
    ["stop all members, restore each", "restore the latest snapshot"],
    async ({ host, hasQuorum, refused }) => {
      await startAll([host]);
      const snapshot = await restoreAll(host.all as Hosts);
      const restoreAgain = () =>
        host
          .stop()
          .then(() => host.restore(snapshot))
          .then(() => refused());
      await restoreAgain();
      await stopAll(host.all);
      await Promise.all(host.all.map((one) => one.restore(snapshot)));
      await startAll(host.all);
      await expectHealthy(host.all);
      await follow(await restoreAgain(), wayOut(hasQuorum), host);
    },
  ),
  row("different-member-ids", "Compare the running members", async ({ host, other, hasQuorum, refused }) => {
    // Data format 1 has no checksums, so only the comparison finds an altered value.
    await stopAll(host.all);
    for (const one of host.all) one.remove();
    await startAll(host.all, "--max-data-format=1");
    for (const colour of ["precious", "red"]) await host.put(colour);
    await host.stop();
    corrupt(host.path("snap/db"), readFileSync(host.path("snap/db")).indexOf("precious"));
    const advice = await refused("--feature-gates=InitialCorruptCheck=true", "--auto-repair=false");
    await other.ctl(...named(advice, /with "quoratectl (.*?)"/).split(" "));
    await follow(advice, wayOut(hasQuorum), host);
  }),
  row("was interrupted", "with --join to complete it", async (scene) => {
    mkdirSync(scene.host.path("snap/lost.part"));
    await follow(await scene.refused(), "to complete it", scene.host);
    await completeJoin(scene);
  }),
  row("belong to", "Set --join to members of its own cluster", async (scene) => {
    const [stranger] = await launchHosts(1);
    mkdirSync(scene.host.path("snap/lost.part"));
    await scene.refused(stranger.joinFlag);
    await scene.host.start(scene.host.joinFlag);
    await completeJoin(scene);
  }),
];
