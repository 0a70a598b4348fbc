// The rule: a restore that succeeds has every archived write of the intended cluster up to the requested point. The status and
// a verification succeed only if such a restore would, and fail only if it would not, with the one exception below.
import type { Archive } from "@quorate/backup";
import { leadsTo, type State } from "./history.js";
import { floorOf, isData, reachable, type Stored } from "./ledger.js";
import type { ModelCluster } from "./model-cluster.js";
import { hourMs, secondMs } from "./time.js";
import { type Rejection, restore, verify } from "./tools.js";
import type { World } from "./world.js";

export function demand(isKept: boolean, violation: string): asserts isKept {
  if (!isKept) throw new Error(violation);
}

const describe = (outcome: State | Rejection): string =>
  "refusal" in outcome ? outcome.refusal : `${outcome.writes.length} writes, at revision ${outcome.revision}`;

const isWhole = ({ state }: Stored): boolean => state === "whole";

/** The number of a cluster's writes that a reader can know to be archived, or -1 if it has stored nothing. */
export function archivedBy(cluster: ModelCluster, objects: readonly Stored[]): number {
  const floors = new Set(
    objects.filter(({ kind, last }) => kind === "floor" && last > 2 ** 52).map((one) => one.timeline),
  );
  const own = objects.filter(
    (one) => one.owner === cluster && isData(one) && one.state !== "never whole" && !floors.has(one.timeline),
  );
  return own.length === 0 ? -1 : cluster.countAt(Math.max(...own.map(({ last }) => last)));
}

/** Restores the latest point. It may fail. */
export async function checkLatest(world: World, archive: Archive): Promise<State | Rejection> {
  const { intended, predecessor, bucket } = world;
  const isNew = predecessor !== undefined && archivedBy(intended, bucket.visible) < 0;
  const right = (isNew ? [intended, predecessor] : [intended]).map((cluster) => ({
    cluster,
    count: archivedBy(cluster, bucket.visible),
  }));
  const found = await restore(archive, { kind: "latest" });
  await world.toolsDone;
  world.trace(`restore: ${describe(found)}`);
  demand(
    "refusal" in found ||
      right.some(({ cluster, count }) => leadsTo(found.writes, cluster.state.writes) && found.writes.length >= count),
    `a restore lacks archived writes of the intended cluster, or has others: ${describe(found)}, where ${intended.name} has archived ${right[0]?.count}`,
  );
  return found;
}

/** Restores the revision and the time of one write of the intended cluster. @returns why the revision is refused. */
export async function checkPoint(world: World, n: number, open: () => Archive, timeline?: string) {
  const { made, state } = world.intended;
  const { count, wallMs, atMs } = made[n] as (typeof made)[number];
  // A revision or a time that the cluster has not archived yet is no point of it.
  if (count > archivedBy(world.intended, world.bucket.visible)) return "it is not archived";
  const revision = state.writes[count - 1]?.revision as number;
  const found = await restore(open(), { kind: "revision", value: revision }, timeline);
  await world.toolsDone;
  const isRight = (one: State): boolean => one.writes.length === count && leadsTo(one.writes, state.writes);
  demand("refusal" in found || isRight(found), `a restore of revision ${revision} has ${describe(found)}`);
  // A clock that has jumped may have shown a time twice.
  if (world.clockJumps === 0 && (made[n + 1]?.atMs ?? 0) > atMs) {
    const timed = await restore(open(), { kind: "timeMs", value: wallMs }, timeline);
    await world.toolsDone;
    demand(
      "refusal" in timed || isRight(timed),
      `a restore of the time of revision ${revision} has ${describe(timed)}`,
    );
  }
  return "refusal" in found ? found.refusal : undefined;
}

/** Whether a timeline has fewer points than it would if its objects in these states were whole. */
function hasLostPoints({ bucket }: World, states: readonly Stored["state"][]): boolean {
  const objects = [...bucket.objects.values()];
  return [...new Set(objects.filter(isData).map(({ timeline }) => timeline))].some(
    (timeline) =>
      reachable(objects, timeline, isWhole).size <
      reachable(objects, timeline, (one) => isWhole(one) || states.includes(one.state)).size,
  );
}

/**
 * The lost segments that end by the first base of their timeline, and have not expired. No restore needs them. A verification
 * may still report one, because it does not tell that loss from the loss of everything up to a base after a gap.
 */
function lostBeforeFirstBase({ bucket }: World): Stored[] {
  const objects = [...bucket.objects.values()];
  return objects.filter(({ kind, state, timeline, last }) => {
    if (kind !== "log" || state !== "lost") return false;
    const own = objects.filter((one) => one.timeline === timeline);
    return last > floorOf(own) && !own.some((one) => one.kind === "base" && isWhole(one) && one.last < last);
  });
}

/** Verifies while the bucket works. @returns why it fails. */
export async function checkVerification(world: World, archive: Archive): Promise<string | undefined> {
  const mayFail = hasLostPoints(world, ["damaged", "lost", "never whole"]);
  const tolerated = lostBeforeFirstBase(world).map(({ name }) => `object ${name} is missing;`);
  const failures = await verify(archive, world.time.wallMs());
  await world.toolsDone;
  world.trace(`verify: ${failures[0] ?? "ok"}`);
  const latest = await checkLatest(world, world.archive());
  if (failures.length === 0) {
    demand(!("refusal" in latest), `the verification succeeds, but a restore fails: ${describe(latest)}`);
    demand(!hasLostPoints(world, ["damaged"]), "the verification succeeds, but a damaged object is needed");
  }
  for (const failure of failures.filter((one) => !tolerated.some((start) => one.startsWith(start))))
    demand(mayFail || "refusal" in latest, `the verification fails, but every point can be restored: ${failure}`);
  return failures[0];
}

