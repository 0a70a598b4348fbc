// How m1 gets into each state of the table, for Quorate and for etcd alike.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Background, MemberProcess, until } from "@quorate/tests-harness";
import { grpcHeaders, post, type Stage } from "./stage.ts";
import type { State } from "./table.ts";

type Arrangement = Readonly<{
  flags?: readonly string[];
  arrange(stage: Stage, binary: string | undefined): Promise<unknown>;
  /** The state ends by itself, so the probes run at once and only once. */
  isBrief?: true;
}>;

const base64 = (bytes: Buffer | string): string => Buffer.from(bytes).toString("base64");
const put = (member: MemberProcess, value: Buffer) =>
  post(member, "kv/put", { key: base64("k"), value: base64(value) });
const dataOf = (member: MemberProcess): string => join(member.directory, "data");
const databaseOf = (member: MemberProcess): string => join(dataOf(member), "member/snap/db");

async function idOf(member: MemberProcess): Promise<string> {
  return ((await post(member, "maintenance/status", {})).header as { member_id: string }).member_id;
}

async function raise(stage: Stage, alarm: string): Promise<void> {
  await stage.launch();
  const [m1] = stage.members;
  await post(m1, "maintenance/alarm", { action: "ACTIVATE", memberID: await idOf(m1), alarm });
}

/**
 * Starts the cluster, and waits until m1's database has the entries of its start. Before that, a killed member restarts
 * as one that is still joining, and a stalled sync can catch etcd in a commit, which blocks its reads.
 */
async function launchAndFlush(stage: Stage): Promise<void> {
  await stage.launch();
  await post(stage.members[0], "maintenance/defragment", {});
}

async function stopAll(stage: Stage): Promise<void> {
  for (const member of stage.members) await member.stop("SIGKILL");
  stage.forgetNotices();
}

/** Writes go on while the fault lasts, because a disk that nobody writes to does not show it. */
function keepWriting(stage: Stage): void {
  const timer = setInterval(() => put(stage.members[1], randomBytes(100_000)).catch(() => {}), 200);
  stage.resources.defer(() => clearInterval(timer));
}

