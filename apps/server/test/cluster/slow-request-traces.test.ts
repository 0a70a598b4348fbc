// Every request over 100 ms must be explained by its spans, under the faults of `pnpm bench gray-failures` and with bad
// disks. Work takes no virtual time, so tests/chaos/test/noisy-traces.test.ts has the noisy clients.
import { newConnection } from "@quorate/api/test/fake-call";
import type { MemberId } from "@quorate/common";
import { LeaderRequest, LockRequest } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { coverageGoal, coverageOf } from "@quorate/tests-harness";
import { Metadata } from "@quorate/transport";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";
import { faulty } from "../support/faulty-cluster.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";
import { SpanRecorder } from "../support/traced-cluster.js";

const mustStart = clusters();
const faultMs = 9000;
const roundMs = 750;

type Stage = Awaited<ReturnType<typeof faulty>>;

function starve({ cluster }: Stage, id: MemberId): void {
  for (let ms = 0; ms < faultMs; ms += 400) {
    cluster.clock.after(ms, () => cluster.pause(id));
    cluster.clock.after(ms + 350, () => cluster.wake(id));
  }
}

const faults: Record<string, (stage: Stage) => void> = {
  "leader-killed": ({ cluster, leader }) => cluster.crash(leader, "process"),
  "rolling-restart": ({ cluster, harness }) => {
    for (const [turn, id] of harness.founders.entries())
      cluster.clock.after(turn * 3000, () => void cluster.stop(id).then(() => harness.launch(id)));
  },
  "leader-vanishes": ({ cluster, leader }) => cluster.pause(leader),
  "leader-isolated": ({ around, leader }) => around(leader, { isCut: true }),
  "leader-deaf": ({ cluster, leader, followers }) => {
    for (const id of followers) cluster.network.impair(id, leader, { isCut: true });
  },
  "follower-isolated": ({ around, followers }) => around(followers[0], { isCut: true }),
  "one-link-cut": ({ between, leader, followers }) => between(leader, followers[0], { isCut: true }),
  "leader-lossy": ({ around, leader }) => around(leader, { lossChance: 0.3 }),
  "follower-lossy": ({ around, followers }) => around(followers[0], { lossChance: 0.3 }),
  "leader-delayed": ({ around, leader }) => around(leader, { delayMs: 300 }),
  "leader-mtu": ({ around, leader }) => around(leader, { frameBytesMax: 1400 }),
  "leader-starved": (stage) => starve(stage, stage.leader),
  "follower-starved": (stage) => starve(stage, stage.followers[0]),
  "survivor-starved": (stage) => {
    stage.cluster.crash(stage.leader, "process");
    starve(stage, stage.followers[0]);
  },
  "stalled WAL": ({ cluster, leader }) => cluster.machine(leader).disk.stall(),
  "stalled database": ({ cluster, followers }) => cluster.machine(followers[0]).databaseDisk.set("stalled"),
};

/** One request of each kind. */
function requestsOf(
  round: number,
  value: string,
): [method: string, request: PlainMessage | Uint8Array, room?: number][] {
  const name = Buffer.from("lock");
  return [
    ["KV/Put", { key: `key/${round % 8}`, value }],
    ["KV/Range", { key: "key/0" }],
    ["KV/Range", { key: "key/0", serializable: true }],
    ["KV/Range", { key: "large/", rangeEnd: "large0" }, 0],
    ["KV/Txn", { success: [{ requestRange: { key: "key/0" } }] }],
    ["KV/Txn", { success: [{ requestPut: { key: "txn" } }, { requestRange: { key: "key/0" } }] }],
    ["KV/DeleteRange", { key: "txn" }],
    ["KV/Compact", { revision: `${2 + round}`, physical: true }],
    ["Lease/LeaseGrant", { TTL: "600" }],
    ["Lease/LeaseTimeToLive", { ID: "1", keys: round % 2 === 0 }],
    ["Lease/LeaseLeases", {}],
    ["Lease/LeaseRevoke", { ID: "2" }],
    ["Lock/Lock", LockRequest.encode({ name })],
    ["Election/Leader", LeaderRequest.encode({ name })],
    ["Auth/Authenticate", { name: "root", password: "secret" }],
    ["Auth/UserList", {}],
    ["Cluster/MemberList", { linearizable: true }],
    ["Maintenance/Alarm", {}],
    ["Maintenance/Status", {}],
    ["Maintenance/HashKV", {}],
    ...(round % 12 === 1 ? [["Maintenance/Defragment", {}] as [string, PlainMessage]] : []),
  ];
}

