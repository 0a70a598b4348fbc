// Runs three members, each in a cgroup of 256 MiB and without any memory flag, through the loads that take the most memory.
// An argument sets another limit in MiB, and a second one the limit from which running members are resized. Needs root and the memory controller.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { connect } from "node:http2";
import { connect as connectTcp } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { bytesField, grpcMessage, numberField } from "@quorate/bench/load/wire.mjs";
import { keyOf } from "@quorate/bench/load/requests.mjs";
import { check, finishChecks, until } from "@quorate/tests-harness";
import { LimitedCluster, type Member } from "./limited-cluster.ts";

const limitBytes = Number(process.argv[2] ?? 256) * 2 ** 20;
const startBytes = Number(process.argv[3] ?? 0) * 2 ** 20 || limitBytes;

type Response = { status: string; message: string; bytes: number };

/** A gRPC connection that counts the bytes of responses and keeps none. */
function dial({ clientPort: port }: Member) {
  const session = connect(`http://127.0.0.1:${port}`, { maxSessionMemory: 1000 }).on("error", () => {});
  const open = (method: string, fields: Buffer[]) =>
    session
      .request({ ":method": "POST", ":path": `/etcdserverpb.${method}`, "content-type": "application/grpc" })
      .on("error", () => {})
      .end(grpcMessage(Buffer.concat(fields)));
  const call = (method: string, ...fields: Buffer[]): Promise<Response> =>
    new Promise((resolve) => {
      const response = { status: "", message: "", bytes: 0 };
      const note = (headers: Record<string, unknown>): void => {
        response.status = String(headers["grpc-status"] ?? "");
        response.message = decodeURIComponent(String(headers["grpc-message"] ?? ""));
      };
      const stream = open(method, fields).on("response", note).on("trailers", note);
      stream.on("data", (data: Buffer) => {
        response.bytes += data.length;
      });
      stream.on("close", () => resolve(response));
    });
  return { open, call, [Symbol.dispose]: () => session.destroy() };
}

const text = (field: number, value: string): Buffer => bytesField(field, Buffer.from(value));
const span = (from: string, to: string): Buffer[] => [text(1, from), text(2, to)];
const prefix = (name: string): Buffer[] => span(`${name}/`, `${name}0`);
const isOk = ({ status, message }: Response): void => assert.equal(status, "0", message);

/** Runs `total` calls, `atOnce` at a time. A call that meets an election or a refusal is repeated, as clients do. */
async function many(
  member: Member,
  { total, atOnce }: { total: number; atOnce: number },
  make: (i: number) => [string, ...Buffer[]],
) {
  using client = dial(member);
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < total) {
      const request = make(next++);
      let response = await client.call(...request);
      for (let left = 600; left > 0 && /too many requests|timed out|leader/.test(response.message); left--) {
        await sleep(200);
        response = await client.call(...request);
      }
      isOk(response);
    }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}

