// Refusals of a member that has never run. Each row gets a cluster of its own, which does not list the member yet.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findFreePort } from "@quorate/tests-harness";
import { scratchDirectory } from "../../process/scratch.js";
import { type Host, launchHosts, startAll, stopAll } from "../site.js";
import { follow, named } from "./follow.js";
import { ownMounts } from "./host-rows.js";
import { type Row, row } from "./row.js";

export const existing = "--initial-cluster-state=existing";

export function add(host: Host, ...flags: string[]): Promise<string> {
  return (host.all[0] as Host).ctl("member", "add", host.name, `--peer-urls=${host.peerUrl}`, ...flags);
}

function wrongLogin(error: string, words: string, password: string | Buffer | undefined, hasUser = true): Row {
  return row(error, words, async ({ host, other, refused }) => {
    await other.ctl("user", "add", "root:right");
    await other.ctl("auth", "enable");
    const file = join(scratchDirectory(), "password");
    const login = ["--join-user=root", `--join-password-file=${file}`];
    if (password !== undefined) writeFileSync(file, password);
    await refused(host.joinFlag, ...(hasUser ? login : []));
    writeFileSync(file, "right");
    await startAll([host], host.joinFlag, ...login);
    await other.ctl("--user=root:right", "auth", "disable");
  });
}

export const newMemberRows: readonly Row[] = [
  row("lists only its own", "Set --join to the client URLs of other", async ({ host, refused }) => {
    await follow(await refused(`--join=${host.clientUrl}`), "Set --join", host);
  }),
  row("needs a log", "remove --force-new-cluster", async ({ host, refused }) => {
    await follow(await refused(host.joinFlag, "--force-new-cluster"), "To join", host);
  }),
  wrongLogin("user name is empty", "Joining needs the root role", undefined, false),
  wrongLogin("authentication failed", "Correct --join-user", "wrong"),
  wrongLogin("cannot join", "as UTF-8", Buffer.from("gr\xfcn", "latin1")),
  wrongLogin("no such file", "Make --join-password-file readable", undefined),
  row("cannot join", "--join-cacert, --join-cert and --join-key.", async ({ host, other, refused }) => {
    await refused(`--join=${other.clientUrl.replace("http", "https")}`, `--join-cacert=${import.meta.filename}`);
    await host.start(host.joinFlag);
  }),
  row("error validating peerURLs", "is not among them", async ({ host, refused }) => {
    await follow(await refused(existing), "is not among them", host);
  }),
  row("was added to a running cluster", ` with ${existing}.`, async ({ host, refused }) => {
    await add(host);
    await host.start(named(await refused(), /with (\S+)\./));
  }),
  row("couldn't find local name", "Set --initial-cluster to name=URL pairs", async ({ host, refused }) => {
    await add(host);
    const others = `--initial-cluster=${host.all.filter((one) => one !== host).map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`;
    await host.start(existing, `${others},${named(await refused(existing, others), /part is (\S+)\./)}`);
  }),
  row(
    "cannot fetch cluster info",
    "another member in --initial-cluster is running",
    async ({ host, other, refused }) => {
      await add(host);
      await stopAll(host.all);
      await refused(existing);
      // Their --initial-cluster now lists this member too, which must not add one with a derived ID.
      for (const one of host.all) if (one !== host) await one.start();
      await other.process?.waitForLog("now serving peer/client/metrics");
      await host.start(existing);
    },
  ),
  row("too many learner members", "with the --max-learners of the other members", async ({ host, other, refused }) => {
    await add(host, "--learner");
    await refused(existing, "--max-learners=0");
    await startAll([host], existing);
    await other.ctl("member", "promote", await other.idOf(host));
  }),
  row("discovery URL should not be set", "Remove the --discovery-* settings", async ({ host, other, refused }) => {
    await add(host);
    await refused(existing, "--initial-cluster=", "--discovery-token=t", `--discovery-endpoints=${other.clientUrl}`);
    await host.start(existing);
  }),
  row("discovery", "the token has its size key", async ({ host, other, refused }) => {
    const [registry] = await launchHosts(1);
    await stopAll(host.all);
    for (const one of host.all) one.remove();
    const flags = ["--initial-cluster=", "--discovery-token=t", `--discovery-endpoints=${registry.clientUrl}`];
    await refused(...flags);
    await registry.ctl("put", "/_etcd/registry/t/_config/size", `${host.all.length}`);
    await startAll(host.all, ...flags);
    await other.put("red");
  }),
  row("has not finished", "run the same command again", async ({ host, other, refused }) => {
    const snapshot = join(scratchDirectory(), "snapshot");
    await other.ctl("snapshot", "save", snapshot);
    await stopAll(host.all);
    mkdirSync(join(host.data, "restore.part"), { recursive: true });
    await refused();
    await Promise.all(host.all.map((one) => (one === host ? one.restoreInPlace(snapshot) : one.restore(snapshot))));
    await startAll(host.all);
  }),
  row("recover/not-a-founder", "If this member was added to a running cluster", async ({ host, refused }) => {
    await add(host);
    await beginUnreachable(host);
    await host.start(named(await refused(), /start it with (\S+)\./));
  }),
  row("recover/not-a-member", "Force the new cluster on another member", async ({ host, other, refused }) => {
    await startAll([host], host.joinFlag);
    await host.lead();
    await other.ctl("member", "remove", await other.idOf(host));
    await host.process?.exit;
    await stopAll(host.all);
    await refused("--force-new-cluster");
    await startAll([other], "--force-new-cluster");
    for (const one of host.all.slice(1)) one.remove();
    await startAll(host.all.slice(1), host.joinFlag);
  }),
];

/** Leaves the empty log of a member that has its ID, and has received nothing. */
async function beginUnreachable(host: Host): Promise<void> {
  const member = await host.start(existing, `--listen-peer-urls=http://127.0.0.1:${await findFreePort()}`);
  await member.waitForLog("now serving peer/client/metrics");
  await member.stop("SIGKILL");
}

/** It needs user namespaces. */
export const fullDiskRow = row("wal/no-space", "Free space on the file system", async ({ host, refused }) => {
  await add(host);
  const run = await ownMounts(host);
  run(`mkdir ${host.data}; mount -t tmpfs -o size=4k,mode=700 none ${host.data}`);
  // With one free page, the WAL's first record fits, and the database is refused instead.
  run(`head -c 4096 /dev/zero >${host.data}/filler`);
  await refused(existing);
  run(`mount -o remount,size=1g ${host.data}`);
  await host.start(existing);
});
