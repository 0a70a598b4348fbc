// Does what a refusal or `diagnose` says, and expects a healthy cluster.
import { randomBytes } from "node:crypto";
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, rpcs } from "@quorate/client";
import { productVersion } from "@quorate/common";
import { AlarmRequest_AlarmAction, AlarmType } from "@quorate/proto";
import { until } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { dropEntries } from "./short-log.js";
import { expectHealthy, type Host, launchHosts, prepareHosts, restoreAll, startAll, stopAll } from "./site.js";

/** The phrases of advice, with what an operator does for each. `host` needs the help, and `other` has its data. */
function actionsOf(host: Host, other: Host): [RegExp, (...groups: string[]) => unknown][] {
  let printed = "";
  const flagOf = ([, name = "", value]: string[]) => `--${name.toLowerCase().replaceAll("_", "-")}=${value}`;
  const startAsPrinted = () => host.start(...[...printed.matchAll(/^ETCD_(\w+)="(.*)"$/gm)].map(flagOf));
  return [
    [
      /run "quoratectl member remove" with its ID|remove it and/,
      async () => other.ctl("member", "remove", await other.idOf(host)),
    ],
    [new RegExp(`move the contents of ${host.data} away`), () => host.remove()],
    [
      /run "quoratectl (member add [^"]+)"/,
      async (words) => {
        printed = await other.ctl(...words.split(" "));
      },
    ],
    [/start it with the settings that this prints/, startAsPrinted],
    [
      /Start the member with --join|Set --join to the client URLs of other|remove --force-new-cluster/,
      () => host.start(host.joinFlag),
    ],
    [
      /add a new one|add new members with empty data directories/,
      () => {
        host.remove();
        return host.start(host.joinFlag);
      },
    ],
    [/save a snapshot of member m1/, () => other.ctl("snapshot", "save", join(scratchDirectory(), "snapshot"))],
    [/stop them|stop all members/, () => stopAll(host.all)],
    [/once with --force-new-cluster|force a new cluster/, () => startAll([other], "--force-new-cluster")],
    [/delete \S+(member\/snap\/db\.integrity)/, (path) => host.remove(path)],
    [/start the member again|Restart it|Start member m\d again|restart one member/, () => startAll([host])],
    [/Run: (member repair \w+)/, (words) => other.ctl(...words.split(" "))],
  ];
}

/** Carries out the sentence of the advice that has these words. */
async function follow(advice: string, words: string, host: Host): Promise<void> {
  const sentence = advice.split(/(?<=\.) (?=[A-Z])/).find((one) => one.includes(words)) ?? "";
  const steps = actionsOf(host, host.all[0] as Host).flatMap(([phrase, act]) => {
    const found = phrase.exec(sentence);
    return found === null ? [] : [{ at: found.index, run: () => act(...found.slice(1)) }];
  });
  expect(steps, `"${words}" in: ${advice}`).not.toEqual([]);
  for (const { run } of steps.sort((a, b) => a.at - b.at)) await run();
}

const pathOf = ({ data }: Host, path: string): string => join(data, "member", path);
const corrupt = (path: string, at: number): void => writeFileSync(path, readFileSync(path).fill(0x55, at, at + 1));
const corruptDatabase = (host: Host): void => corrupt(pathOf(host, "snap/db"), 47);

type Row = Readonly<{ error: string; flags?: (host: Host) => string[]; cause(host: Host): unknown }>;
const withoutRepair = () => ["--auto-repair=false"];

/** The first row needs the member's initial ID. */
const lostData: readonly Row[] = [
  { error: "has already been bootstrapped", cause: (host) => host.remove() },
  {
    error: "already been bootstrapped",
    cause: (host) => host.remove(),
    flags: () => ["--initial-cluster-state=existing"],
  },
  { error: "recover/log-behind-database", cause: (host) => host.remove("member/wal") },
  { error: "recover/log-lost", cause: (host) => writeFileSync(pathOf(host, "snap/log-outdated"), "") },
  { error: "wal/corrupt", cause: (host) => corrupt(globSync(pathOf(host, "wal/*.wal"))[0] as string, 100) },
  {
    error: "recover/database-behind-log",
    flags: withoutRepair,
    cause: (host) => dropEntries(host.data).then(() => host.remove("member/snap")),
  },
  {
    error: "recover/database-damaged",
    flags: withoutRepair,
    cause: (host) => dropEntries(host.data).then(() => corruptDatabase(host)),
  },
];

const wrongSettings: readonly (Row & { words: string })[] = [
  { error: "was interrupted", words: "to complete it", cause: (host) => mkdirSync(pathOf(host, "snap/lost.part")) },
  {
    error: "lists only its own",
    words: "Set --join",
    cause: (host) => host.remove(),
    flags: (host) => [`--join=${host.clientUrl}`],
  },
  {
    error: "needs a log",
    words: "To join",
    cause: (host) => host.remove(),
    flags: (host) => [host.joinFlag, "--force-new-cluster"],
  },
];

async function adviceFor({ error, flags, cause }: Row, host: Host): Promise<string> {
  await host.stop();
  await cause(host);
  const refusal = await host.refusal(...(flags?.(host) ?? []));
  expect(refusal.error).toContain(error);
  return refusal.advice;
}

async function findingAt({ clientUrl }: Host, kind: string): Promise<string | undefined> {
  await using client = createClient({ endpoints: clientUrl });
  return (await client.call(rpcs.diagnose, {})).findings.find((finding) => finding.kind === kind)?.advice;
}

