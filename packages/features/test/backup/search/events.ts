// What happens to the clusters and their archive. Each event ends with one running cluster, which is the intended one.
import { deleteTimeline, readCatalog } from "@quorate/backup";
import type { Weather } from "./bucket.js";
import { withDirectoryCopy } from "./directory-copy.js";
import { isData, type Stored } from "./ledger.js";
import type { Data, ModelCluster } from "./model-cluster.js";
import {
  archivedBy,
  checkAcceptance,
  checkLatest,
  checkPoint,
  checkRetention,
  checkSecondDamage,
  checkStatus,
  checkVerification,
  demand,
} from "./oracle.js";
import { hourMs, minuteMs, secondMs } from "./time.js";
import { restore, setDefault } from "./tools.js";
import { emptyData, type World } from "./world.js";

const weathers: readonly Weather[] = [
  {},
  {},
  { failing: 1 },
  { failing: 0.3, latencyMsMax: 400 },
  { unanswered: 0.3 },
  { hanging: 0.1, latencyMsMax: 1000 },
  { truncating: 0.3 },
  { listingLagMs: 3000, latencyMsMax: 300 },
  { listingLagMs: 20_000, unanswered: 0.1 },
];

/** Some seconds of writes, in which the bucket may misbehave and somebody restores. */
async function unrest(world: World): Promise<void> {
  const { random, bucket, intended } = world;
  // An object that has been listed does not leave the listing again.
  const weather = random.pick(weathers);
  if (weather.listingLagMs !== undefined) await world.time.pass(weather.listingLagMs);
  bucket.weather = weather;
  world.trace(`weather ${JSON.stringify(weather)}`);
  await world.work(random.integer(1, 12));
  const open = () => world.archive(() => world.work(3));
  if (random.chance(0.5)) await checkLatest(world, open());
  if (random.chance(0.3) && intended.made.length > 0)
    await checkPoint(world, random.integer(0, intended.made.length - 1), open);
}

/** The daily verification, and time for the members to act on it. */
async function verifyAndWait(world: World): Promise<void> {
  await world.calmDown();
  await checkVerification(world, world.archive());
  await world.calmDown();
}

/** The members repair whatever has happened. Only after a jump of the clock, or without their log, may they need the operator. */
export async function recover(world: World): Promise<void> {
  if (world.isLogCut) world.intended.write();
  await verifyAndWait(world);
  const failure = await checkStatus(world, world.intended);
  demand(failure === undefined || world.clockJumps > 0 || world.isLogCut, `the backup does not recover: ${failure}`);
  world.isLogCut = false;
  if (failure !== undefined) await choose(world, world.intended);
  await checkRetention(world);
}

/** The operator makes a running cluster the default. */
async function choose(world: World, cluster: ModelCluster): Promise<void> {
  const { timeline = "" } = cluster.uploader?.condition() ?? {};
  const archive = world.archive();
  const deletes = world.random.chance(0.4);
  world.trace(`the operator chooses ${timeline} of ${cluster.name}, deletes=${deletes}`);
  const others = (await readCatalog(archive)).filter(({ id }) => id !== timeline);
  if (deletes) for (const { id } of others) await deleteTimeline(archive, id);
  else await setDefault(archive, timeline);
  [world.intended, world.predecessor] = [cluster, undefined];
  await verifyAndWait(world);
  const failure = await checkStatus(world, cluster);
  demand(failure === undefined, `the operator's choice has not ended the doubt: ${failure}`);
}

async function end(world: World, cluster: ModelCluster, ids = cluster.ids): Promise<void> {
  if (world.random.chance(0.5)) cluster.crash(...ids);
  else await cluster.stop(...ids);
}

type Succession = Readonly<{ name: string; data: Data; size?: number; startsTimeline?: boolean; isWanted?: boolean }>;

/** A cluster takes the place of the intended one, which has ended. It is intended too if it is wanted or lacks nothing. */
async function succeed(world: World, { name, data, isWanted = false, ...options }: Succession): Promise<void> {
  const old = world.intended;
  const archived = archivedBy(
    old,
    [...world.bucket.objects.values()].filter(({ state }) => state !== "lost"),
  );
  const next = world.found(name, data, options);
  const isComplete = next.state.writes.length >= archived;
  if (isWanted || isComplete) [world.intended, world.predecessor] = [next, old];
  world.busy = [next];
  // Enough writes can take the new cluster past the revision of the old one, unless a restore has bumped that.
  const behind = old.state.revision - next.state.revision;
  if (world.random.chance(0.3) && behind < 1_000_000) for (let n = 0; n <= behind; n++) next.write();
  await unrest(world);
  next.write();
  await verifyAndWait(world);
  const failure = await checkStatus(world, next);
  const isClear = next.state.revision > old.state.revision + 1_000_000 || isComplete;
  const isUndisturbed = world.clockJumps === 0 && world.lastLossMs < 0;
  demand(failure === undefined || !isClear || !isUndisturbed, `a rightful successor is not the default: ${failure}`);
  if (failure !== undefined) await choose(world, next);
}

