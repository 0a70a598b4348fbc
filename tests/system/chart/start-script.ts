// Runs the chart's start script on what a killed pod leaves on its volume.
import assert from "node:assert/strict";
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Background, eventually } from "@quorate/tests-harness";
import { executable, memberAddresses, ready, run, temporaryDirectory, timeout } from "../binary/processes.ts";
import { chart, needsExecutable } from "./helm.ts";

const options = { timeout, skip: needsExecutable };

/** A running member with the key `greeting`, and the means to start a pod that can reach it. */
async function setUp(stack: AsyncDisposableStack, ...flags: string[]) {
  const work = stack.use(temporaryDirectory()).path;
  for (const name of ["quorate", "quoratectl", "quorateutl"]) symlinkSync(executable, join(work, name));
  const ctl = (url: string, ...words: string[]) => run([join(work, "quoratectl"), `--endpoints=${url}`, ...words]);
  const first = await memberAddresses();
  const member = stack.use(new Background([executable, ...first.flags, ...flags], { cwd: work }));
  await member.printed(ready);
  await ctl(first.url, "put", "greeting", "hello");

  const own = await memberAddresses();
  const peer = own.flags.at(-1)?.split("=").at(-1) ?? "";
  const data = join(work, "data");
  const env = {
    PATH: `${work}:/usr/bin:/bin`,
    ETCD_NAME: "pod",
    ETCD_DATA_DIR: data,
    ETCD_LISTEN_CLIENT_URLS: own.url,
    ETCD_ADVERTISE_CLIENT_URLS: own.url,
    ETCD_LISTEN_PEER_URLS: peer,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peer,
    ETCD_INITIAL_CLUSTER: `pod=${peer}`,
    ETCD_INITIAL_CLUSTER_TOKEN: "pods",
    CLUSTER_CLIENT_URLS: `${first.url},${own.url}`,
    CLUSTER_MAY_BOOTSTRAP: "true",
    CLUSTER_RESTORE_REVISION: "0",
  };

  function startPod(more: Record<string, string> = {}) {
    const script = new Background(["setsid", "sh", join(chart, "files/start.sh")], { env: { ...env, ...more } });
    let hasEnded = false;
    void script.ended.then(() => {
      hasEnded = true;
    });
    const kill = async (): Promise<void> => {
      if (!hasEnded) process.kill(-script.pid, "SIGKILL");
      await script.ended;
    };
    stack.defer(kill);
    return { script, kill };
  }

  async function expectToJoin(): Promise<void> {
    await startPod().script.printed(ready);
    assert.match(await ctl(first.url, "member", "list"), /started, pod, .*, false$/m);
    assert.equal(await ctl(own.url, "get", "greeting"), "greeting\nhello\n");
  }

  return { work, data, peer, member, url: first.url, podUrl: own.url, env, ctl, startPod, expectToJoin };
}

for (const files of ["member", "member/snap/db", "member/wal/*.wal"]) {
  test(`a pod that is killed once ${files} exists joins at its next start`, options, async () => {
    await using stack = new AsyncDisposableStack();
    const { data, startPod, expectToJoin } = await setUp(stack);
    const { kill } = startPod();
    for (const end = performance.now() + 60_000; globSync(join(data, files)).length === 0; await sleep(1)) {
      assert.ok(performance.now() < end, "the pod did not begin to join");
    }
    await kill();
    await expectToJoin();
  });
}

test("a pod with an empty volume is promoted when its learner was added earlier", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { url, peer, ctl, expectToJoin } = await setUp(stack);
  await ctl(url, "member", "add", "pod", "--learner", `--peer-urls=${peer}`);
  await expectToJoin();
});

test("a pod whose restore was interrupted joins the cluster that the others have formed", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { data, expectToJoin } = await setUp(stack);
  for (const directory of ["restore.part", "member/snap"]) mkdirSync(join(data, directory), { recursive: true });
  writeFileSync(join(data, "member/snap/db"), "moved into place");
  await expectToJoin();
});

test("a pod that has begun to join does not create a cluster during an outage", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { data, member, startPod } = await setUp(stack);
  const { kill } = startPod();
  await eventually(() => assert.ok(existsSync(`${data}.joiner`)));
  await kill();
  member.signal("SIGKILL");
  rmSync(data, { recursive: true, force: true });
  await startPod().script.printed("waiting to join the cluster");
  assert.deepEqual(globSync(join(data, "member/wal/*")), []);
});

test("a learner that the script of the released chart has started is promoted", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { data, peer, url, env, ctl, expectToJoin } = await setUp(stack);
  const added = await ctl(url, "member", "add", "pod", "--learner", `--peer-urls=${peer}`);
  const settings = Object.fromEntries([...added.matchAll(/^(ETCD_\w+)="(.*)"$/gm)].map((line) => line.slice(1)));
  {
    await using learner = new Background([executable], { env: { ...env, ...settings } });
    await learner.printed(ready);
  }
  writeFileSync(`${data}.joining`, "");
  await expectToJoin();
});

