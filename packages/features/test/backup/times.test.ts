// A restore to a time has exactly the writes up to that time, or is refused.
import type { ObjectStore } from "@quorate/backup";
import type { MemberId } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, it, onTestFinished } from "vitest";
import { makeRepeatable } from "./search/time.js";
import { restore } from "./search/tools.js";
import { emptyData, World } from "./search/world.js";

/** Three members with a complete backup, whose target has just begun to fail. */
async function inOutage() {
  onTestFinished(makeRepeatable(new SimulatedRandom(1)));
  // Nothing is deleted here, so no store has to answer the deletion of a missing object.
  const world = new World(1, {} as ObjectStore);
  world.intended.crash(...world.intended.ids);
  const cluster = world.found("second", emptyData, { size: 3 });
  const { time, bucket } = world;
  cluster.write();
  await time.pass(10_000);
  bucket.weather = { failing: 1 };
  const recover = async (): Promise<void> => {
    bucket.weather = {};
    cluster.write();
    await time.pass(10_000);
  };
  const outcomeAt = async (value: number): Promise<string> => {
    const found = await restore(world.archive(), { kind: "timeMs", value });
    if ("refusal" in found) return found.refusal.includes("are not known") ? "refused" : found.refusal;
    const lacking = cluster.made.filter(({ wallMs }) => wallMs <= value).length - found.writes.length;
    return lacking === 0 ? "exact" : `it lacks ${lacking} writes`;
  };
  return { cluster, time, recover, outcomeAt };
}

it("refuses only the times near a write that the next uploader has applied late", async () => {
  const { cluster, time, recover, outcomeAt } = await inOutage();
  const next = cluster.ids.find((id) => id !== cluster.leader) as MemberId;
  await time.pass(10_000);
  cluster.cutOff(next, true);
  cluster.write();
  const writtenMs = time.wallMs();
  await time.pass(500);
  cluster.cutOff(next, false);
  await time.pass(5000);
  cluster.elect(next);
  await recover();
  const outcomes = [];
  for (const afterMs of [-3000, 0, 499, 500, 3000, 5400]) outcomes.push(await outcomeAt(writtenMs + afterMs));
  expect(outcomes).toEqual(["exact", "refused", "refused", "exact", "exact", "exact"]);
});

it("refuses the times between the writes of a backlog whose times have been merged", async () => {
  const { cluster, time, recover, outcomeAt } = await inOutage();
  await time.pass(1000);
  const startMs = time.wallMs();
  await time.leap(16_500, 1, () => cluster.write());
  await recover();
  const outcomes = [];
  for (const afterMs of [-500, 25, 9000]) outcomes.push(await outcomeAt(startMs + afterMs));
  expect(outcomes).toEqual(["exact", "refused", "exact"]);
});
