// What an operator does with two members and a witness.
import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@quorate/client";
import { Cluster, eventually, type MemberProcess, until } from "@quorate/tests-harness";
import { temporaryDirectory } from "../binary/processes.ts";
import {
  addWitness,
  ask,
  assertRefused,
  assertWaits,
  awaitRedundancy,
  ctl,
  failOver,
  idOf,
  type Members,
  restart,
  runTool,
  startMembers,
  startPair,
  statusOf,
  valueAt,
  write,
} from "./two-members.ts";

function procedure(name: string, body: (stack: AsyncDisposableStack) => Promise<void>): void {
  test(name, async () => {
    await using stack = new AsyncDisposableStack();
    await body(stack);
  });
}

/** Adds a learner and starts it. @returns it, and its ID as the CLI takes it. */
async function addLearner(cluster: Cluster, at: MemberProcess): Promise<[MemberProcess, string]> {
  const learner = await cluster.prepareNewcomer();
  const { member } = await eventually(() =>
    ask(at, (client) => client.cluster.add([learner.peerUrl], { isLearner: true })),
  );
  learner.start();
  await learner.waitForLog("ready to serve client requests");
  return [learner, member.id.toString(16)];
}

procedure("a rolling restart fails no request", async (stack) => {
  const { m1, m2 } = await startPair(stack);
  const client = stack.use(createClient({ endpoints: [m1.clientUrl, m2.clientUrl] }));
  const failures: unknown[] = [];
  let [count, isOver] = [0, false];
  const load = Array.from({ length: 4 }, async (_, index) => {
    for (; !isOver; await sleep(10)) {
      const [key, value] = [`load-${index}`, `${count++}`];
      try {
        await client.text.put(key, value);
        assert.equal((await client.text.get(key))?.value, value);
      } catch (error) {
        failures.push(error);
      }
    }
  });
  try {
    // Whichever leads at first, a leader and a follower are among these.
    for (const [member, other] of [
      [m1, m2],
      [m2, m1],
      [m2, m1],
    ] as const) {
      await member.stop("SIGTERM");
      const enough = count + 20;
      await until("requests while one member is stopped", () => count > enough);
      member.start();
      await awaitRedundancy(other);
    }
  } finally {
    isOver = true;
    await Promise.all(load);
  }
  assert.deepEqual(failures, []);
});

procedure("a lost machine is replaced by a learner", async (stack) => {
  const { cluster, m1, m2, witness } = await startPair(stack);
  const lost = (await idOf(m2)).toString(16);
  await failOver(m2, m1, "meanwhile");
  await cluster.discard(m2);
  await ctl(m1, "member", "remove", lost);
  assert.equal((await statusOf(m1)).url, `file://${witness}`);
  const [m3, id] = await addLearner(cluster, m1);
  await eventually(() => ctl(m1, "member", "promote", id));
  await failOver(m1, m3, "afterwards");
  assert.equal(await valueAt(m3, "meanwhile"), "written alone");
});

procedure("a member that has lost its disk replaces itself with --join", async (stack) => {
  const environment: Record<string, string> = {};
  const { m1, m2 } = await startPair(stack, { environment });
  const lost = await idOf(m2);
  await failOver(m2, m1, "meanwhile");
  rmSync(join(m2.directory, "data"), { recursive: true });
  environment.ETCD_JOIN = m1.clientUrl;
  m2.start();
  assert.equal(await valueAt(m2, "meanwhile"), "written alone");
  assert.notEqual(await idOf(m2), lost);
  await failOver(m1, m2, "afterwards");
});

procedure("a third voter is refused until the witness is removed", async (stack) => {
  const { cluster, m1, m2 } = await startPair(stack);
  const advice = /witness remove/;
  await eventually(() => assertRefused(m1, advice, "member", "add", "m9", "--peer-urls=http://127.0.0.1:1"));
  const [m3, id] = await addLearner(cluster, m1);
  await eventually(() => assertRefused(m1, advice, "member", "promote", id));
  assert.doesNotMatch(await ctl(m2, "witness", "remove"), /warning/i);
  await eventually(() => ctl(m1, "member", "promote", id));
  assert.equal((await statusOf(m3)).url, "");
  await m1.stop("SIGKILL");
  await write(m3, "afterwards", "written by two of three");
});