test("a pod without data does not start an image that lacks --join", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { work, startPod } = await setUp(stack);
  rmSync(join(work, "quorate"));
  writeFileSync(join(work, "quorate"), "#!/bin/sh\necho --initial-cluster\n", { mode: 0o755 });
  const { script } = startPod();
  assert.equal(await script.ended, 1);
  await script.printed("joining needs an image of version 0.2.0 or later");
});

test("a pod reports the removal of its member, and no other end", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { work, url, ctl, startPod } = await setUp(stack);
  const log = join(work, "termination-log");
  writeFileSync(log, "");
  const stopped = startPod({ TERMINATION_LOG: log }).script;
  await stopped.printed(ready);
  assert.equal(await stopped.stop(), 0);
  await stopped.printed("closed etcd server");
  assert.equal(await startPod({ TERMINATION_LOG: log, ETCD_HEARTBEAT_INTERVAL: "wrong" }).script.ended, 1);
  assert.equal(readFileSync(log, "utf8"), "");

  const removed = startPod({ TERMINATION_LOG: log }).script;
  await removed.printed(ready);
  const id = /^(\w+), started, pod,/m.exec(await ctl(url, "member", "list"))?.[1] ?? "";
  await eventually(() => ctl(url, "member", "remove", id));
  assert.equal(await removed.ended, 0);
  assert.equal(readFileSync(log, "utf8"), "removed from the cluster");

  // The kubelet restarts the container, and keeps only the message of its latest end.
  writeFileSync(log, "");
  assert.equal(await startPod({ TERMINATION_LOG: log }).script.ended, 0);
  assert.equal(readFileSync(log, "utf8"), "removed from the cluster");
});

test("the only member's database is kept when it has lost its log", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { data, podUrl, ctl, startPod } = await setUp(stack);
  const { script } = startPod({ CLUSTER_CLIENT_URLS: "" });
  await script.printed(ready);
  await ctl(podUrl, "put", "last", "copy");
  await script.stop();
  rmSync(join(data, "member/wal"), { recursive: true });
  await startPod({ CLUSTER_CLIENT_URLS: podUrl }).script.printed("recover/log-behind-database");
  assert.ok(existsSync(join(data, "member/snap/db")));
});

test("a new cluster is restored to a time on a timeline, with a separate log directory", options, async () => {
  await using stack = new AsyncDisposableStack();
  const archive = `file://${stack.use(temporaryDirectory()).path}`;
  const { work, member, url, podUrl, ctl, startPod } = await setUp(stack, `--backup-url=${archive}`);
  await eventually(() => ctl(url, "backup", "now"));
  await sleep(1000);
  const time = new Date().toISOString();
  await sleep(1000);
  await ctl(url, "put", "greeting", "too late");
  await ctl(url, "backup", "now");
  await member.stop();
  const list = await run([join(work, "quorateutl"), "backup", "list", archive]);
  const restore = {
    CLUSTER_CLIENT_URLS: "",
    ETCD_BACKUP_URL: archive,
    ETCD_WAL_DIR: join(work, "wal"),
    CLUSTER_RESTORE_TIME: time,
  };
  assert.notEqual(await startPod({ ...restore, CLUSTER_RESTORE_TIMELINE: "1234" }).script.ended, 0);
  const timeline = /^timeline ([0-9a-f-]+)/m.exec(list)?.[1] ?? assert.fail(list);
  await startPod({ ...restore, CLUSTER_RESTORE_TIMELINE: timeline }).script.printed(ready);
  assert.equal(await ctl(podUrl, "get", "greeting"), "greeting\nhello\n");
  assert.match(await ctl(podUrl, "get", "greeting", "-w", "fields"), /"Revision" : 2000000000/);
});

