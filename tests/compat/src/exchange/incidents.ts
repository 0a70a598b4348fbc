import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { renameSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { findFreePort, memberBinary, MemberProcess } from "@quorate/tests-harness";

/** Paths of etcd's programs, and of ours. */
export type Programs = Readonly<{ etcd: string; etcdctl: string; quorateutl: string }>;

type Outcome = Readonly<{ isDone: boolean; output: string }>;

function run(program: string, ...words: readonly string[]): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile(program, words, { env: { ...process.env, ETCDCTL_API: "3" } }, (error, stdout, stderr) =>
      resolve({ isDone: error === null, output: error === null ? stdout : stderr }),
    );
  });
}

async function must(running: Promise<Outcome>): Promise<string> {
  const { isDone, output } = await running;
  assert.ok(isDone, output);
  return output;
}

async function mustFail(running: Promise<Outcome>, reason: RegExp): Promise<void> {
  const { isDone, output } = await running;
  assert.ok(!isDone, output);
  assert.match(output, reason);
}

async function serving(member: MemberProcess): Promise<void> {
  const count = (): number => member.log.split("ready to serve client requests").length;
  const before = count();
  member.start();
  for (let waitedMs = 0; count() === before; waitedMs += 50) {
    assert.ok(member.isRunning && waitedMs < 60_000, member.log.slice(-3000));
    await delay(50);
  }
}

