import { SimulatedRandom } from "@quorate/testkit";
import { makeMaintenanceSteps } from "./maintenance-work.js";
import { makeMixedSteps } from "./make-mixed-steps.js";
import { roomCount } from "./room-work.js";
import { makeSharingSteps } from "./sharing-work.js";
import type { ClientAction, Plan, Setting, Step, WorldAction } from "./plan.js";

/** What a search may switch off. */
export type PlanOptions = Readonly<{
  faultsMs?: number | undefined;
  hasMembershipChanges?: boolean | undefined;
  hasCorruption?: boolean | undefined;
  /** Runs with drawn limits also get overlapping maintenance, and changes of quotas and cluster settings. */
  hasMaintenance?: boolean | undefined;
}>;

const keyCount = 8;
const leaseCount = 6;

/** Bad disks and refused connections are drawn apart from these. */
type FaultKind = Exclude<WorldAction["kind"], "bad-disk" | "reject" | "kill-leader" | "close-port" | "corrupt">;

/** Chances of what happens in one run, drawn for each run anew: a run with few kinds of trouble finds other bugs than one with all. */
type Mood = Readonly<{
  operationsPerSecond: number;
  faultsPerSecond: number;
  faults: readonly FaultKind[];
  actions: readonly ClientAction["kind"][];
}>;

const faultKinds: readonly FaultKind[] = [
  "crash",
  "crash-at-write",
  "disk-error",
  "stop",
  "pause",
  "partition",
  "cut",
  "network",
  "slow-disk",
  "clock-jump",
  "hunt-leaders",
];
const commonActions: readonly ClientAction["kind"][] = [
  "put",
  "put",
  "put",
  "swap",
  "swap",
  "range",
  "range",
  "range",
  "delete",
];
const rareActions: readonly ClientAction["kind"][] = [
  "grant",
  "keep-alive",
  "keep-alive",
  "revoke",
  "compact",
  "hash",
  "defragment",
  "move-leader",
];
const memberActions: readonly ClientAction["kind"][] = ["add-member", "promote", "promote", "remove-member"];

/** Makes up a run. The same seed and options make up the same one. */
export function makePlan(seed: number, options: PlanOptions = {}): Plan {
  const random = new SimulatedRandom(seed);
  const isHunt = random.chance(0.25);
  // Drawn apart, so that what else a seed stands for does not depend on it.
  const diskRandom = new SimulatedRandom(seed + 2_000_003);
  const disks = isHunt ? "healthy" : diskRandom.pick(["healthy", "healthy", "among-others", "alone"] as const);
  const setting = isHunt ? { ...makeSetting(random), ...huntSetting(random) } : makeSetting(random);
  const faultsMs = options.faultsMs ?? 15_000;
  const specialMood = isHunt ? huntMood : disks === "alone" ? diskMood : undefined;
  const mood = specialMood ?? makeMood(random, options.hasMembershipChanges ?? false);
  const steps: Step[] = [];
  let nextGrant = 0;
  for (let atMs = 0; atMs < faultsMs; atMs += wait(random, mood.operationsPerSecond)) {
    const kind = random.pick(random.chance(0.8) ? commonActions : mood.actions);
    const action = makeAction(kind, random, nextGrant);
    if (kind === "grant") nextGrant += 1;
    steps.push({ atMs, who: "client", at: random.integer(0, 59), action });
  }
  if (isHunt) steps.push({ atMs: 0, who: "world", action: longHunt(random) });
  for (let atMs = 0; atMs < faultsMs; atMs += wait(random, mood.faultsPerSecond)) {
    steps.push({ atMs, who: "world", action: makeFault(random.pick(mood.faults), random) });
  }
  for (let atMs = 500; atMs < faultsMs; atMs += 1500) {
    const action: WorldAction = { kind: "note-database", member: random.integer(0, 59) };
    steps.push({ atMs, who: "world", action });
  }
  const rooms = makeRoomSteps(seed, faultsMs);
  const mixed = isHunt ? [] : makeMixedSteps(seed, faultsMs);
  steps.push(...rooms, ...mixed);
  if (disks !== "healthy") steps.push(...makeDiskSteps(diskRandom, faultsMs));
  if (disks !== "healthy" || diskRandom.chance(0.3)) steps.push(...makeRevocations(diskRandom, faultsMs));
  if (!isHunt && disks !== "alone") steps.push(...makeRejectionSteps(seed, faultsMs));
  if (!isHunt) steps.push(...makeClosedPort(seed, faultsMs));
  const isCorrupted = options.hasCorruption === true && disks !== "alone" && setting.members > 1;
  const corruptions = isCorrupted ? makeCorruptions(seed, faultsMs) : [];
  steps.push(...corruptions);
  const hasMaintenance = options.hasMaintenance === true && mixed.length > 0;
  if (hasMaintenance) steps.push(...makeMaintenanceSteps(seed, faultsMs), ...makeSharingSteps(seed, faultsMs));
  const hasOldFormat = hasMaintenance && corruptions.length === 0 && disks !== "alone" && seed % 2 === 1;
  if (hasOldFormat) steps.push({ atMs: faultsMs / 2, who: "world", action: { kind: "stop", member: 0, downMs: 200 } });
  steps.sort((a, b) => a.atMs - b.atMs);
  const extras: Partial<Setting> = {
    ...(rooms.length > 0 ? { hasGuests: true } : {}),
    ...(disks === "healthy" ? {} : { headBytesMax: diskRandom.pick([2048, 8192]) }),
    ...(mixed.length > 0 ? { limitsSeed: seed + 8_000_009, hasFlood: true } : {}),
    ...(hasMaintenance ? { hasMaintenance, hasBackup: seed % 3 > 0, hasOldFormat } : {}),
    ...(hasMaintenance && disks !== "alone" && seed % 5 < 2 ? { hasMemoryPressure: true } : {}),
    ...(corruptions.length > 0 ? { hasCorruption: true } : {}),
    ...(disks === "alone" ? { checksProgress: true } : {}),
  };
  return { seed, setting: { ...setting, ...extras }, faultsMs, steps };
}