const remedyAt = (host: Host, kind: string) => until(`the finding ${kind}`, () => findingAt(host, kind));
const untilGone = (host: Host, kind: string) =>
  until(`the end of ${kind}`, async () => (await findingAt(host, kind)) === undefined);

describe.each([
  { others: "have a quorum", size: 3 },
  { others: "cannot regain one", size: 2 },
])("while the other members $others", ({ others, size }) => {
  it("the advice after each loss of data works", async () => {
    const hosts = await launchHosts(size);
    for (const row of lostData) {
      await follow(await adviceFor(row, hosts[1]), others, hosts[1]);
      await expectHealthy(hosts);
    }
  });

  it("the advice after a second restore works", async () => {
    const hosts = await launchHosts(size);
    const snapshot = await restoreAll(hosts);
    const row: Row = { error: "has run since then", cause: (host) => host.restore(snapshot) };
    await follow(await adviceFor(row, hosts[1]), others, hosts[1]);
    await expectHealthy(hosts);
  });

  it("the advice for settings that cannot complete a join works", async () => {
    const hosts = await launchHosts(size);
    const [, host] = hosts;
    for (const row of wrongSettings) {
      await follow(await adviceFor(row, host), row.words, host);
      if (size === 2) {
        const waiting = () => /"advice":"(Joining needs a quorum[^"]*)/.exec(host.process?.log ?? "")?.[1];
        await follow(await until("the reason why it waits", waiting), "lost for good", host);
      }
      await expectHealthy(hosts);
    }
  });

  it("the advice after repeated repairs works", async () => {
    const hosts = await launchHosts(size);
    const repairs = [1, 2, 3].map(() => ({ atMs: Date.now(), reason: "a test", version: productVersion }));
    const cause = (host: Host): void => {
      writeFileSync(pathOf(host, "snap/db.integrity"), JSON.stringify({ repairs, repairCount: 3 }));
      corruptDatabase(host);
    };
    await follow(await adviceFor({ error: "recover/repeated-repairs", cause }, hosts[1]), "Then delete", hosts[1]);
    await expectHealthy(hosts);
  });

  it("the remedies of diagnose for a member that is down work", async () => {
    const hosts = await launchHosts(size);
    const [first, host] = hosts;
    const kind = size === 3 ? "member-away" : "no-leader";
    for (const words of size === 3 ? ["Restart it", "permanently lost"] : ["Start member", "Then save"]) {
      await host.stop();
      await follow(await remedyAt(first, kind), words, host);
      await expectHealthy(hosts);
      await untilGone(first, kind);
    }
  });

  it("the remedies of diagnose for corruption work", async () => {
    const hosts = await launchHosts(size);
    const [first, host] = hosts;
    await using client = createClient({ endpoints: first.clientUrl });
    const memberID = BigInt(`0x${await first.idOf(host)}`);
    await client.call(rpcs.alarm, { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID });
    await follow(await remedyAt(first, "different-data"), "Run:", host);
    await host.put("precious");
    await host.stop();
    corrupt(pathOf(host, "snap/db"), readFileSync(pathOf(host, "snap/db")).indexOf("precious"));
    await startAll([host], "--auto-repair=false", "--scrub-interval=1s");
    await follow(await remedyAt(first, "corrupt-database"), "Run:", host);
    await expectHealthy(hosts, "precious");
  });
});

it("the advice for a single member without a log works", async () => {
  const hosts = await launchHosts(1);
  const advice = await adviceFor(lostData[2] as Row, hosts[0]);
  const [, database = "", flag = ""] = /run "quorateutl snapshot restore (\S+) (\S+)"/.exec(advice) ?? [];
  const copy = join(scratchDirectory(), "db");
  cpSync(database, copy);
  await hosts[0].restore(copy, flag);
  await hosts[0].start();
  await expectHealthy(hosts);
});

it("the remedy of diagnose for the old data format and the advice for a removed member work", async () => {
  const hosts = await prepareHosts(3);
  const [first, second, third] = hosts;
  const removed = await third.start("--max-data-format=1");
  await startAll([first, second]);
  await first.put("red");
  await expectHealthy(hosts);
  await first.ctl("member", "remove", await first.idOf(third));
  await follow(await remedyAt(first, "old-data-format"), "If there will be none", second);
  await untilGone(first, "old-data-format");
  await removed.exit;
  const { advice } = JSON.parse(removed.log.split("\n").find((line) => line.includes("must be removed")) ?? "");
  await follow(advice, "To join the cluster again", third);
  await expectHealthy(hosts);
});

it("the remedy of diagnose for a full quota works", async () => {
  const hosts = await prepareHosts(1);
  const [host] = hosts;
  await startAll(hosts, "--quota-backend-bytes=2000000");
  await host.put("red");
  await using client = createClient({ endpoints: host.clientUrl });
  const isRefused = () =>
    client.text.put("unneeded", randomBytes(100_000).toString("base64")).then(
      () => false,
      () => true,
    );
  await until("a refused write", isRefused);
  const [, commands = ""] =
    /^Delete unneeded keys, then run: ([^.]+)/.exec(await remedyAt(host, "quota-reached")) ?? [];
  const { revision } = JSON.parse(await host.ctl("del", "unneeded", "-w", "json")).header;
  for (const command of commands.split(", "))
    await host.ctl(...command.replace("compaction", `$& ${revision}`).split(" "));
  await expectHealthy(hosts);
  await untilGone(host, "near-quota");
});
