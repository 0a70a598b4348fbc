// Shows that the measurement finds one small object for each request, connection and election, and native memory.
import assert from "node:assert/strict";
import { askProbe, memoryGauges } from "./checkpoint.ts";
import { measure } from "./measure.ts";
import { requests, sendRequests } from "./requests.ts";
import type { Stage } from "./stage.ts";
import { repeat } from "./workload.ts";

/** No more requests, connections and elections than a round of the quick form has. */
async function round(stage: Stage): Promise<void> {
  const [leader, follower] = stage.observed;
  await sendRequests(stage, leader, requests.quick);
  await repeat(10, 1, async () => {
    using connection = stage.connect(leader, stage.newOrigin());
    await connection.call("Maintenance/Status");
  });
  await stage.lead(follower);
}

/** The leader leaks from now on. @returns what was found. */
export async function findPlantedLeaks(stage: Stage): Promise<string> {
  const [leader] = stage.observed;
  await askProbe(leader, "plant");
  const [measurement] = await measure(stage, {
    round: () => round(stage),
    roundsMin: 3,
    roundsMax: 3,
    members: [leader],
  });
  const names = ["requests", "connections", "elections"].map((kind) => `main: Planted.${kind}`);
  const found = [...names, memoryGauges.allocated].map((name) => {
    const leak = measurement?.leaks.find((one) => one.name === name);
    assert.ok(leak !== undefined, `the leak in "${name}" was not found`);
    return `${name} +${leak.added} B`;
  });
  return found.join(", ");
}