/** The network is good and no process ends, so that an outage can only be due to a disk. */
const diskMood: Mood = {
  operationsPerSecond: 8,
  faultsPerSecond: 0.1,
  faults: ["clock-jump"],
  actions: ["grant", "keep-alive", "revoke", "compact", "defragment"],
};

/** Most faults begin early, so that a long one outlasts the time that the progress check allows. */
function makeDiskSteps(random: SimulatedRandom, faultsMs: number): Step[] {
  return Array.from({ length: random.integer(1, 4) }, (): Step => {
    const action: WorldAction = {
      kind: "bad-disk",
      member: random.chance(0.6) ? "leader" : random.integer(0, 59),
      under: random.pick(["log", "log", "database", "database", "both"] as const),
      fault: random.pick(["stalled", "full"] as const),
      forMs: random.pick([700, 2500, 6000, faultsMs, faultsMs]),
    };
    return { atMs: random.integer(0, Math.floor(faultsMs * random.pick([0.2, 0.2, 0.8]))), who: "world", action };
  });
}

/** In half of the runs, leaders refuse connections: because they were killed, or although they run. */
function makeRejectionSteps(seed: number, faultsMs: number): Step[] {
  const random = new SimulatedRandom(seed + 3_000_017);
  const steps: Step[] = [];
  if (!random.chance(0.5)) return steps;
  for (let atMs = wait(random, 0.5); atMs < faultsMs; atMs += wait(random, 0.5)) {
    const action: WorldAction = random.chance(0.3)
      ? { kind: "kill-leader", downMs: random.pick([0, 20, 200, 2000]) }
      : {
          kind: "reject",
          members: random.pick([31, 1 << random.integer(0, 4), random.integer(1, 30)]),
          isOneWay: random.chance(0.3),
          forMs: random.pick([10, 60, 400, 1500]),
          times: random.pick([1, 1, 4]),
        };
    steps.push({ atMs, who: "world", action });
    // Lease requests around that moment meet the old leader while it may still rely on its lease.
    for (const offsetMs of [-30, -10, 10, 30]) {
      const at = random.integer(0, 59);
      steps.push({ atMs: Math.max(0, atMs + offsetMs), who: "client", at, action: { kind: "revoke-and-renew" } });
    }
  }
  return steps;
}