export const arrangements: Readonly<Record<State, Arrangement>> = {
  "serving, also on slow links": {
    async arrange(stage) {
      await stage.launch();
      stage.slowLinks({ delayMs: 90 });
      await until("a read over the slow link", async () => {
        const beganMs = performance.now();
        await post(stage.members[0], "kv/range", { key: "YQ==" });
        return performance.now() - beganMs >= 180;
      });
    },
  },
  "opening its data": {
    async arrange(stage, binary) {
      // Another process holds the directory's lock.
      const [m1] = stage.members;
      const options = { binary, flags: [`--data-dir=${dataOf(m1)}`], explained: [/^/] };
      const holder = stage.resources.use(await MemberProcess.launch(options));
      await until("the other process", () => put(holder, Buffer.from("v")));
      m1.start();
      await m1.waitForPort(m1.peerPort);
    },
  },
  "new, without a quorum": { arrange: async ({ members: [m1] }) => m1.start() },
  "restarted without a quorum": {
    async arrange(stage) {
      await launchAndFlush(stage);
      await stopAll(stage);
      stage.members[0].start();
    },
  },
  "catching up": {
    async arrange(stage) {
      await stage.launch();
      const [m1, m2] = stage.members;
      await m1.stop();
      // The transfer of these 36 MB outlasts the probes.
      for (let round = 0; round < 30; round++)
        await Promise.all(Array.from({ length: 10 }, () => put(m2, randomBytes(120_000))));
      stage.slowLinks({ bytesPerSecond: 1_000_000 });
      stage.forgetNotices();
      m1.start();
    },
  },
  "quorum lost": {
    async arrange(stage) {
      await stage.launch();
      for (const member of stage.members.slice(1)) await member.stop("SIGKILL");
    },
  },
  learner: {
    flags: ["--initial-cluster-state=existing"],
    async arrange(stage) {
      const [m1, m2, m3] = stage.members;
      for (const member of [m2, m3]) member.start();
      const { members } = await until("the members", () => post(m2, "cluster/member/list", { linearizable: true }));
      const listed = (members as { ID: string; peerURLs: string[] }[]).find(
        ({ peerURLs }) => peerURLs[0] === m1.advertisedPeerUrl,
      );
      await until("the removal", () => post(m2, "cluster/member/remove", { ID: listed?.ID }));
      const learner = { peerURLs: [m1.advertisedPeerUrl], isLearner: true };
      await until("the learner", () => post(m2, "cluster/member/add", learner));
      await stage.start(m1);
    },
  },
  "stalled disk": {
    async arrange(stage) {
      await launchAndFlush(stage);
      const delay = ["-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_enter=60s"];
      const tracer = new Background(["strace", "-f", "-o", "/dev/null", ...delay, "-p", `${stage.members[0].pid}`]);
      await stage.resources.use(tracer).printed("attached");
      keepWriting(stage);
    },
  },
  "full disk (etcd exits)": {
    async arrange(stage) {
      const data = dataOf(stage.members[0]);
      mkdirSync(data);
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=400m,mode=700", "tmpfs", data]);
      stage.resources.defer(() => void execFileSync("umount", ["--lazy", data]));
      await stage.launch();
      const fill = ["if=/dev/zero", `of=${join(data, "other")}`, "bs=1M"];
      assert.throws(() => execFileSync("dd", fill, { stdio: "pipe" }), /No space left/);
      keepWriting(stage);
    },
  },
  "`NOSPACE` alarm": { arrange: (stage) => raise(stage, "NOSPACE") },
  "`CORRUPT` alarm": { arrange: (stage) => raise(stage, "CORRUPT") },
  "corrupt, not applying": {
    flags: ["--auto-repair=false"],
    async arrange(stage) {
      await stage.launch();
      const [m1, m2] = stage.members;
      const value = randomBytes(600);
      await put(m1, value);
      await m1.stop();
      const [bytes, part] = [readFileSync(databaseOf(m1)), value.subarray(300, 316)];
      for (let at = bytes.indexOf(part); at >= 0; at = bytes.indexOf(part))
        bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
      writeFileSync(databaseOf(m1), bytes);
      await stage.start(m1);
      const compare = [{ key: base64("k"), target: "VALUE", value: base64(value) }];
      await post(m2, "kv/txn", { compare, success: [{ request_put: { key: "YQ==" } }] });
      await m1.waitForLog("closing client connections");
    },
  },
  repairing: {
    async arrange(stage) {
      await stage.launch();
      const [m1, m2] = stage.members;
      // After a first repair its log cannot rebuild the database. The second one waits, because no source runs.
      const { members } = await post(m2, "cluster/member/list", {});
      const peers = (members as { ID: string; name: string; peerURLs: string[] }[])
        .filter(({ name }) => name !== m1.name)
        .map(({ ID, name, peerURLs }) => ({ member: BigInt(ID).toString(16), name, urls: peerURLs }));
      await m1.stop();
      await put(m2, Buffer.from("v"));
      writeFileSync(`${databaseOf(m1)}.suspect`, JSON.stringify({ reason: "test", isRequested: true, peers }));
      await stage.start(m1);
      assert.match(m1.log, /repaired the database/);
      await stopAll(stage);
      rmSync(databaseOf(m1));
      m1.start();
      await m1.waitForLog("repairing the database from another member", 2);
    },
  },
  stopping: {
    isBrief: true,
    async arrange(stage) {
      await stage.launch();
      const [m1] = stage.members;
      // A request that has not arrived whole keeps the member waiting for its request timeout.
      const session = connect(m1.clientUrl).on("error", () => {});
      stage.resources.defer(() => session.destroy());
      const stream = session.request(grpcHeaders("/etcdserverpb.KV/Put")).on("error", () => {});
      stream.write(Buffer.from([0, 0, 0]));
      await put(m1, Buffer.from("v"));
      process.kill(m1.pid as number, "SIGTERM");
      await m1.waitForLog("closing etcd server");
      await sleep(1000);
    },
  },
};
