// Upgrades a cluster of a release to this checkout, member by member and under load.
// The argument is the commit of the release; the default is the current one.
import { memberBinary } from "@quorate/tests-harness";
import { ChaosCluster } from "../chaos-cluster.js";
import { alternateFrontThreads, ChaosLoop, type ChaosReport } from "../chaos-loop.js";
import { finish } from "../finish.js";
import { releasedBinaryOrSkip } from "./build-release.js";

const release = process.argv[2] ?? "9179f576";
const seed = Number(process.env.SEED ?? 1);

finish("upgrade", seed, await upgrade(releasedBinaryOrSkip(release, "the rolling upgrade")));

async function upgrade(binary: string): Promise<ChaosReport> {
  // With so short a log, a member that was down catches up from a snapshot of the other version.
  const flags = ["--snapshot-count=50", "--snapshot-catchup-entries=20"];
  await using cluster = await ChaosCluster.start({ size: 3, binary, flags, flagsOf: alternateFrontThreads });
  // A member of 0.2.0 can stop when it reads a leased value of 2 KiB or more.
  const leasedBytesMax = release.startsWith("a478c78") ? 1900 : undefined;
  const loop = new ChaosLoop(cluster, { seed, print: console.log, leasedBytesMax });
  for (const member of cluster.members) {
    await loop.inject(`upgrade ${member.name}`, async () => {
      const exit = await member.process.stop("SIGTERM");
      if (exit.code !== 0 && exit.signal !== "SIGTERM") throw new Error(`${member.name}: ${JSON.stringify(exit)}`);
      member.process.replaceBinary(memberBinary());
      return { victims: [member], needsElection: false };
    });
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
  return loop.report;
}