/** In half of the runs, all links to one member are one-way. It begins early, to outlast the time that the progress check allows. */
function makeClosedPort(seed: number, faultsMs: number): Step[] {
  const random = new SimulatedRandom(seed + 5_000_011);
  if (!random.chance(0.5)) return [];
  const member = random.chance(0.7) ? "leader" : random.integer(0, 59);
  const action: WorldAction = { kind: "close-port", member, forMs: random.pick([2000, faultsMs, faultsMs]) };
  return [{ atMs: random.integer(0, Math.floor(faultsMs / 5)), who: "world", action }];
}

/** In half of the runs that allow it, files get corrupted. */
function makeCorruptions(seed: number, faultsMs: number): Step[] {
  const random = new SimulatedRandom(seed + 9_000_011);
  return Array.from({ length: random.chance(0.5) ? random.integer(1, 6) : 0 }, (): Step => {
    const target = random.pick(["value", "value", "value", "page", "file", "wal", "wal"] as const);
    const action: WorldAction = {
      kind: "corrupt",
      member: random.chance(0.4) ? "leader" : random.integer(0, 59),
      target,
      seed: random.integer(1, 1_000_000),
      downMs: target === "file" || random.chance(0.5) ? random.pick([0, 200, 2000]) : undefined,
    };
    return { atMs: random.integer(1000, faultsMs), who: "world", action };
  });
}

function makeRevocations(random: SimulatedRandom, faultsMs: number): Step[] {
  const steps: Step[] = [];
  for (let atMs = 0; atMs < faultsMs; atMs += wait(random, 2)) {
    steps.push({ atMs, who: "client", at: random.integer(0, 59), action: { kind: "revoke-and-renew" } });
  }
  return steps;
}

/** In a third of all runs there are guests. Drawn apart, so that what else a seed stands for does not depend on it. */
function makeRoomSteps(seed: number, faultsMs: number): Step[] {
  const random = new SimulatedRandom(seed + 1_000_003);
  const steps: Step[] = [];
  if (!random.chance(1 / 3)) return steps;
  for (let atMs = 0; atMs < faultsMs; atMs += wait(random, 12)) {
    const room = random.integer(0, roomCount - 1);
    const kind = random.pick(["write-room", "write-room", "read-room", "read-room", "read-room"] as const);
    const how = {
      by: random.pick(["certificate", "token"] as const),
      isSerializable: random.chance(0.5),
      isNested: random.chance(0.2),
    };
    const action = kind === "read-room" ? { kind, room, ...how } : { kind, room };
    steps.push({ atMs, who: "rooms", at: random.integer(0, 59), action });
  }
  for (let room = 0; room < roomCount; room++) {
    const atMs = random.integer(500, faultsMs);
    steps.push({ atMs, who: "rooms", at: random.integer(0, 59), action: { kind: "close-room", room } });
  }
  return steps;
}

function wait(random: SimulatedRandom, perSecond: number): number {
  return 1 + Math.round((-Math.log(1 - random.fraction()) * 1000) / perSecond);
}

function makeSetting(random: SimulatedRandom): Setting {
  return {
    members: random.pick([1, 3, 3, 3, 5]),
    snapshotCount: random.pick([10, 40, 200, 10_000]),
    catchUpEntries: random.pick([3, 30, 5000]),
    messageBytesMax: random.pick([0, 300, 1_048_576]),
    driftMax: random.pick([0, 0.001, 0.02]),
    watchers: random.integer(1, 3),
    delayMsMax: random.pick([1, 1, 5, 40]),
    syncMs: random.pick([0, 1, 5, 20]),
  };
}

/**
 * A world made for figure 8 of the Raft paper: leaders fall just after their election, again and again, while entries travel one by one. What is left of
 * their entries is spread unevenly, and who leads next has entries of older terms to deal with.
 */
const huntMood: Mood = { operationsPerSecond: 20, faultsPerSecond: 0.1, faults: ["network"], actions: ["put"] };

function longHunt(random: SimulatedRandom): WorldAction {
  const by = random.pick(["partition", "partition", "any"] as const);
  return { kind: "hunt-leaders", withinMs: 400, strikes: 100, by, downMs: 4000 };
}