it.each(Object.entries(faults))("explains each slow request during %s", async (_, begin) => {
  const recorder = new SpanRecorder();
  const harness = await mustStart({ ports: recorder.ports, options: { writeBufferBytesMax: 20_000 } });
  const stage = await faulty(harness);
  const { cluster, leader } = stage;
  const random = new SimulatedRandom(1);
  const text = (bytes: number): string => Buffer.from(random.bytes(bytes / 2)).toString("hex");
  await harness.must(leader, "Lease/LeaseGrant", { ID: "1", TTL: "600" });
  for (let key = 0; key < 6; key++) await harness.must(leader, "KV/Put", { key: `large/${key}`, value: text(200_000) });
  await harness.must(leader, "Auth/UserAdd", { name: "root", password: "secret" });
  await harness.must(leader, "Auth/UserGrantRole", { user: "root", role: "root" });
  await harness.must(leader, "Auth/AuthEnable", {});
  await harness.level();

  const sendRound = (at: MemberId, round: number, token: string): void => {
    const options = { metadata: Metadata.fromWire([["token", token]]), connection: newConnection() };
    for (const [method, request, room] of requestsOf(round, text(4000))) {
      const span = recorder.start(at, method);
      const call = harness.begin(at, method, request, { ...options, span, room });
      const read = (): void => {
        if (!call.isOver) cluster.clock.after(150, () => cluster.enter(at, read));
        call.drain();
      };
      if (room !== undefined) read();
      // The client's deadline.
      cluster.clock.after(method === "Lock/Lock" ? 1500 : 8000, () =>
        cluster.enter(at, ({ member }) => {
          if (call.isOver) return;
          call.cancel();
          span.end();
          member.api.abandon(call);
        }),
      );
    }
    const renewals = harness.stream(at, pathOf("Lease/LeaseKeepAlive"), undefined, {
      ...options,
      span: recorder.start(at, "stream"),
    });
    renewals.receive(encodeRequest("Lease/LeaseKeepAlive", { ID: "1" }));
    renewals.halfClose();
  };
  const login = await harness.must(leader, "Auth/Authenticate", { name: "root", password: "secret" });
  const sendToAll = (round: number): void => {
    for (const at of cluster.running) cluster.enter(at, () => sendRound(at, round, login.token as string));
  };
  sendToAll(0);
  begin(stage);
  for (let round = 1; round * roundMs < faultMs; round++) {
    await cluster.advance(roundMs);
    sendToAll(round);
  }
  await cluster.advance(roundMs);
  cluster.network.heal();
  for (const id of harness.founders) {
    cluster.wake(id);
    cluster.machine(id).disk.resume();
    cluster.machine(id).databaseDisk.set("healthy");
  }
  await cluster.advance(12_000);

  const traces = Map.groupBy(recorder.spans, ({ traceId, at }) => `${traceId} ${at}`);
  const slow = recorder.spans
    .filter(({ name }) => name.includes("/") || name === "core.keep-alive")
    .map((root) => ({ root, ...coverageOf(root, traces.get(`${root.traceId} ${root.at}`) ?? []) }))
    .filter(({ totalMs }) => totalMs > coverageGoal.slowMs);
  const unexplained = slow.filter(({ totalMs, coveredMs }) => coveredMs < coverageGoal.share * totalMs);
  expect(slow.length).toBeGreaterThan(10);
  expect([...new Set(unexplained.map(({ root, longestGap }) => `${root.name}: ${longestGap}`))]).toEqual([]);
});