/** Restores a point of the intended cluster for a new cluster. */
async function restoredData(world: World, bumps: boolean): Promise<Data> {
  const { intended, random } = world;
  const recent = intended.made.slice(-5).map(({ count }) => intended.state.writes[count - 1]?.revision as number);
  const early = recent.length > 0 && (await restore(world.archive(), { kind: "revision", value: random.pick(recent) }));
  const found = early && !("refusal" in early) ? early : await restore(world.archive(), { kind: "latest" });
  demand(!("refusal" in found), "the archive of a healthy cluster cannot be restored");
  const archived = world.bucket.visible.filter(isData).map(({ name }) => Number(/-r(\d+)-/.exec(name)?.[1]));
  demand(!bumps || found.bumped > Math.max(...archived), "a restored cluster repeats revisions");
  return {
    initial: { index: 0, revision: bumps ? found.bumped : found.revision, writes: found.writes },
    entries: [],
    isRestored: true,
  };
}

/** A second cluster uses the archive beside the intended one for a while. */
async function runBeside(world: World, name: string, data: Data, startsTimeline: boolean): Promise<void> {
  const { intended, random } = world;
  const copy = world.found(name, data, { size: 1, startsTimeline });
  // Nothing tells a copy from a successor until the original has shown that it still runs, so nobody restores here.
  for (let rounds = random.integer(1, 3); rounds > 0; rounds--) {
    world.busy = random.pick([[copy], [copy, intended], [intended]]);
    copy.write();
    await world.work(random.integer(3, 15));
  }
  if (random.chance(0.3)) await world.workFor(8);
  await verifyAndWait(world);
  await checkStatus(world, copy);
  await checkStatus(world, intended);
  await end(world, copy);
  world.busy = [intended];
  await unrest(world);
  await verifyAndWait(world);
  if ((await checkStatus(world, intended)) !== undefined) await choose(world, intended);
}

function harm(
  world: World,
  object: Stored | undefined,
  how = world.random.pick(["cut", "cut", "altered", "lost"] as const),
): void {
  if (object?.state !== "whole") return;
  const { bytes } = object;
  world.trace(`${object.name} is ${how}`);
  world.isLogCut ||= object === ownObjects(world, "log").at(-1);
  object.state = how === "lost" ? how : "damaged";
  object.bytes =
    how === "cut" ? bytes.subarray(0, -9) : bytes.map((byte, at) => (at === bytes.length - 20 ? ~byte : byte));
  object.harmedMs = world.time.monotonicMs();
  world.lastLossMs = object.harmedMs;
}

function ownObjects({ bucket, intended }: World, kind: string): Stored[] {
  const { timeline } = intended.uploader?.condition() ?? {};
  return bucket.visible.filter((one) => one.timeline === timeline && one.kind === kind);
}

async function restart(world: World): Promise<void> {
  const { intended, random } = world;
  await end(world, intended);
  await world.time.pass(random.pick([1, 40]) * secondMs);
  for (const id of intended.ids) intended.start(id);
  intended.elect();
}

/** Two objects are harmed, at the same moment or before the first damage has expired. `checkSecondDamage` adds the latter. */
export async function twoDamages(world: World, losesFirstBase = world.random.chance(0.6)): Promise<void> {
  const { random } = world;
  const some = (kind: string): Stored | undefined => {
    const objects = ownObjects(world, kind);
    return objects[random.integer(0, objects.length)];
  };
  await recover(world);
  await world.work(15);
  const earliest = [...ownObjects(world, "log").slice(0, 6), ...ownObjects(world, "log").slice(-4)];
  if (losesFirstBase) harm(world, ownObjects(world, "base")[0], "lost");
  else for (const kind of [random.pick(["base", "log"]), random.pick(["base", "log"])]) harm(world, some(kind));
  await checkLatest(world, world.archive());
  if (random.chance(0.3)) await restart(world);
  await world.work(random.pick([0, 20]));
  await recover(world);
  await checkSecondDamage(world, [...new Set([...earliest, ...ownObjects(world, "base").slice(0, 2)])]);
  await checkAcceptance(world);
}