function huntSetting(random: SimulatedRandom): Partial<Setting> {
  return {
    members: 3,
    messageBytesMax: 0,
    delayMsMax: random.pick([10, 40]),
    snapshotCount: 10_000,
    syncMs: random.pick([0, 5]),
  };
}

function makeMood(random: SimulatedRandom, hasMembershipChanges: boolean): Mood {
  const faults = faultKinds.filter(() => random.chance(0.5));
  const extra = hasMembershipChanges && random.chance(0.5) ? memberActions : [];
  return {
    operationsPerSecond: random.pick([3, 8, 20]),
    faultsPerSecond: random.pick([0.3, 0.8, 2]),
    faults: faults.length > 0 ? faults : ["crash"],
    actions: [...rareActions.filter(() => random.chance(0.7)), ...extra, "range"],
  };
}

function makeAction(kind: ClientAction["kind"], random: SimulatedRandom, grants: number): ClientAction {
  const key = random.integer(0, keyCount - 1);
  const lease = Math.max(0, grants - 1 - random.integer(0, leaseCount - 1));
  const bytes = random.pick([8, 8, 8, 200]);
  switch (kind) {
    case "put":
      return { kind, key, bytes, lease: random.chance(0.3) && grants > 0 ? lease : undefined };
    case "delete":
      return { kind, key, keys: random.pick([1, 1, 1, 3]) };
    case "range":
      return {
        kind,
        key,
        keys: random.pick([1, 1, keyCount]),
        isSerializable: random.chance(0.25),
        revisionsBack: random.chance(0.15) ? random.integer(1, 10) : 0,
      };
    case "swap":
      return {
        kind,
        key,
        other: random.integer(0, keyCount - 1),
        bytes,
        guard: random.pick(["mod", "version", "value"]),
      };
    case "grant":
      return { kind, lease: grants, ttlSeconds: random.integer(2, 6) };
    case "keep-alive":
    case "revoke":
      return { kind, lease };
    case "compact":
      return { kind, revisionsBack: random.integer(0, 30) };
    case "move-leader":
      return { kind, to: random.integer(0, 59) };
    case "remove-member":
      return { kind, member: random.integer(0, 59) };
    case "add-member":
      return { kind, isLearner: random.chance(0.8) };
    case "revoke-and-renew":
    case "hash":
    case "defragment":
    case "promote":
      return { kind };
  }
}

function makeFault(kind: FaultKind, random: SimulatedRandom): WorldAction {
  const member = random.integer(0, 59);
  const forMs = random.pick([100, 500, 1500, 4000]);
  const downMs = random.pick([0, 200, 1000, 3000]);
  switch (kind) {
    case "crash":
      return { kind, member, by: random.pick(["process", "power"]), downMs };
    case "crash-at-write":
      return { kind, member, operations: random.integer(1, 40), downMs };
    case "stop":
      return { kind, member, downMs };
    case "disk-error":
      return { kind, member, downMs, powerMs: random.pick([undefined, 20, 200, 1500]) };
    case "pause":
      return { kind, member, forMs };
    case "partition":
      return { kind, sides: random.integer(1, 30), forMs };
    case "cut":
      return { kind, from: member, to: random.integer(0, 59), forMs };
    case "network":
      return {
        kind,
        drop: random.pick([0, 0.05, 0.3]),
        repeat: random.pick([0, 0.1]),
        delayMsMax: random.pick([2, 20, 200]),
        late: random.pick([0, 0.02]),
        forMs,
      };
    case "slow-disk":
      return { kind, member, syncMs: random.pick([5, 50, 400]), forMs };
    case "clock-jump":
      return { kind, member, byMs: random.pick([-3_600_000, -1000, 1000, 3_600_000]) };
    case "note-database":
      return { kind, member };
    case "hunt-leaders":
      return {
        kind,
        withinMs: random.pick([20, 200, 600]),
        strikes: random.integer(1, 10),
        by: random.pick(["power", "pause", "partition", "partition", "any"]),
        downMs: random.pick([1500, 4000]),
      };
  }
}
