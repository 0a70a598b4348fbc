import { SimulatedRandom } from "@quorate/testkit";
import { SimFailure } from "../sim-failure.js";
import { Trace } from "../trace.js";
import { grownBeginnings } from "./beginnings.js";
import { Episodes, faults, logFaults } from "./episodes.js";
import { stateDirectory } from "./host-disk.js";
import { runSecondStore, secondStores } from "./second-store.js";

/** Runs episodes that the seed draws. @returns the steps that the starts have taken. @throws SimFailure. */
export async function runEpisodes(seed: number, count: number, trace = new Trace()): Promise<readonly unknown[]> {
  const random = new SimulatedRandom(seed);
  const isGrown = random.chance(0.4);
  const cluster = {
    members: random.chance(0.25) ? 5 : 3,
    isLogWhole: random.chance(0.3),
    beginning: isGrown ? random.pick(grownBeginnings) : random.pick(["together", "restored"] as const),
  };
  await using episodes = await Episodes.begin({ seed, trace, ...cluster });
  const { all, world, lines } = episodes.hosts;
  for (let done = 0; done < count; done++) {
    const [host, fault] = [random.pick(all), random.pick(faults)];
    if (isGrown && all[0]?.id === 1n && random.chance(0.5)) {
      const kind = random.pick(secondStores);
      world.note(`the first host of a ${cluster.beginning} cluster starts a second store (${kind})`);
      await runSecondStore(episodes, kind);
      continue;
    }
    // A fresh log knows only the initial members.
    if (all.every(({ id, machine }) => id === machine) && random.chance(0.4)) {
      world.note(`${host.machine} loses a log that decides an election`);
      await episodes.loseDecidingLog(host, { startsFirst: random.chance(0.5) });
      continue;
    }
    world.note(`${host.machine} gets the fault ${fault}`);
    const powerLossAt = random.chance(0.6) ? random.integer(1, 50) : undefined;
    const mayBeFull = !logFaults.includes(fault) && fault !== "requested-repair" && random.chance(0.4);
    const nearlyFull = mayBeFull ? random.pick(all.filter((other) => other !== host)) : undefined;
    await episodes.run({ host, fault, powerLossAt, nearlyFull });
    if (world.cluster.machine(host.machine).disk.exists(`${stateDirectory}/db.suspect`)) {
      throw new SimFailure("a repair ends", `${host.machine} still suspects its database after ${fault}`);
    }
  }
  return lines.flatMap(({ fields }) => fields.step ?? []);
}
