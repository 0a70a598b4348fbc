import { describe, expect, it } from "vitest";
import { hasFile, segmentsOf } from "../src/starts/disk-faults.js";
import { Episodes, faults } from "../src/starts/episodes.js";
import type { Host } from "../src/starts/hosts.js";
import { runEpisodes } from "../src/starts/random-episodes.js";

const seed = Number(process.env.SEED ?? 1);
const seeds = Number(process.env.SEEDS ?? 4);

describe(`a host (SEED=${seed})`, () => {
  it.each([
    ...faults.filter((fault) => /empty|-log|missing|header/.test(fault)).map((fault) => ({ fault, isLogWhole: false })),
    { fault: "corrupt-header", isLogWhole: true } as const,
  ])("recovers from $fault with a power loss at each file operation (whole log: $isLogWhole)", async (given) => {
    const { fault, isLogWhole } = given;
    await using episodes = await Episodes.begin({ seed, isLogWhole });
    const host = episodes.hosts.all[2] as Host;
    const machine = episodes.hosts.world.cluster.machine(host.machine);
    const keptLogs = (): number =>
      machine.disk
        .list("/wal")
        .filter((name) => name.startsWith("lost-") && segmentsOf(machine, `/wal/${name}`).length > 0).length;
    let powerLossAt = 1;
    for (let hasMore = true; hasMore; powerLossAt++) {
      const before = keptLogs();
      hasMore = await episodes.run({ host, fault, powerLossAt });
      if (fault === "corrupt-log") expect(keptLogs()).toBeGreaterThan(before);
      if (fault.endsWith("-log")) expect(hasFile(machine, "lost.db")).toBe(true);
    }
    expect(powerLossAt).toBeGreaterThan(10);
  });

  it("joins at the same time as two others, through repeated power losses", async () => {
    await using episodes = await Episodes.begin({ seed });
    const { hosts } = episodes;
    const { cluster, random } = hosts.world;
    const joining = [hosts.add(), hosts.add(), hosts.add()];
    for (const host of joining) hosts.start(host);
    for (let round = 1; round <= 9; round++) {
      const host = random.pick(joining);
      cluster.crashAtOperation(host.machine, random.integer(1, 20));
      await hosts.advance(1500);
      cluster.machine(host.machine).disk.losePowerAt(Number.POSITIVE_INFINITY);
    }
    for (const host of joining) await episodes.untilHealthy(host);
    await episodes.checkCluster();
    expect(hosts.powerLosses).toBeGreaterThan(2);
  });

  it("recovers from random faults, power losses and nearly full disks", async () => {
    const steps = new Set<unknown>();
    for (let at = 0; at < seeds; at++) for (const step of await runEpisodes(seed + at, 12)) steps.add(step);
    expect([...steps]).toEqual(expect.arrayContaining(["join", "replace", "repair", "install"]));
  });
});