test("a pod that restores the backup again does not vote under its old ID, and rejoins on an empty volume", {
  ...options,
  timeout: 300_000,
}, async () => {
  await using stack = new AsyncDisposableStack();
  const archive = `file://${stack.use(temporaryDirectory()).path}`;
  const { work, member, url, ctl, startPod } = await setUp(stack, `--backup-url=${archive}`);
  await eventually(() => ctl(url, "backup", "now"));
  await member.stop();
  const list = await run([join(work, "quorateutl"), "backup", "list", archive]);
  const prepare = async (name: string) => {
    const own = await memberAddresses();
    return { name, url: own.url, peer: own.flags.at(-1)?.split("=").at(-1) ?? "", data: join(work, name) };
  };
  const [intact, emptied, lagging] = [await prepare("intact"), await prepare("emptied"), await prepare("lagging")];
  const pods = [intact, emptied, lagging];
  const start = (pod: typeof intact) =>
    startPod({
      ETCD_NAME: pod.name,
      ETCD_DATA_DIR: pod.data,
      ETCD_LISTEN_CLIENT_URLS: pod.url,
      ETCD_ADVERTISE_CLIENT_URLS: pod.url,
      ETCD_LISTEN_PEER_URLS: pod.peer,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: pod.peer,
      ETCD_INITIAL_CLUSTER: pods.map(({ name, peer }) => `${name}=${peer}`).join(),
      ETCD_BACKUP_URL: archive,
      CLUSTER_CLIENT_URLS: pods.map((one) => one.url).join(),
      CLUSTER_RESTORE_REVISION: "2",
      CLUSTER_RESTORE_TIMELINE: /^timeline ([0-9a-f-]+)/m.exec(list)?.[1] ?? assert.fail(list),
    });
  const idAt = async (at: string) => /^(\w+), started, emptied, .*false$/m.exec(await ctl(at, "member", "list"))?.[1];
  const open = "now serving peer/client/metrics";

  // The first pod finds no cluster, so it restores the backup and has the ID that a second restore derives.
  const first = start(emptied);
  await first.script.printed(open);
  const [second, third] = [start(intact), start(lagging)];
  for (const { script } of [first, second, third]) await script.printed(ready);
  const oldId = (await idAt(lagging.url)) ?? assert.fail("the pod is not a voter");
  await eventually(() => ctl(intact.url, "backup", "now"));
  await third.script.stop();
  await eventually(() => ctl(intact.url, "put", "greeting", "acknowledged"));
  await Promise.all([first.kill(), second.kill()]);

  // Together, these two would be a quorum that lacks the write.
  rmSync(emptied.data, { recursive: true });
  const restored = start(emptied).script;
  await restored.printed("the data was restored");
  await restored.printed(open);
  start(lagging);
  // The archive has grown since the first restore, so this one starts at another revision.
  await restored.printed("its data differs");
  start(intact);
  await restored.printed("members have different data");
  assert.notEqual(await restored.ended, 0);
  await eventually(() => ctl(intact.url, "get", "greeting"));
  rmSync(emptied.data, { recursive: true });
  const restarted = start(emptied).script;
  await restarted.printed(ready);
  for (const pod of pods) assert.equal(await ctl(pod.url, "get", "greeting"), "greeting\nacknowledged\n");
  assert.notEqual((await idAt(intact.url)) ?? oldId, oldId);
});

test("a pod is ready only with authentication, and gives root the Secret's password", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { work, podUrl, ctl, startPod } = await setUp(stack);
  const password = `two words: "$HOME" \\n %s é`;
  const marker = join(work, "auth-enabled");
  const auth = { CLUSTER_AUTH_MARKER: marker, ETCDCTL_ENDPOINTS: podUrl, ETCDCTL_USER: "root" };
  const probe = () =>
    run(["bash", join(chart, "files/ready.sh"), new URL(podUrl).port], { env: { CLUSTER_AUTH_MARKER: marker } });

  const open = startPod({ CLUSTER_CLIENT_URLS: "" }).script;
  await open.printed(ready);
  await ctl(podUrl, "user", "add", "root:earlier");
  await assert.rejects(probe(), /authentication is not enabled yet/);
  await open.stop();

  for (const unusable of ["", "secret\n", " secret", "two\nlines"]) {
    const { script } = startPod({ ...auth, ETCDCTL_PASSWORD: unusable });
    assert.equal(await script.ended, 1);
    await script.printed("the password in auth.rootSecret");
  }

  const first = startPod({ ...auth, ETCDCTL_PASSWORD: password }).script;
  await eventually(probe);
  await assert.rejects(ctl(podUrl, "get", "key"), /user name is empty/);
  assert.equal(await ctl(podUrl, `--user=root:${password}`, "put", "key", "value"), "OK\n");
  await first.stop();
  await assert.rejects(probe());

  await startPod({ ...auth, ETCDCTL_PASSWORD: "changed" }).script.printed("authentication is enabled");
  assert.equal(await ctl(podUrl, `--user=root:${password}`, "get", "key"), "key\nvalue\n");
});

test("a pod with a wrong password does not create a second cluster", options, async () => {
  await using stack = new AsyncDisposableStack();
  const { data, url, ctl, startPod } = await setUp(stack);
  await ctl(url, "user", "add", "root:right");
  await ctl(url, "auth", "enable");
  const { script } = startPod({ ETCDCTL_USER: "root", ETCDCTL_PASSWORD: "wrong" });
  await script.printed("this pod has no log and joins the other pods");
  assert.deepEqual(globSync(join(data, "member/wal/*")), []);
});
