// The faults and operator's actions of the search, and the properties that it checks in every state.
import type { Model } from "../../witness/support/search.js";
import { Cluster, type Hosts, haveOneHistory, memoized } from "./model-cluster.js";
import {
  acceptsCopy,
  appliedOf,
  blankMember,
  crashed,
  flushed,
  hasLeader,
  hasRequest,
  type Member,
  membersAfter,
  migrating,
  needsRepair,
  type Rules,
  realRules,
  restoredMember,
  startOf,
  stopped,
  written,
} from "./model-member.js";

/** "restore" takes the snapshot that a restored cluster began with. */
type LocalAction =
  | "wipe"
  | "restore"
  | "restore another"
  | "restore with etcd's tool"
  | "restore nothing with etcd's tool"
  | "lose database"
  | "force";
/** "copy" gives a member the directory of another one. */
export type Action = LocalAction | "replace" | "remove" | "copy";

/** Clusters that have run, and have dropped their first request without recording a generation. */
type WithoutGeneration = "old restore" | "migrated" | "imported";

export type Bounds = Readonly<{
  /** "old stop": an earlier release has recorded a snapshot before the first election. "grown": from one member. */
  beginning: "bootstrap" | "restore" | "etcd's restore" | "empty restore" | "old stop" | "grown" | WithoutGeneration;
  /** The search begins when all members serve, or when two do and the third has yet to start. */
  hasRun?: "all" | "two";
  /** The smallest `--snapshot-catchup-entries`. */
  hasShortLog?: boolean;
  /** The smallest `--snapshot-count`. */
  recordsEachEntry?: boolean;
  /** How many crashes and clean stops there are in all. */
  restarts?: number;
  /** They happen in this order, at any time and to any member. */
  actions?: readonly Action[];
  /** Lets the search go past a false marker, to the harm that follows. */
  ignoresMarkers?: boolean;
}>;

type World = Readonly<{ hosts: Hosts; restarts: number; actions: number }>;

/** What happens from a state on, once the faults have ended. */
type Future = Readonly<{ needsOperator: boolean; harm: string | undefined; end: Hosts }>;

const ids = ["a", "b", "c"];
const snapshot = "aa";
/** One forced start and two additions are the longest advice. */
const adviceStepsMax = 4;

function withoutGeneration(id: string, data: string, origin?: object): Member {
  const log = [`config ${ids.join(" ")}`, "leader 1", ...ids.map((one) => `publish ${one}`)];
  const member = { ...blankMember(id, ids), data, log, snapshot: log.length, applied: log.length, hasDatabase: true };
  return written(member, { file: "origin", text: origin && JSON.stringify({ ...origin, unverified: [] }) });
}

const beginnings: Readonly<Record<Bounds["beginning"], (id: string) => Member>> = {
  bootstrap: (id) => blankMember(id, ids),
  restore: (id) => restoredMember(id, ids, snapshot),
  "etcd's restore": (id) => migrating(restoredMember(id, ids, snapshot)),
  "old restore": (id) =>
    withoutGeneration(id, snapshot, { snapshot: { digest: snapshot, revision: 2 }, restoredIndex: 1 }),
  migrated: (id) => migrating(withoutGeneration(id, "")),
  imported: (id) => withoutGeneration(id, "", {}),
  "empty restore": (id) => restoredMember(id, ids, ""),
  // On disk, only the members' names differ from the restore of an empty snapshot.
  "old stop": (id) => (id === "c" ? blankMember(id, ids) : restoredMember(id, ids, "")),
  grown: (id) => ({ ...blankMember(id, [id]), isRetired: id !== "a" }),
};

/** The documented limits: why a member with this log cannot state a generation. */
function limitOf(member: Member): string | undefined {
  if (member.wasCopied && member.process?.wasTold !== true)
    return "has got a copy, and no peer has told it the generation";
  const known = needsRepair(member) ? member.log.slice(0, member.snapshot) : appliedOf(member);
  return hasLeader(member.log) && !hasRequest(known) ? "has not applied the first request" : undefined;
}

