// Upgrades a cluster of a release to this checkout, member by member and under load.
// The argument is the commit of the release; the default is 0.7.0.
// With --rollback, the cluster grows from one member, and is also rolled back and upgraded again.
import { parseArgs } from "node:util";
import { createClient } from "@quorate/client";
import { memberBinary } from "@quorate/tests-harness";
import { ChaosCluster, type ChaosMember } from "../chaos-cluster.js";
import { alternateFrontThreads, ChaosLoop, type ChaosReport } from "../chaos-loop.js";
import { finish } from "../finish.js";
import { patiently } from "../replace-member.js";
import { oldestPeerCommit, releasedBinaryOrSkip } from "./build-release.js";

const { values, positionals } = parseArgs({ options: { rollback: { type: "boolean" } }, allowPositionals: true });
const release = positionals[0] ?? oldestPeerCommit;
const seed = Number(process.env.SEED ?? 1);

finish("upgrade", seed, await upgrade(releasedBinaryOrSkip(release, "the rolling upgrade")));

async function upgrade(binary: string): Promise<ChaosReport> {
  // With so short a log, a member that was down catches up from a snapshot of the other version.
  const flags = ["--snapshot-count=50", "--snapshot-catchup-entries=20"];
  await using cluster = await ChaosCluster.start({
    size: values.rollback ? 1 : 3,
    binary,
    flags,
    flagsOf: alternateFrontThreads,
  });
  while (cluster.members.length < 3) await grow(cluster);
  const loop = new ChaosLoop(cluster, { seed, print: console.log });
  const restart = (step: string, member: ChaosMember, program: string): Promise<void> =>
    loop.inject(`${step} ${member.name}`, async () => {
      const exit = await member.process.stop("SIGTERM");
      if (exit.code !== 0 && exit.signal !== "SIGTERM") throw new Error(`${member.name}: ${JSON.stringify(exit)}`);
      member.process.replaceBinary(program);
      return { victims: [member], needsElection: false };
    });
  for (const member of cluster.members) {
    await restart("upgrade", member, memberBinary());
    // In each mix of versions, every member leads once while another one is killed and catches up.
    for (const [index, leader] of cluster.members.entries()) {
      if (loop.report.problems.length > 0) return loop.report;
      const victim = cluster.members.at(index - 1) ?? leader;
      await loop.inject(`${leader.name} leads, ${victim.name} is killed`, async () => {
        await cluster.moveLeader(leader);
        await cluster.kill(victim);
        return { victims: [victim], needsElection: false };
      });
      if (member === cluster.members.at(-1)) break;
    }
  }
  if (!values.rollback) return loop.report;
  for (const [step, program] of Object.entries({ "roll back": binary, "upgrade again": memberBinary() })) {
    for (const member of cluster.members) if (loop.report.problems.length === 0) await restart(step, member, program);
  }
  return loop.report;
}

/** Adds a voter as kubeadm does. The first member keeps the flags of a cluster of one. */
async function grow(cluster: ChaosCluster): Promise<void> {
  const { leader } = await cluster.waitForLeader();
  await using client = createClient({ endpoints: leader.process.clientUrl });
  const { member } = await cluster.prepareNewcomer();
  const added = await patiently(() => client.cluster.add([member.peerUrl], { isLearner: true }));
  // A new member asks any other for the member list.
  for (const other of cluster.running) await cluster.waitUntilServing(other);
  member.process.start();
  await member.process.waitForPort(member.process.clientPort);
  await patiently(() => client.cluster.promote(added.member.id));
  await cluster.waitUntilServing(member);
}
