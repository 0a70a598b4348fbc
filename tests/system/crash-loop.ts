// Commits an entry that release ee92b513 cannot apply in 256 MiB, so that its members are killed at
// every start. This checkout then has to start on their data under the same limit, and apply the entry.
// Needs root and the memory controller.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { bytesField, numberField } from "@quorate/bench/load/wire.mjs";
import { check, finishChecks, memberBinary } from "@quorate/tests-harness";
import { releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { Client } from "./large-data/client.ts";
import { LimitedCluster } from "./limited-cluster.ts";

type Scenario = Readonly<{
  /** Writes the data, and ends with the entry that does not fit. */
  provoke(client: Client): Promise<void>;
  /** The number of keys, and the revision, once that entry has been applied. */
  expected: Readonly<{ count: number; revision: number }>;
}>;

const timeoutMs = 120_000;
const message = (...fields: Buffer[]): Buffer => Buffer.concat(fields);
const nested = (field: number, ...fields: Buffer[]): Buffer => bytesField(field, message(...fields));
const put = (key: string, ...fields: Buffer[]): Buffer => nested(2, nested(2, bytesField(1, key), ...fields));

async function fill(client: Client, transactions: number, putsEach: number, ...fields: Buffer[]): Promise<void> {
  for (let i = 0; i < transactions; i++) {
    const puts = Array.from({ length: putsEach }, (_, j) => put(`/registry/events/default/${i}/${j}`, ...fields));
    await client.unary("KV/Txn", message(...puts));
  }
}

const scenarios: Record<string, Scenario> = {
  "the expiry of a lease with 275,000 keys": {
    async provoke(client) {
      await client.unary("Lease/LeaseGrant", message(numberField(1, 10), numberField(2, 1)));
      const renewals = client.open("Lease/LeaseKeepAlive", numberField(1, 1), () => {});
      const timer = setInterval(() => renewals.write(numberField(1, 1)), 300);
      await fill(client, 2200, 125, bytesField(2, "v"), numberField(3, 1)).finally(() => clearInterval(timer));
    },
    expected: { count: 0, revision: 2202 },
  },
  "a comparison over 240 MB of values": {
    async provoke(client) {
      await fill(client, 240, 20, bytesField(2, Buffer.alloc(50_000)));
      // If(ModRevision("/").WithPrefix() < 1000000).Then(Put("done", ""))
      const fields = [numberField(1, 2), numberField(2, 2), bytesField(3, "/"), numberField(6, 1e6)];
      const compare = nested(1, ...fields, bytesField(64, "0"));
      await assert.rejects(client.unary("KV/Txn", message(compare, put("done"))));
    },
    expected: { count: 4801, revision: 242 },
  },
};

async function untilQuorumIsKilled(cluster: LimitedCluster): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (cluster.members.filter(({ isRunning }) => !isRunning).length < 2) {
    assert.ok(performance.now() < deadlineMs, "the release has survived the entry");
    await sleep(100);
  }
}

async function run(cluster: LimitedCluster, released: string, { provoke, expected }: Scenario): Promise<void> {
  const clients = cluster.members.map(({ clientPort }) => new Client(clientPort, timeoutMs));
  for (const member of cluster.members) member.explain("exit");
  cluster.install(released);
  await cluster.start();
  await provoke(clients[0] as Client);
  await untilQuorumIsKilled(cluster);
  await cluster.stop("SIGKILL");
  const restart = cluster.start().catch(() => {});
  await untilQuorumIsKilled(cluster);
  await cluster.stop("SIGKILL");
  await restart;
  const kills = cluster.kills;

  cluster.install(memberBinary());
  await cluster.start();
  const countAll = message(bytesField(1, "\0"), bytesField(2, "\0"), numberField(9, 1));
  for (const client of clients) {
    client.close();
    const { count = 0, header } = await client.unary("KV/Range", countAll);
    const revision = Number((header as { revision: unknown }).revision);
    assert.deepEqual({ count: Number(count), revision }, expected);
  }
  assert.equal(cluster.kills, kills, "a member ran out of memory after the upgrade");
}

const released = releasedBinaryOrSkip("ee92b513", "the upgrade out of a crash loop");
for (const [cause, scenario] of Object.entries(scenarios)) {
  const cluster = await LimitedCluster.prepare();
  await check(`starts after ${cause}`, () => cluster.measure(() => run(cluster, released, scenario)));
  await cluster.destroy();
}
await finishChecks();