export function originModel(bounds: Bounds, rules: Rules = realRules): Model<World> {
  const { hasShortLog = false, recordsEachEntry = false, actions = [] } = bounds;
  const settings = { rules, hasShortLog, recordsEachEntry };
  const cluster = new Cluster(settings);
  const futures = new Map<string, Future>();

  /** All members run and reach each other. When nothing changes any more, the operator follows the advice. */
  function futureOf(from: Hosts, adviceSteps = 0): Future {
    const path = new Set<string>();
    let future: Future | undefined;
    for (let hosts = from; future === undefined;) {
      const key = cluster.keyOf(hosts);
      path.add(key);
      future = futures.get(key);
      if (future !== undefined) break;
      const next = firstMove(hosts, path);
      if (next === undefined) future = judge(hosts, adviceSteps);
      else hosts = next;
    }
    for (const key of path) futures.set(key, future);
    return future;
  }

  function firstMove(hosts: Hosts, visited: ReadonlySet<string>): Hosts | undefined {
    for (const [, next] of cluster.moves(hosts)) if (!visited.has(cluster.keyOf(next))) return next;
    return undefined;
  }

  function judge(hosts: Hosts, adviceSteps: number): Future {
    const leader = hosts.find(
      (member) => cluster.serves(hosts, member) && cluster.committersOf(hosts, member).length > 0,
    );
    const isListed = (member: Member): boolean =>
      leader !== undefined &&
      membersAfter(leader.log).listed.includes(member.id) &&
      haveOneHistory(leader, member) &&
      !member.log.slice(leader.log.length).includes(`force ${member.id}`);
    const left = hosts.filter((member) => !isListed(member) || !cluster.serves(hosts, member));
    if (left.length === 0) return { needsOperator: false, harm: undefined, end: hosts };
    const failed = (harm: string): Future => ({ needsOperator: true, harm, end: hosts });
    if (left.some((member) => isListed(member) && !member.hasLostLog)) return failed("a member is refused for ever");
    if (adviceSteps === adviceStepsMax) return failed("the advice leads to a dead end");
    const [voters] = leader === undefined ? [] : cluster.committersOf(hosts, leader);
    const advised = voters === undefined ? recovered(hosts) : cluster.replaced(hosts, voters, left[0] as Member);
    return { ...futureOf(advised, adviceSteps + 1), needsOperator: true };
  }

  /** Without a quorum, the member with the newest data is forced. If none has intact data, all are restored. */
  function recovered(hosts: Hosts): Hosts {
    const [newest] = hosts.filter(canBeForced).sort((a, b) => b.log.length - a.log.length);
    if (newest === undefined) return cluster.with(hosts, ...ids.map(beginnings.restore));
    const others = hosts
      .filter((member) => member !== newest)
      .map(({ id }) => ({ ...blankMember(id, []), isRetired: true }));
    return cluster.with(hosts, startOf(crashed(newest), { isForced: true }).at(-1) as Member, ...others);
  }

  function mergeIn(hosts: Hosts): Readonly<{ limit: string | undefined }>[] {
    return hosts.flatMap((a) => hosts.flatMap((b) => (a === b ? [] : mergeOf(a, b))));
  }

  const mergeOf = memoized((a: Member, b: Member) => {
    if (haveOneHistory(a, b) || !(cluster.areConnected(a, b) || cluster.mayRepair(a, b))) return [];
    return [{ limit: a.data === b.data ? (limitOf(a) ?? limitOf(b)) : undefined }];
  });

  const isRetiredByStranger = memoized((a: Member, b: Member) => {
    // A forced start is meant to retire the others.
    if (haveOneHistory(a, b) || b.log.includes(`force ${b.id}`)) return false;
    // A member that has never served cannot tell that it belongs to a new cluster, and has nothing to lose.
    return membersAfter(appliedOf(a)).started.includes(a.id) && cluster.isRetiredBy(a, b);
  });

  const restartsOf = memoized((member: Member, _: undefined): (readonly [string, Member])[] => [
    [`${member.id} crashes`, cluster.canonical(crashed(member))],
    [`${member.id} stops`, cluster.canonical(stopped(member, settings))],
  ]);

  const startsOf = memoized((member: Member, _: undefined) =>
    startOf(member).map((stage) => {
      const step = stage.process === undefined ? "crashes in its start" : "starts";
      return [`${member.id} ${step}`, cluster.canonical(stage)] as const;
    }),
  );

  const drained = memoized((member: Member, _: undefined): Member => {
    const next = member.process && flushed(member, settings);
    return next === undefined ? member : drained(cluster.canonical(next), undefined);
  });

  /** Pending writes matter only to a crash. They end at once if none can follow, or if another member begins to write. */
  function after(world: World, hosts: Hosts, changes?: Partial<World>): World {
    const next = { ...world, ...changes };
    const writers = hosts.filter((member, at) => member !== world.hosts[at] && drained(member, undefined) !== member);
    const keeps = (member: Member): boolean => next.restarts > 0 && (writers.length === 0 || writers.includes(member));
    return { ...next, hosts: hosts.map((member) => (keeps(member) ? member : drained(member, undefined))) };
  }

  const outcomesOf = memoized((member: Member, action: LocalAction) =>
    resultsOf(member, action).map((result) => cluster.canonical(result)),
  );

  function* acted(hosts: Hosts, member: Member, action: Action): Generator<Hosts> {
    if (action === "copy") {
      // A member that refuses to start is as good as one without data.
      const refused = { ...blankMember(member.id, []), isRetired: true, hasLostLog: true };
      // A documented limit: a joining member's log must list it.
      const isSource = (one: Member): boolean => !one.isJoining || membersAfter(one.log).listed.includes(one.id);
      for (const source of hosts.filter((one) => one !== member && isSource(one)))
        yield cluster.with(hosts, acceptsCopy(member.id, source, rules) ? { ...refused, copyOf: source.id } : refused);
      return;
    }
    if (action !== "replace" && action !== "remove") {
      for (const result of outcomesOf(member, action)) yield cluster.with(hosts, result);
      return;
    }
    const quorums = hosts.flatMap((leader) => cluster.committersOf(hosts, leader));
    const voters = quorums.find((all) => !all.includes(member) && cluster.serves(hosts, all[0] as Member));
    if (voters === undefined) return;
    yield action === "remove" ? cluster.removed(hosts, voters, member) : cluster.replaced(hosts, voters, member);
  }

  function firstHosts(): Hosts {
    const first = ids.map((id) => cluster.canonical(beginnings[bounds.beginning](id)));
    if (bounds.hasRun !== "two") return bounds.hasRun === "all" ? futureOf(first).end : first;
    const late = first[2] as Member;
    let hosts = cluster.with(first, { ...late, isRetired: true });
    while (!hosts.slice(0, 2).every((member) => cluster.serves(hosts, member))) {
      hosts = firstMove(hosts, new Set()) as Hosts;
    }
    return cluster.with(hosts, late);
  }

  return {
    start: { hosts: firstHosts(), restarts: bounds.restarts ?? 0, actions: 0 },
    keyOf: ({ hosts, restarts, actions }) => `${cluster.keyOf(hosts)} ${restarts} ${actions}`,
    *next(world) {
      const { hosts } = world;
      // A running member need not do anything, so nothing is lost if each starts as soon as it can.
      const down = hosts.find((member) => member.process === undefined && !member.isRetired && !needsRepair(member));
      if (down !== undefined) {
        for (const [step, next] of startsOf(down, undefined)) yield [step, after(world, cluster.with(hosts, next))];
        return;
      }
      for (const { limit } of mergeIn(hosts)) yield [`limit: a member ${limit}`, world];
      // Until the first election the hosts are interchangeable.
      const isSymmetric = bounds.beginning !== "old stop" && !hosts.some(({ log }) => hasLeader(log));
      for (const [step, next] of cluster.moves(hosts)) {
        if (!(isSymmetric && step.endsWith("and c elect a leader"))) yield [step, after(world, next)];
      }
      const action = actions[world.actions];
      for (const member of hosts) {
        for (const [step, next] of world.restarts > 0 && member.process ? restartsOf(member, undefined) : []) {
          yield [step, after(world, cluster.with(hosts, next), { restarts: world.restarts - 1 })];
        }
        for (const next of action === undefined ? [] : acted(hosts, member, action)) {
          yield [`${action}: ${member.id}`, after(world, next, { actions: world.actions + 1 })];
        }
      }
    },
    harmIn({ hosts, actions: taken }) {
      if (mergeIn(hosts).some(({ limit }) => limit === undefined)) return "two histories are joined";
      if (hosts.some(({ copyOf }) => copyOf !== undefined)) return "two members run under one ID";
      if (hosts.some((a) => hosts.some((b) => isRetiredByStranger(a, b)))) return "another cluster retires a member";
      if (bounds.ignoresMarkers !== true && hosts.some(hasFalseMarker)) return "the marker of a recovery is false";
      const { needsOperator, harm } = futureOf(hosts);
      const isIntact = taken === 0 && (bounds.beginning !== "grown" || bounds.hasRun === "all");
      return harm ?? (needsOperator && isIntact ? "a member is refused for ever" : undefined);
    },
  };
}

