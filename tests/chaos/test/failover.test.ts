import { expect, it } from "vitest";
import { ChaosCluster, type ChaosMember } from "../src/index.js";

/** Only the member that is killed has a short election timeout, which starts the cluster quickly. */
const flagsOf = (name: string): string[] => [`--election-timeout=${name === "m1" ? 5000 : 50_000}`];

for (const size of [3, 5]) {
  it(`replaces a killed leader of ${size} members without waiting for the election timeout`, async () => {
    await using cluster = await ChaosCluster.start({ size, flagsOf });
    const leader = cluster.members[0] as ChaosMember;
    await cluster.moveLeader(leader);
    await cluster.kill(leader);
    // It gives up after 30 seconds, long before any member's election timeout.
    const { leader: next } = await cluster.waitForLeader();
    expect(next).not.toBe(leader);
    for (const member of cluster.running) {
      await cluster.waitUntilServing(member);
      const client = cluster.clientOf(member);
      await client.put([{ key: member.name, value: "after", lease: "0" }]);
      expect((await client.get(member.name)).state).toMatchObject({ value: "after" });
      client.close();
    }
  });
}