export const events: Readonly<Record<string, (world: World) => Promise<void>>> = {
  unrest,
  "days pass": (world) => world.workFor(world.random.pick([7, 30, 80])),
  "idle days pass": (world) => world.clearUp().then(() => world.time.leap(world.random.pick([2, 20]), 4 * hourMs)),
  async "the leader changes"(world) {
    const { intended, random } = world;
    const { leader } = intended;
    await unrest(world);
    if (leader === undefined || intended.ids.length === 1 || random.chance(0.3)) return intended.elect();
    // The deposed leader goes on uploading.
    intended.cutOff(leader, true);
    await world.work(random.integer(1, 8));
    intended.cutOff(leader, false);
  },
  async "the cluster restarts"(world) {
    await unrest(world);
    await restart(world);
    await unrest(world);
  },
  async "a member is wiped and joins again"(world) {
    const { intended, random } = world;
    if (intended.ids.length === 1) return;
    const id = random.pick(intended.ids);
    await end(world, intended, [id]);
    if (intended.leader === undefined) intended.elect();
    await unrest(world);
    intended.start(id, true);
    await world.work(random.integer(0, 3));
    intended.elect(id);
    world.isLogCut = true;
    world.lastLossMs = world.time.monotonicMs();
  },
  async "an outage outlasts the log"(world) {
    world.bucket.weather = { failing: 1 };
    await world.work(40);
    world.intended.compactLogs();
    world.isLogCut = true;
    world.lastLossMs = world.time.monotonicMs();
    await unrest(world);
  },
  async "the share is unmounted for a while"(world) {
    await world.clearUp();
    const mount = world.bucket.unmount();
    await world.work(world.random.pick([4, 30]));
    mount();
    world.lastLossMs = world.time.monotonicMs();
    await world.work(20);
  },
  async "the clock jumps"(world) {
    const byMs = world.random.pick([-1, 1]) * world.random.pick([minuteMs, 5 * hourMs, 365 * 24 * hourMs]);
    world.trace(`by ${byMs} ms`);
    world.time.jumpWall(byMs);
    world.clockJumps++;
    await unrest(world);
    if (world.random.chance(0.5)) world.time.jumpWall(-byMs);
  },
  async "an object is harmed"(world) {
    const { random } = world;
    const objects = ownObjects(world, random.pick(["base", "log"]));
    harm(world, objects.at(random.chance(0.5) ? -1 : random.integer(0, objects.length)));
    await checkLatest(world, world.archive());
    if (random.chance(0.5)) await restart(world);
    await unrest(world);
  },
  "two objects are harmed": twoDamages,
  async "the earlier timelines go to cold storage"(world) {
    await recover(world);
    const { bucket, intended } = world;
    const { timeline } = intended.uploader?.condition() ?? {};
    bucket.withheld = bucket.visible
      .filter((one) => isData(one) && one.timeline !== timeline)
      .map((one) => one.timeline);
    await restart(world);
    intended.write();
    await world.calmDown();
    const failure = await checkStatus(world, intended);
    demand(failure === undefined, `an earlier timeline stops the backup: ${failure}`);
    await checkAcceptance(world);
    bucket.withheld = [];
  },
  async "the newest base is harmed before idle days"(world) {
    world.hasLargeBases = true;
    await world.workFor(7);
    world.hasLargeBases = false;
    harm(world, ownObjects(world, "base").at(-1));
    if (world.random.chance(0.5)) await restart(world);
    await world.time.leap(22, 4 * hourMs);
  },
  async "backup now, with a lagging listing"(world) {
    await recover(world);
    const { intended, bucket, time } = world;
    const before = intended.uploader?.totals.bases ?? 0;
    bucket.weather = { listingLagMs: 3 * secondMs };
    intended.write();
    await intended.uploader?.requestBase();
    for (let n = 0; n < 40; n++) {
      await time.pass(500);
      demand(intended.failure === undefined, `a good upload is reported as failed: ${intended.failure}`);
    }
    demand(intended.uploader?.totals.bases === before + 1, "a requested base is not uploaded exactly once");
  },
  async "tools run beside retention"(world) {
    await recover(world);
    await world.workFor(world.random.pick([2, 76]));
    await checkVerification(
      world,
      world.archive(() => world.workFor(4)),
    );
    await checkLatest(
      world,
      world.archive(() => world.workFor(world.random.pick([4, 80]))),
    );
  },
  async "the archive is read from a busy directory"(world) {
    await world.work(10);
    await withDirectoryCopy(world.bucket.visible, (store) => checkLatest(world, { store, key: world.settings.key }));
  },
  async "the cluster restarts on empty disks"(world) {
    await recover(world);
    await end(world, world.intended);
    await succeed(world, { name: "empty", data: emptyData });
  },
  async "a disk is rolled back, or a survivor is forced"(world) {
    const { random } = world;
    await recover(world);
    await world.work(8);
    await end(world, world.intended);
    const data = world.intended.copy(random.pick([0, 0, 1, 6]));
    const startsTimeline = random.chance(0.6);
    await succeed(world, { name: startsTimeline ? "forced" : "rolled back", data, size: 1, startsTimeline });
  },
  async "an earlier point is restored"(world) {
    await recover(world);
    await end(world, world.intended);
    const bumps = world.random.chance(0.6);
    await succeed(world, {
      name: bumps ? "restored" : "unbumped",
      data: await restoredData(world, bumps),
      isWanted: true,
    });
  },
  async "a disk is cloned"(world) {
    await recover(world);
    await runBeside(world, "clone", world.intended.copy(world.random.pick([0, 0, 2])), world.random.chance(0.3));
  },
  async "a trial restore uses the same archive"(world) {
    await recover(world);
    await runBeside(world, "trial", await restoredData(world, true), false);
  },
};