async function metric({ clientPort: port }: Member, name: string): Promise<number> {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics?quorate`)).text();
  return Number(
    page
      .split("\n")
      .find((line) => line.startsWith(`${name} `))
      ?.slice(name.length),
  );
}

// With so few entries kept, a member that was down gets a snapshot and not the leader's WAL.
const cluster = await LimitedCluster.prepare({
  limits: { memoryBytes: startBytes },
  environment: { ETCD_SNAPSHOT_CATCHUP_ENTRIES: "10" },
});
const [first, second, third] = cluster.members;
const putLarge = (member: Member, total: number) =>
  many(member, { total, atOnce: 100 }, (i) => [
    "KV/Put",
    text(1, `large/${i % 60}`),
    // Half of the values fill the database, and half expand when they are read.
    bytesField(
      2,
      i % 2 === 0 ? createHash("shake128", { outputLength: 1e6 }).update(String(i)).digest() : Buffer.alloc(1e6, i),
    ),
  ]);

const checks: Record<string, () => Promise<unknown>> = {
  "takes its limit from the cgroup": async () => {
    await cluster.start();
    assert.equal(await metric(first, "quorate_memory_limit_bytes"), startBytes);
    for (const member of cluster.members) {
      cluster.groupOf(member).resize({ memoryBytes: limitBytes });
      await until("the new limit", async () => (await metric(member, "quorate_memory_limit_bytes")) === limitBytes);
    }
  },
  "takes 40 MB of keys from 1,000 clients": () =>
    many(first, { total: 10_000, atOnce: 1000 }, (i) => [
      "KV/Put",
      bytesField(1, keyOf((i * 7919) % 10_000)),
      bytesField(2, Buffer.alloc(4000)),
    ]),
  "takes 100 concurrent values of 1 MB while a member is down": async () => {
    await third.stop("SIGKILL");
    await Promise.all([putLarge(first, 60), putLarge(second, 40)]);
  },
  "sends and installs a snapshot under load": async () => {
    await Promise.all([cluster.start([third]), putLarge(first, 20)]);
    assert.ok((await metric(third, "etcd_snap_db_save_total_duration_seconds_count")) > 0);
  },
  "serves many pages, whole lists and large values at once": () =>
    Promise.all([
      many(first, { total: 100, atOnce: 100 }, () => ["KV/Range", ...prefix("/bench"), numberField(3, 500)]),
      many(second, { total: 4, atOnce: 4 }, () => ["KV/Range", ...prefix("/bench")]),
      many(third, { total: 200, atOnce: 200 }, (i) => ["KV/Range", text(1, `large/${i % 60}`)]),
    ]),
  "serves many transactions that read large values": () =>
    many(first, { total: 60, atOnce: 60 }, (i) => ["KV/Txn", bytesField(2, bytesField(1, text(1, `large/${i}`)))]),
  "serves a range above every share, also in a transaction": async () => {
    using client = dial(first);
    const txn = bytesField(2, bytesField(1, Buffer.concat(prefix("large"))));
    for (const response of [await client.call("KV/Range", ...prefix("large")), await client.call("KV/Txn", txn)]) {
      isOk(response);
      assert.ok(response.bytes > 60e6);
    }
  },
  "serves many sorts of large values at once": () =>
    many(first, { total: 100, atOnce: 100 }, () => [
      "KV/Range",
      ...span("large/10", "large/15"),
      ...[numberField(3, 1), numberField(5, 1), numberField(6, 4)],
    ]),
  "serves many transactions of thousands of operations at once": () => {
    const level = (count: number, operation: Buffer) => Buffer.concat(Array(count).fill(bytesField(2, operation)));
    const txn = level(16, bytesField(4, level(32, bytesField(4, level(32, bytesField(1, text(1, "none")))))));
    return many(first, { total: 20, atOnce: 20 }, () => ["KV/Txn", txn]);
  },
  "serves others while clients do not read, by gRPC or through the gateway": async () => {
    using client = dial(first);
    using stalled = dial(first);
    await new Promise((resolve) => stalled.open("KV/Range", prefix("/bench")).on("response", resolve));
    const body = JSON.stringify({ key: btoa("large/10"), range_end: btoa("large/19") });
    const request = `POST /v3/kv/range HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    const sockets = Array.from({ length: 50 }, () => connectTcp(first.clientPort, "127.0.0.1").on("error", () => {}));
    try {
      for (const socket of sockets) socket.write(request);
      await sleep(3000);
      isOk(await client.call("KV/Range", ...span("/bench/000000000001", "/bench/000000000003")));
      isOk(await client.call("KV/DeleteRange", text(1, "large/0")));
      assert.equal((await fetch(`http://127.0.0.1:${first.clientPort}/health`)).status, 200);
      await many(first, { total: 1, atOnce: 1 }, () => ["KV/Range", ...span("large/10", "large/19")]);
    } finally {
      for (const socket of sockets) socket.destroy();
    }
  },
  "returns large previous values to many puts at once": () =>
    many(first, { total: 60, atOnce: 60 }, (i) => ["KV/Put", text(1, `large/${i}`), numberField(4, 1)]),
  "deletes more keys than fit into memory": async () => {
    const put = (number: number): Buffer => bytesField(2, bytesField(2, bytesField(1, keyOf(number))));
    await many(first, { total: 500, atOnce: 8 }, (i) => [
      "KV/Txn",
      ...Array.from({ length: 125 }, (_, j) => put(100_000 + i * 125 + j)),
    ]);
    await many(first, { total: 1, atOnce: 1 }, () => ["KV/DeleteRange", ...prefix("/bench")]);
  },
  "compacts, hashes, defragments and saves a snapshot": async () => {
    using client = dial(second);
    const revision = await metric(second, "etcd_debugging_mvcc_current_revision");
    isOk(await client.call("KV/Compact", numberField(1, revision), numberField(2, 1)));
    for (const method of ["HashKV", "Defragment", "Snapshot"]) {
      const { status, message } = await client.call(`Maintenance/${method}`);
      assert.equal(status, "0", `${method}: ${message}`);
    }
  },
  "restarts after all members were killed": async () => {
    await putLarge(first, 60);
    await cluster.stop("SIGKILL");
    await cluster.start();
  },
};

for (const [title, body] of Object.entries(checks)) {
  const expectNoKill = () => assert.equal(cluster.kills, 0, "a member ran out of memory");
  if (!(await check(title, () => cluster.measure(body).finally(expectNoKill)))) break;
}
await cluster.destroy();
await finishChecks();
