// Runs rounds between checkpoints until nothing grows any more, or until what still grows cannot be chance.
import { setTimeout as sleep } from "node:timers/promises";
import type { AuthRoleListResponse, AuthUserListResponse, LeaseLeasesResponse } from "@quorate/proto";
import { eventually, type MemberProcess } from "@quorate/tests-harness";
import { takeCheckpoint } from "./checkpoint.ts";
import { type Checkpoint, findGrowth, type Growth } from "./growth.ts";
import { compact } from "./requests.ts";
import type { Stage } from "./stage.ts";
import { below, bytes, repeat } from "./workload.ts";

/** Longer than the shortened histories. */
const settleMs = 2500;
const fillerWrites = 200;
const namesShown = 40;

export type Plan = Readonly<{
  round(): Promise<void>;
  /** Neither counts the first round, which fills the histories and warms up the compilers. */
  roundsMin: number;
  roundsMax: number;
  members: readonly MemberProcess[];
  /** What grows by design. */
  expected?: readonly RegExp[];
}>;

export type Measurement = Readonly<{
  member: string;
  checkpoints: readonly Checkpoint[];
  leaks: readonly Growth[];
  byDesign: readonly Growth[];
}>;

/** A repetition that has timed out leaves its data behind, which is no leak. */
async function deleteData(stage: Stage): Promise<void> {
  const root = stage.at(stage.observed[0]);
  const isAdded = (name: string): boolean => name !== "root";
  const { leases } = await root.call<LeaseLeasesResponse>("Lease/LeaseLeases");
  for (const lease of leases) await root.call("Lease/LeaseRevoke", lease);
  const { users } = await root.call<AuthUserListResponse>("Auth/UserList");
  for (const name of users.filter(isAdded)) await root.call("Auth/UserDelete", { name });
  const { roles } = await root.call<AuthRoleListResponse>("Auth/RoleList");
  for (const role of roles.filter(isAdded)) await root.call("Auth/RoleDelete", { role });
  await root.call("KV/DeleteRange", below("/"));
}

/** Brings the cluster into the same state before each checkpoint. */
async function settle(stage: Stage): Promise<void> {
  await stage.lead(stage.observed[0]);
  await eventually(() => deleteData(stage));
  // These replace the entries in memory, even if a round has written few.
  await repeat(fillerWrites, 20, () => stage.at(stage.observed[0]).call("KV/Put", { key: bytes("/filler") }));
  await compact(stage);
  await stage.backUp();
  await sleep(settleMs);
}

export async function measure(
  stage: Stage,
  { round, roundsMin, roundsMax, members, expected = [] }: Plan,
): Promise<Measurement[]> {
  const series = new Map(members.map((member): [MemberProcess, Checkpoint[]] => [member, []]));
  const measurements: Measurement[] = [];
  for (let rounds = 0; series.size > 0; rounds++) {
    await round();
    await settle(stage);
    for (const [member, checkpoints] of series) {
      checkpoints.push(await takeCheckpoint(stage, member));
      const growth = findGrowth(checkpoints);
      const byDesign = growth.filter(({ name }) => expected.some((pattern) => pattern.test(name)));
      const leaks = growth.filter((one) => !byDesign.includes(one));
      const names =
        leaks.length > namesShown
          ? `${leaks.length} values`
          : leaks.map(({ name, series }) => `\n  ${name}: ${series.join(" ")}`).join("");
      console.log(`round ${rounds}, ${member.name}${names && `; still rising: ${names}`}`);
      if (rounds < (leaks.length > 0 ? roundsMax : roundsMin)) continue;
      measurements.push({ member: member.name, checkpoints, leaks, byDesign });
      series.delete(member);
    }
    await stage.lead(stage.observed[0]);
  }
  return measurements;
}
