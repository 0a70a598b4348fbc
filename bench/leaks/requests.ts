// The frequent requests of a Kubernetes API server, and the compactions and maintenance that they make necessary.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import {
  Compare_CompareTarget,
  type IntegrityResponse,
  type LeaseGrantResponse,
  type TxnResponse,
} from "@quorate/proto";
import { eventually, type MemberProcess, until } from "@quorate/tests-harness";
import type { Connection } from "./connection.ts";
import type { Stage } from "./stage.ts";
import { below, bytes, operation, repeat, type Workload, watchOf, yearSeconds } from "./workload.ts";

const requestsPerObject = 20;
const objectsPerCompaction = 1000;

/** Twenty requests, of which three are writes. No name of an object or a namespace is used twice. */
async function objectLife(stage: Stage, connection: Connection, lease: bigint): Promise<void> {
  const namespace = `/registry/pods/${stage.newName()}/`;
  const key = bytes(`${namespace}pod`);
  const change = async (modRevision: bigint, success: object): Promise<TxnResponse> => {
    const compare = [
      { key, target: Compare_CompareTarget.MOD, targetUnion: { kind: "modRevision", value: modRevision } },
    ];
    return connection.call("KV/Txn", { compare, success: [success], failure: [operation("requestRange", { key })] });
  };
  const put = () => operation("requestPut", { key, value: randomBytes(200), lease });
  const created = await change(0n, put());
  const updated = await change(created.header?.revision ?? 0n, put());
  const times = (count: number, request: object) =>
    Array.from({ length: count }, () => connection.call("KV/Range", request));
  await Promise.all([
    ...times(11, { key }),
    ...times(2, { key, serializable: true }),
    ...times(2, { ...below(namespace), limit: 500n }),
    ...times(1, { ...below("/registry/pods/"), countOnly: true }),
    connection.refused(/future revision/, "KV/Range", { key, revision: 2n ** 50n }),
  ]);
  const deleted = await change(updated.header?.revision ?? 0n, operation("requestDeleteRange", { key, prevKv: true }));
  assert.ok(created.succeeded && updated.succeeded && deleted.succeeded);
}

export async function sendRequests(stage: Stage, member: MemberProcess, count: number): Promise<void> {
  const connection = stage.at(member);
  // The member refuses this watcher's ID from the second time on, so the first one lasts.
  connection.send("Watch/Watch", watchOf({ ...below("/registry/pods/"), prevKv: true, watchId: 1n }));
  const { ID } = await eventually(() => connection.call<LeaseGrantResponse>("Lease/LeaseGrant", { TTL: 3600n }));
  await repeat(count / requestsPerObject, 50, (loop) => objectLife(stage, connection, loop % 5 === 0 ? ID : 0n));
  await connection.attempt("Lease/LeaseRevoke", { ID });
}

/** Removes all history, and waits until the observed members have done so. */
export async function compact(stage: Stage): Promise<void> {
  const [leader, follower] = stage.observed;
  await repeat(1, 1, async () => {
    const { header } = await stage
      .at(leader)
      .call<TxnResponse>("KV/Put", { key: bytes("compact_rev_key"), value: bytes(stage.newName()) });
    await stage.at(follower).call("KV/Compact", { revision: header?.revision, physical: true });
  });
}

export const requests: Workload = {
  name: "requests",
  repetition:
    "a get, list, count, refused get, creation, update or deletion of an object with a new name, under a watch",
  perYear: 1000 * yearSeconds,
  quick: 10_000,
  full: 150_000,
  async run(stage, repetitions) {
    const batch = requestsPerObject * objectsPerCompaction;
    for (let left = repetitions; left > 0; left -= batch) {
      await Promise.all(stage.observed.map((member) => sendRequests(stage, member, Math.min(left, batch))));
      await compact(stage);
    }
  },
};

export const compactions: Workload = {
  name: "compactions",
  repetition: "a compaction of a few changes",
  perYear: yearSeconds / 300,
  quick: 10,
  full: 50,
  async run(stage, repetitions) {
    await repeat(repetitions, 1, async () => {
      await objectLife(stage, stage.at(stage.observed[0]), 0n);
      await compact(stage);
    });
  },
};

async function scrub(stage: Stage, member: MemberProcess): Promise<void> {
  const { id } = await stage.statusOf(member);
  const stateAfter = async (method: string) =>
    (await stage.at(member).call<IntegrityResponse>(method)).members.find((one) => one.memberId === id)?.integrity;
  const before = await stateAfter("Insight/IntegrityStatus");
  await stateAfter("Insight/Scrub");
  await until(
    "the scrub",
    async () => (await stateAfter("Insight/IntegrityStatus"))?.scrubTimeUs !== before?.scrubTimeUs,
  );
}

export const maintenance: Workload = {
  name: "maintenance",
  repetition:
    "a defragmentation, a scrub, hashes, a saved and an abandoned snapshot, a base backup and new certificates",
  perYear: yearSeconds / 3600,
  quick: 1,
  full: 2,
  async run(stage, repetitions) {
    await repeat(repetitions, 1, async () => {
      await compactions.run(stage, 1);
      stage.renewCertificates();
      for (const member of stage.observed) {
        using connection = stage.connect(member);
        for (const method of ["Defragment", "Hash", "HashKV"]) await connection.call(`Maintenance/${method}`);
        await connection.finish("Maintenance/Snapshot");
        using abandoned = connection.stream("Maintenance/Snapshot", [{}]);
        await abandoned.first;
      }
      await scrub(stage, stage.observed[0]);
      await stage.backUp();
    });
  },
};