/** Imports of what a real etcd leaves on disk, by title. Each rejects when it goes wrong. */
export function incidents({ etcd, etcdctl, quorateutl }: Programs): Record<string, () => Promise<void>> {
  const ctl = (member: MemberProcess, ...words: readonly string[]) =>
    run(etcdctl, `--endpoints=${member.clientUrl}`, "--command-timeout=30s", "--dial-timeout=30s", ...words);
  const importOf = ({ directory }: MemberProcess, ...flags: readonly string[]) =>
    run(quorateutl, "import", `${directory}/data`, `--data-dir=${directory}/new`, ...flags);

  /** Imports a stopped member, whose next start is then Quorate's. */
  async function takeOver(member: MemberProcess, ...flags: readonly string[]): Promise<void> {
    await must(importOf(member, ...flags));
    renameSync(`${member.directory}/data`, `${member.directory}/old`);
    renameSync(`${member.directory}/new`, `${member.directory}/data`);
    member.replaceBinary(memberBinary());
  }

  /** Three members of etcd, each restored by etcd's tool from a snapshot with that value of `colour`. */
  async function restoredCluster(colours: readonly string[]) {
    await using source = await MemberProcess.prepare({ binary: etcd });
    await serving(source);
    for (const colour of new Set(colours)) {
      await must(ctl(source, "put", "colour", colour));
      await must(ctl(source, "snapshot", "save", `${source.directory}/${colour}`));
    }
    const ports = await Promise.all(colours.map(() => findFreePort()));
    const cluster = `--initial-cluster=${ports.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join(",")}`;
    const members: MemberProcess[] = [];
    for (const [at, peerPort] of ports.entries()) {
      const member = await MemberProcess.prepare({ binary: etcd, name: `m${at}`, peerPort, flags: [cluster] });
      members.push(member);
      const own = [
        `--name=m${at}`,
        `--data-dir=${member.directory}/data`,
        `--initial-advertise-peer-urls=${member.peerUrl}`,
      ];
      await must(run(etcdctl, "snapshot", "restore", `${source.directory}/${colours[at]}`, cluster, ...own));
    }
    const dispose = async (): Promise<void> => void (await Promise.all(members.map((member) => member.dispose())));
    return { members, [Symbol.asyncDispose]: dispose };
  }

  async function differingMembers({ hasRun }: { hasRun: boolean }): Promise<void> {
    await using cluster = await restoredCluster(["red", "blue", "blue"]);
    const [odd, ...others] = cluster.members as [MemberProcess, ...MemberProcess[]];
    if (hasRun) await Promise.all(cluster.members.map(serving));
    for (const member of cluster.members) {
      await member.stop("SIGKILL");
      await takeOver(member);
    }
    for (const member of others) member.explain(/different data/);
    const starting = mustNotServe(odd, hasRun ? /has different keys or revisions/ : /at revision 2 .* at revision 3/);
    await Promise.all([starting, ...others.map(serving)]);
    for (const member of others) assert.match(await must(ctl(member, "get", "colour")), /blue/);
  }

  return {
    "import: refused member changes, a learner, a lease, an alarm and users": async () => {
      await using member = await MemberProcess.prepare({ binary: etcd });
      await serving(member);
      const learnerUrl = `--peer-urls=http://127.0.0.1:${await findFreePort()}`;
      const added = await must(ctl(member, "member", "add", "learner", "--learner", learnerUrl));
      const learner = /Member +(\w+) added/.exec(added)?.[1] ?? "";
      const secondUrl = `--peer-urls=http://127.0.0.1:${await findFreePort()}`;
      const refuse = async (): Promise<void> => {
        await mustFail(ctl(member, "member", "add", "second", "--learner", secondUrl), /too many learner/);
        await mustFail(ctl(member, "member", "update", learner, `--peer-urls=${member.peerUrl}`), /already exists/);
        await mustFail(ctl(member, "member", "remove", "1234"), /not found/);
      };
      await refuse();
      await must(ctl(member, "user", "add", "root:secret"));
      await must(ctl(member, "user", "grant-role", "root", "root"));
      await must(ctl(member, "put", "colour", "red"));
      // From here on the database does not say that it has the entries: the first start judges them.
      await refuse();
      await must(ctl(member, "lease", "grant", "900"));
      const alarm = JSON.stringify({ action: "ACTIVATE", memberID: String(BigInt(`0x${learner}`)), alarm: "NOSPACE" });
      assert.ok((await fetch(`${member.clientUrl}/v3/maintenance/alarm`, { method: "POST", body: alarm })).ok);
      await must(ctl(member, "auth", "enable"));
      const requests = [
        ["member", "list"],
        ["lease", "list"],
        ["alarm", "list"],
        ["get", "colour"],
      ];
      const responses = () => Promise.all(requests.map((words) => must(ctl(member, "--user=root:secret", ...words))));
      const wanted = await responses();
      await member.stop("SIGKILL");
      await takeOver(member);
      await serving(member);
      assert.deepEqual(await responses(), wanted);
      await mustFail(ctl(member, "get", "colour"), /user name is empty/);
    },

    "import: an alarm of a member that the cluster does not have": async () => {
      await using member = await MemberProcess.prepare({ binary: etcd });
      await serving(member);
      const alarm = JSON.stringify({ action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" });
      assert.ok((await fetch(`${member.clientUrl}/v3/maintenance/alarm`, { method: "POST", body: alarm })).ok);
      await member.stop("SIGKILL");
      await takeOver(member);
      await serving(member);
      await must(ctl(member, "put", "colour", "red"));
      assert.equal(await must(ctl(member, "alarm", "list")), "");
    },

    "import: a running etcd, a log directory of its own, v2 keys in a snapshot": async () => {
      const flags = ["--enable-v2", "--snapshot-count=5", "--wal-dir=log"];
      await using member = await MemberProcess.prepare({ binary: etcd, flags });
      await serving(member);
      const v2 = (method: string, path: string) => fetch(`${member.clientUrl}/v2/keys/${path}`, { method });
      await v2("PUT", "kept/key?value=1");
      await v2("PUT", "gone/key?value=1");
      for (let count = 0; count < 12; count++) await must(ctl(member, "put", "colour", "red"));
      await v2("DELETE", "gone?recursive=true");
      const log = `--from-wal-dir=${member.directory}/log`;
      await mustFail(importOf(member, log), /is in use by process \d+/);
      await member.stop();
      await mustFail(importOf(member), /--from-wal-dir/);
      await mustFail(importOf(member, log), /holds 1 key\(s\) of the v2 API \(\/kept\/key\).*--skip-v2-keys/);
      await must(importOf(member, log, "--skip-v2-keys"));
    },

    "import: a cluster whose leader has an uncommitted write": async () => {
      await using cluster = await restoredCluster(["red", "red", "red"]);
      const { members } = cluster;
      await Promise.all(members.map(serving));
      const states = await Promise.all(members.map((member) => must(ctl(member, "endpoint", "status"))));
      const leader = members[states.findIndex((line) => line.includes("true"))] as MemberProcess;
      const followers = members.filter((member) => member !== leader);
      await Promise.all(followers.map((member) => member.stop("SIGKILL")));
      await mustFail(
        ctl(leader, "--command-timeout=500ms", "put", "colour", "uncommitted"),
        /deadline|timed out|no leader/,
      );
      await leader.stop("SIGKILL");
      for (const member of members) await takeOver(member);
      await Promise.all(followers.map(serving));
      await must(ctl(followers[0] as MemberProcess, "put", "other", "1"));
      await serving(leader);
      for (const member of members) assert.equal(await must(ctl(member, "get", "colour")), "colour\nred\n");
      assert.equal(await must(ctl(leader, "alarm", "list")), "");
    },

    "import: members that etcd's tool restored from different snapshots": () => differingMembers({ hasRun: false }),
    "import: the same after they have run as one cluster of etcd": () => differingMembers({ hasRun: true }),
  };
}

async function mustNotServe(member: MemberProcess, reason: RegExp): Promise<void> {
  member.explain("exit", reason, /different data/);
  await assert.rejects(serving(member));
  assert.match(member.log, reason);
  assert.ok(!member.isRunning, "it ends by itself");
}