/** No further corruption turns a verification that has failed for lost points into a success. The bucket must work. */
export async function checkSecondDamage(world: World, candidates: readonly Stored[]): Promise<void> {
  const [failure] = await verify(world.archive());
  if (failure === undefined || !hasLostPoints(world, ["damaged", "lost"])) return;
  for (const object of candidates.filter(isWhole)) {
    const { bytes } = object;
    object.bytes = bytes.subarray(0, -9);
    const [second] = await verify(world.archive());
    object.bytes = bytes;
    demand(second !== undefined, `the corruption of ${object.name} hides a loss: ${failure}`);
  }
}

/** Once the latest point can be restored, the operator can make the verification pass, and loses nothing by that. */
export async function checkAcceptance(world: World): Promise<void> {
  const { bucket } = world;
  const before = new Set(bucket.objects.keys());
  const failure = (await verify(world.archive(), undefined, true))[0] ?? (await verify(world.archive()))[0];
  const latest = await checkLatest(world, world.archive());
  demand("refusal" in latest === (failure !== undefined), `accepted damage gives "${failure}" for ${describe(latest)}`);
  demand(before.isSubsetOf(bucket.objects), "accepting damage has deleted an object");
  // The other rules expect all damage to count.
  for (const name of new Set(bucket.objects.keys()).difference(before)) await world.archive().store.delete(name);
}

/** Compares the status with a restore, after the members have had their time. @returns why both fail. */
export async function checkStatus(world: World, cluster: ModelCluster): Promise<string | undefined> {
  const found = await checkLatest(world, world.archive());
  const isComplete = !("refusal" in found) && leadsTo(cluster.state.writes, found.writes);
  const { failure } = cluster;
  if (failure === undefined)
    demand(isComplete, `the status of ${cluster.name} succeeds, but a restore has: ${describe(found)}`);
  else demand(!isComplete || cluster !== world.intended, `the status fails, but a restore succeeds: ${failure}`);
  return failure;
}

/** Retention keeps 72 hours, and deletes the segments before them. */
export async function checkRetention(world: World): Promise<void> {
  const { intended, time, bucket, random, settings } = world;
  const { timeline = "" } = intended.uploader?.condition() ?? {};
  const own = bucket.visible.filter((one) => one.timeline === timeline && isData(one));
  // A jump of the clock may cost a twelfth of the period.
  const keptMs = (settings.retention.ageMs ?? 0) * (1 - Math.max(world.clockJumps - 1, 0) / 12);
  const sinceMs = Math.max(
    time.monotonicMs() - keptMs,
    world.lastLossMs + 2 * hourMs,
    bucket.firstBaseMs.get(timeline) ?? 0,
  );
  const promised = [...intended.made.keys()].filter((n) => (intended.made[n]?.atMs ?? 0) > sinceMs);
  // Points behind a harmed object are lost until the next base.
  const isIntact = [...bucket.objects.values()].every((one) => one.timeline !== timeline || isWhole(one));
  for (const n of promised.length > 0 && isIntact ? [promised[0] as number, random.pick(promised)] : []) {
    const rejection = await checkPoint(world, n, () => world.archive(), timeline);
    demand(rejection === undefined, `a point within the retention period is refused: ${rejection}`);
  }
  const expired = own.filter(
    ({ kind, storedMs, state }) => kind === "base" && state === "whole" && storedMs < time.monotonicMs() - 80 * hourMs,
  );
  // The floor moves only to a later base, so the few segments before the first one stay until then.
  const hasFloor = bucket.visible.some((one) => one.timeline === timeline && one.kind === "floor");
  const firstBase = Math.min(...own.filter(({ kind }) => kind === "base").map(({ last }) => last));
  if (!hasFloor && expired.at(-1)?.last === firstBase) return;
  const overdue = own.find(({ kind, last }) => kind === "log" && last < (expired.at(-1)?.last ?? 0));
  demand(overdue === undefined || world.clockJumps > 0, `retention has kept ${overdue?.name}`);
}

/** Retention may delete a base only after it has read the next one whole. @returns a violation. */
export function checkDeletion({ bucket, time }: World, deleted: Stored): string | undefined {
  if (deleted.kind !== "base" || !isWhole(deleted)) return undefined;
  const own = [...bucket.objects.values()].filter(({ timeline }) => timeline === deleted.timeline);
  const floor = own.findLast(({ kind }) => kind === "floor");
  if (floor !== undefined && floor.last > 2 ** 52) return undefined;
  const decidedMs = floor?.storedMs ?? time.monotonicMs();
  const wasWhole = (one: Stored): boolean => isWhole(one) || (one.harmedMs ?? 0) > decidedMs - 120 * secondMs;
  const later = own.filter((one) => one.kind === "base" && one !== deleted && one.last >= deleted.last);
  return later.some(wasWhole) ? undefined : `retention has deleted the last good base, ${deleted.name}`;
}