procedure("a lost witness is replaced", async (stack) => {
  const { m1, m2, directory, witness } = await startPair(stack);
  rmSync(witness, { recursive: true });
  assert.equal((await statusOf(m1)).redundant, false);
  await ctl(m2, "put", "meanwhile", "written without the witness");
  assert.match(await ctl(m1, "witness", "remove"), /warning/i);
  await addWitness(m2, join(directory, "new"));
  await failOver(m1, m2, "afterwards");
});

procedure("a witness that has lost its records grants no claim", async (stack) => {
  const { m1, m2, witness } = await startPair(stack);
  rmSync(witness, { recursive: true });
  mkdirSync(witness);
  await m1.stop("SIGKILL");
  await sleep(1000); // A leader's lease.
  await assertWaits(m2);
});

procedure("the member that serves alone keeps its witness, and after its death the other waits", async (stack) => {
  const { m1, m2 } = await startPair(stack);
  await failOver(m2, m1, "meanwhile");
  await assertRefused(m1, /m2 does not respond/, "witness", "remove");
  await m1.stop("SIGKILL");
  m2.start();
  await assertWaits(m2);
  const { redundant, members } = await statusOf(m2);
  assert.deepEqual([redundant, members.flatMap(({ witness }) => witness?.obstacle ?? [])], [false, ["not-current"]]);
  m1.start();
  assert.equal(await valueAt(m2, "meanwhile"), "written alone");
  await awaitRedundancy(m2);
});

procedure("after an orderly shutdown, only the member that stopped last starts alone", async (stack) => {
  const { m1, m2 } = await startPair(stack);
  await m1.stop("SIGTERM");
  await eventually(async () => assert.match(await ctl(m2, "witness", "status"), /m2: +serves alone/));
  await m2.stop("SIGTERM");
  m1.start();
  await assertWaits(m1);
  await m1.stop("SIGTERM");
  m2.start();
  await write(m2, "afterwards", "written alone");
});

for (const isCurrent of [true, false]) {
  procedure(
    `a forced cluster has no witness, and the old member cannot claim: it was ${isCurrent ? "current" : "serving alone"}`,
    async (stack) => {
      const environment: Record<string, string> = {};
      const { m1, m2 } = await startPair(stack, { environment });
      if (isCurrent) {
        // Frozen first, so that neither claims when the other's port closes.
        for (const { pid } of [m1, m2]) process.kill(Number(pid), "SIGSTOP");
      } else await failOver(m1, m2, "lost by the force");
      for (const member of [m1, m2]) await member.stop("SIGKILL");
      environment.ETCD_FORCE_NEW_CLUSTER = "true";
      m1.start();
      delete environment.ETCD_FORCE_NEW_CLUSTER;
      await write(m1, "afterwards", "written after the force");
      assert.equal(await valueAt(m1, "first"), "written together");
      assert.equal((await statusOf(m1)).url, "");
      // Only the witness can stop the old member now.
      await m1.stop("SIGKILL");
      m2.start();
      await assertWaits(m2);
      assert.deepEqual((await statusOf(m2)).record?.memberIds, []);
    },
  );
}