function hasFalseMarker({ markers, log, id, process, mayLookRecovered }: Member): boolean {
  if (markers.recovered !== undefined) return !mayLookRecovered;
  return process !== undefined && log.includes(`force ${id}`);
}

const canBeForced = (member: Member): boolean =>
  !needsRepair(member) && membersAfter(member.log).listed.includes(member.id);

function resultsOf(member: Member, action: LocalAction): readonly Member[] {
  const { id, initial, isJoining } = member;
  switch (action) {
    case "wipe":
      return [{ ...blankMember(id, initial), isJoining, data: isJoining ? undefined : "", hasLostLog: true }];
    case "restore":
    case "restore another":
      return [{ ...restoredMember(id[0] as string, ids, action === "restore" ? snapshot : "bb"), hasLostLog: true }];
    case "restore with etcd's tool":
    case "restore nothing with etcd's tool": {
      const data = action === "restore with etcd's tool" ? snapshot : "";
      return [{ ...migrating(restoredMember(id[0] as string, ids, data)), hasLostLog: true }];
    }
    case "lose database": {
      // A documented limit: the volume must outlast the write of the copy beside the log.
      const saved = member.process?.pending.flat().reduce(written, member) ?? member;
      const lost = written(crashed(saved), { file: "origin", text: undefined });
      return member.hasDatabase ? [{ ...lost, hasDatabase: false, applied: 0 }] : [];
    }
    case "force":
      // A crash may end the forced start after any of its writes.
      return canBeForced(member) ? startOf(crashed(member), { isForced: true }) : [];
  }
}
