// Elections, masked faults, membership changes, and the claims of two members with a witness.
import assert from "node:assert/strict";
import type { MemberAddResponse, WitnessStatusResponse } from "@quorate/proto";
import { eventually, type MemberProcess, metricTotal, rejectionsMetric, until } from "@quorate/tests-harness";
import type { Stage } from "./stage.ts";
import { bytes, repeat, type Workload, watchOf } from "./workload.ts";

const key = bytes("during-fault");
const thirdOf = (stage: Stage): MemberProcess => stage.members[2] ?? assert.fail("there is no third member");
const write = (stage: Stage, member: MemberProcess) =>
  eventually(() => stage.at(member).call("KV/Put", { key }, { timeoutMs: 5000 }));

/** The member hears nobody, and sends a Go client with a watch and requests in flight away. */
async function isolate(stage: Stage, member: MemberProcess): Promise<void> {
  const rejections = () => metricTotal([stage.metricsUrlOf(member)], rejectionsMetric);
  const before = await rejections();
  using client = stage.connect(member, { ...stage.newOrigin(), program: "grpc-go/1.80.0" });
  const headers = { "client-api-version": "3.7.1" };
  await client.stream("Watch/Watch", [watchOf({ key, progressNotify: true })], { headers }).first;
  await stage.whilePaused(
    stage.members.filter((other) => other !== member),
    () =>
      until(`${member.name} to refuse a request`, async () => {
        await Promise.all(
          ["KV/Range", "KV/Put"].map((method) =>
            client.attempt(method, { key: bytes(stage.newName()), ignoreValue: true }, { headers, timeoutMs: 1000 }),
          ),
        );
        return (await rejections()) > before;
      }),
  );
}

async function removeThird(stage: Stage): Promise<void> {
  const third = thirdOf(stage);
  const { id } = await stage.statusOf(third);
  await stage.discard(third);
  await write(stage, stage.observed[0]);
  await stage.lead(stage.observed[0]);
  await stage.at(stage.observed[1]).call("Cluster/MemberRemove", { ID: id });
}

async function addThird(stage: Stage): Promise<void> {
  const connection = stage.at(stage.observed[1]);
  const newcomer = await stage.cluster.prepareNewcomer();
  const peerURLs = [newcomer.advertisedPeerUrl];
  const { member } = await connection.call<MemberAddResponse>("Cluster/MemberAdd", { peerURLs, isLearner: true });
  await connection.call("Cluster/MemberUpdate", { ID: member?.ID, peerURLs });
  newcomer.start();
  await newcomer.waitForPort(newcomer.clientPort);
  await eventually(() => connection.call("Cluster/MemberPromote", { ID: member?.ID }));
}

export const faults: Workload = {
  name: "faults",
  repetition:
    "leadership transfers, the isolation of the leader and of a follower, and an election after the leader has frozen",
  perYear: 365,
  quick: 1,
  full: 1,
  async run(stage, repetitions) {
    await repeat(repetitions, 1, async () => {
      for (const member of stage.observed) {
        await stage.lead(stage.observed[0]);
        await isolate(stage, member);
      }
      for (const member of stage.members) await stage.lead(member);
      await stage.whilePaused([thirdOf(stage)], () => write(stage, stage.observed[1]));
    });
  },
};

async function awaitRedundancy(stage: Stage, member: MemberProcess): Promise<void> {
  await until(
    "redundancy",
    async () => {
      const { record, redundant } = await stage.at(member).call<WitnessStatusResponse>("Witness/Status");
      return record?.memberIds.length === 2 && redundant;
    },
    { withinMs: 180_000, everyMs: 250 },
  );
}

/** As in etcd, a removed member's ID is never admitted again, and its metric series stay until a restart. */
export const keptOfRemovedMembers: readonly RegExp[] = [
  /(Membership\.#removed|Buckets\.#buckets|Family\.#series|HistogramCell\.#counts)$/,
  // These hold the last handshake, whose header lists the removed members up to a limit.
  /(Metadata\.wireFields|HpackDecoder\.scratch|HeaderBlockCache\.slots)$/,
  // So does the sender of the last snapshot, which the stack trace in its source's abort reason keeps alive.
  /SnapshotSender\.route$/,
  // A leader keeps one number for each peer in these until its term ends.
  /(HeartbeatMonitor\.#sentAtMs|ReadQueue\.#acknowledged)$/,
  /^metric series$/,
  /^bytes of bucket.*\/base\//,
];

export const replacements: Workload = {
  name: "replacements",
  repetition:
    "a member is killed and removed, and a learner with a new address is added, gets a snapshot and is promoted",
  perYear: 365,
  quick: 1,
  full: 1,
  async run(stage, repetitions) {
    for (let done = 0; done < repetitions; done++) {
      await removeThird(stage);
      await addThird(stage);
    }
  },
};

/** A cluster with a witness has no third voter. */
export async function changeToWitness(stage: Stage): Promise<void> {
  await removeThird(stage);
  await eventually(() => stage.at(stage.observed[0]).call("Witness/Add", { url: "s3://bucket/witness" }));
  await awaitRedundancy(stage, stage.observed[0]);
}

export const claims: Workload = {
  name: "claims",
  repetition: "a claim and a release by each of two members with a witness",
  perYear: 365,
  quick: 1,
  full: 1,
  async run(stage, repetitions) {
    const [first, second] = stage.observed;
    await repeat(repetitions, 1, async () => {
      for (const [survivor, victim] of [
        [first, second],
        [second, first],
      ] as const) {
        await stage.whilePaused([victim], () => write(stage, survivor));
        await awaitRedundancy(stage, survivor);
      }
    });
  },
};