procedure("clusters from a snapshot and from a backup have no witness", async (stack) => {
  const archive = `file://${stack.use(temporaryDirectory()).path}`;
  const { m1, directory } = await startPair(stack, { flags: [`--backup-url=${archive}`] });
  const snapshot = join(directory, "snapshot.db");
  await write(m1, "last", "written with the witness");
  await ctl(m1, "snapshot", "save", snapshot);
  await ctl(m1, "backup", "now");
  const { record } = await statusOf(m1);
  for (const source of [
    ["snapshot", "restore", snapshot],
    ["backup", "restore", archive],
  ]) {
    await using restored = await new Cluster({ size: 2 }).prepare();
    for (const { name, directory, peerUrl } of restored.members) {
      const place = [`--name=${name}`, `--data-dir=${directory}/data`, `--initial-advertise-peer-urls=${peerUrl}`];
      const { succeeded, output } = await runTool(
        "quorateutl",
        ...source,
        ...place,
        `--initial-cluster=${restored.initialCluster}`,
      );
      assert.ok(succeeded, output);
    }
    for (const member of restored.members) member.start();
    for (const member of restored.members) {
      assert.equal(await valueAt(member, "last"), "written with the witness");
      assert.equal((await statusOf(member)).url, "");
    }
  }
  assert.deepEqual((await statusOf(m1)).record, record);
});

async function assertNotAdded(member: MemberProcess, url: string, reason: RegExp): Promise<void> {
  await assertRefused(member, reason, "witness", "add", url);
  assert.equal((await statusOf(member)).url, "");
}

for (const size of [1, 3]) {
  procedure(`add refuses a cluster of ${size}`, async (stack) => {
    const { m1, directory } = await startMembers(stack, { size });
    await assertNotAdded(m1, `file://${directory}`, /two voters/);
  });
}

procedure("add refuses a missing directory, and members that see different ones", async (stack) => {
  const { m1, m2, directory } = await startMembers(stack);
  await assertNotAdded(m1, `file://${directory}/missing`, /does not exist/);
  for (const member of [m1, m2]) mkdirSync(join(member.directory, "witness"));
  await assertNotAdded(m1, "file:///proc/self/cwd/witness", /do not see the same store/);
});

procedure("add refuses a store that ignores the condition", async (stack) => {
  const objects = new Map<string, Buffer>();
  const server = createServer(async (request, response) => {
    const [name = ""] = String(request.url).split("?");
    const body = await buffer(request);
    if (request.method === "PUT") objects.set(name, body);
    if (!objects.has(name)) response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
    else response.end(request.method === "GET" ? objects.get(name) : "");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  stack.defer(() => void server.close().closeAllConnections());
  const { m1 } = await startMembers(stack, {
    flags: [`--backup-s3-endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`],
    environment: {
      AWS_ACCESS_KEY_ID: "key",
      AWS_SECRET_ACCESS_KEY: "secret",
      AWS_REGION: "us-east-1",
      AWS_EC2_METADATA_DISABLED: "true",
    },
  });
  await assertNotAdded(m1, "s3://bucket/cluster", /does not refuse a second creation/);
  assert.ok(objects.size > 0, "the store was not tested");
});

/** Each member reaches the witness through a link in its own directory. @returns a function that moves one to a copy. */
async function addLinkedWitness({ cluster, m1, directory }: Members): Promise<(member: MemberProcess) => void> {
  const [witness, copy] = [join(directory, "witness"), join(directory, "copy")];
  mkdirSync(witness);
  for (const member of cluster.members) symlinkSync(witness, join(member.directory, "witness"));
  await ctl(m1, "witness", "add", "file:///proc/self/cwd/witness");
  await awaitRedundancy(m1);
  return (member) => {
    cpSync(witness, copy, { recursive: true });
    rmSync(join(member.directory, "witness"));
    symlinkSync(copy, join(member.directory, "witness"));
  };
}

async function assertDifferentStores(member: MemberProcess): Promise<void> {
  await eventually(() => assertRefused(member, /different stores? at/, "witness", "status", "--check"));
}

procedure("a member with a copy of the witness does not claim, also after its restart", async (stack) => {
  const members = await startMembers(stack);
  const { m1, m2 } = members;
  (await addLinkedWitness(members))(m2);
  await restart(m2);
  await assertDifferentStores(m2);
  for (const member of [m1, m2]) await member.stop("SIGKILL");
  m2.start();
  await assertWaits(m2);
});
