// One member of the model: its disk, and what it does by itself. Every decision comes from `src/origin`.
import type { LogIndex, Term } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import type { OriginStatement } from "../../../src/origin/statement.js";
import { isCopy } from "../../../src/origin/copy.js";
import * as machine from "../../../src/origin/machine.js";
import { believesRemoval, decideCall, type Verdict } from "../../../src/origin/verdict.js";

/** The decisions that a test can replace, to see whether the search notices. */
export type Rules = Readonly<{
  step: typeof machine.step;
  claimOf: typeof machine.statementOf;
  /** The step that follows the apply of an entry. */
  afterApply: typeof machine.step;
  mayRecordAtStop: typeof machine.mayRecordSnapshot;
  mayRecordWhileRunning: typeof machine.mayRecordSnapshot;
  believesRemoval: typeof believesRemoval;
  isCopy: typeof isCopy;
}>;

export const realRules: Rules = {
  step: machine.step,
  claimOf: machine.statementOf,
  afterApply: machine.step,
  mayRecordAtStop: machine.mayRecordSnapshot,
  mayRecordWhileRunning: machine.mayRecordSnapshot,
  believesRemoval,
  isCopy,
};

export type Settings = Readonly<{
  rules: Rules;
  /** The log in memory keeps one applied entry. */
  hasShortLog: boolean;
  /** The log gets a snapshot record whenever it may. */
  recordsEachEntry: boolean;
}>;

/**
 * "config a b c" stands for the entries of a bootstrap or restore, "leader N" for the first entry of history N, and
 * "publish a" for a request. "add b4" replaces the member on host b, "remove b" removes it, and "force a" removes all
 * others.
 */
export type LogEntry = string;

type Process = Readonly<{
  state: machine.OriginState;
  /** The log in memory begins after this index. */
  dropped: number;
  /** The writes of each transition that have yet to reach the disk. */
  pending: readonly (readonly machine.MarkerWrite[])[];
  /** A peer has stated a generation that this member lacks and has no reason to doubt. Only the model knows this. */
  wasTold?: boolean | undefined;
}>;

export type Member = Readonly<{
  /** Its first character names the host. */
  id: string;
  /** Its directory is a copy of this member's, whose ID it would use. */
  copyOf?: string | undefined;
  /** The members in its settings. */
  initial: readonly string[];
  isJoining: boolean;
  /** What the cluster began with: "" for nothing, or a snapshot's digest. Undefined until a joining member has data. */
  data: string | undefined;
  /** All entries of its history that it has received, also those that only its database still reflects. */
  log: readonly LogEntry[];
  /** The index of the log's snapshot record, or 0. */
  snapshot: number;
  applied: number;
  hasDatabase: boolean;
  markers: Readonly<Partial<Record<machine.Marker, string | undefined>>>;
  /** It has stopped itself, or the operator has taken it away. */
  isRetired: boolean;
  process: Process | undefined;
  /** Facts that only the model knows. */
  hasLostLog: boolean;
  mayLookRecovered: boolean;
  /** It got entries of a leader as a copy of the database, and has yet to record a generation. */
  wasCopied: boolean;
}>;

export function blankMember(id: string, initial: readonly string[]): Member {
  const disk = { data: "", log: [], snapshot: 0, applied: 0, hasDatabase: false, markers: {} };
  const facts = { hasLostLog: false, mayLookRecovered: false, wasCopied: false };
  return { id, initial, isJoining: false, ...disk, isRetired: false, process: undefined, ...facts };
}

export function restoredMember(id: string, initial: readonly string[], data: string): Member {
  const disk = { data, log: [`config ${initial.join(" ")}`], snapshot: 1, applied: 1, hasDatabase: true };
  return { ...blankMember(id, initial), ...disk, mayLookRecovered: data === "" };
}

/** The conversion of etcd's files leaves the same log and database as Quorate's own tool, and a migration. */
export const migrating = (member: Member): Member => written(member, { file: "migration", text: "" });

export const hasLeader = (log: readonly LogEntry[]): boolean => log.some((entry) => entry.startsWith("leader"));
export const hasRequest = (log: readonly LogEntry[]): boolean => log.some((entry) => entry.startsWith("publish"));
export const appliedOf = ({ log, applied }: Member): readonly LogEntry[] => log.slice(0, applied);
export const needsRepair = (member: Member): boolean => !member.hasDatabase && member.snapshot > 0;

const termAt = ({ log }: Member, index: number): Term =>
  (index === 0 ? 0 : hasLeader(log.slice(0, index)) ? 2 : 1) as Term;

export function membersAfter(log: readonly LogEntry[]): Omit<machine.MemberIds, "self"> {
  let listed: string[] = [];
  const [ever, published] = [new Set<string>(), new Set<string>()];
  for (const entry of log) {
    const [kind, ...ids] = entry.split(" ") as [string, string, ...string[]];
    if (kind === "config" || kind === "force") listed = ids;
    else if (kind === "add") listed = [...listed.filter((id) => id[0] !== ids[0][0]), ...ids];
    else if (kind === "remove") listed = listed.filter((id) => id !== ids[0]);
    else if (kind === "publish") published.add(ids[0]);
    for (const id of listed) ever.add(id);
  }
  const removed = [...ever].filter((id) => !listed.includes(id));
  return { listed, started: listed.filter((id) => published.has(id)), removed };
}

/** Its settings name its peers until its applied entries list the member itself. */
export function peersOf(member: Member): readonly string[] {
  const { listed } = membersAfter(appliedOf(member));
  const expelled = expelledOf(member);
  return (listed.includes(member.id) ? listed : member.initial).filter((id) => !expelled.includes(id));
}

/** A forced member finds its removals in the log before it applies them. */
function expelledOf({ log, id, markers }: Member): readonly string[] {
  return markers.recovered === undefined ? [] : membersAfter(log.slice(0, log.lastIndexOf(`force ${id}`) + 1)).removed;
}

function positionOf(member: Member): machine.LogPosition {
  const { log, applied } = member;
  const { dropped } = member.process as Process;
  // The first request differs from history to history.
  const request = Buffer.from(log.find((entry) => entry.startsWith("leader")) ?? "");
  const at = (index: LogIndex): Entry | undefined => {
    const entry = index > dropped ? log[index - 1] : undefined;
    const data = entry?.startsWith("publish") ? request : new Uint8Array(0);
    return entry === undefined ? undefined : { index, term: termAt(member, index), kind: "normal", data };
  };
  const term = (index: LogIndex) => (index < dropped || index > log.length ? undefined : termAt(member, index));
  return {
    log: { firstIndex: (dropped + 1) as LogIndex, lastIndex: log.length as LogIndex, at, term },
    applied: { index: applied, term: termAt(member, applied) },
  };
}

export function directoryOf({ markers, hasDatabase, data, applied, snapshot }: Member): machine.DataDirectoryView {
  return {
    markers: { has: (file) => markers[file] !== undefined, read: (file) => markers[file] },
    hasDatabase,
    fingerprint: () => (data && applied === snapshot ? { digest: data, revision: 2 } : undefined),
  };
}

const hasGeneration = ({ generation, logOrigin }: Member["markers"]): boolean =>
  generation !== undefined || logOrigin?.includes("generation") === true;

export function written(member: Member, { file, text }: machine.MarkerWrite): Member {
  const changed: Member["markers"] = { ...member.markers, [file]: text };
  // A fixed order of the keys makes equal markers look alike.
  const { generation, logOrigin, migration, origin, recovered } = changed;
  const markers = { generation, logOrigin, migration, origin, recovered };
  return { ...member, markers, wasCopied: member.wasCopied && !hasGeneration(markers) };
}

const withProcess = (member: Member, changes: Partial<Process>): Member => ({
  ...member,
  process: { ...(member.process as Process), ...changes },
});

/** Whether the start accepts the directory of `source` with the settings of `id`. A host has one name and one URL. */
export function acceptsCopy(id: string, source: Member, { isCopy }: Rules): boolean {
  const { listed, started } = membersAfter(source.log.length > 0 ? source.log : [`config ${source.initial.join(" ")}`]);
  const describe = (one: string) => ({ name: started.includes(one) ? one.charAt(0) : "", peerURLs: [one.charAt(0)] });
  const others = listed.filter((one) => one !== source.id).map(describe);
  return !isCopy({ ...describe(id), name: id.charAt(0) }, describe(source.id), others);
}

/** The member after each write of a start. The last one is running. */
export function startOf(before: Member, { isForced } = { isForced: false }): readonly Member[] {
  const stages = [before];
  const now = (): Member => stages.at(-1) as Member;
  const write = (writes: readonly machine.MarkerWrite[]): void => {
    for (const one of writes) stages.push(written(now(), one));
  };
  const { log, snapshot: index, id } = before;
  const snapshot = index === 0 ? undefined : { index, term: termAt(before, index) };
  const shape = { hasHardState: log.length > 0, snapshot, hasEntries: log.length > index };
  write(machine.staleMarkers(shape));
  const { record, writes } = machine.openDirectory(shape, directoryOf(now()));
  write(writes);
  if (isForced) {
    stages.push({ ...written(now(), machine.markRecovered), mayLookRecovered: true });
    stages.push({ ...now(), log: [...log, `force ${id}`], isRetired: false });
  }
  // The entries of a bootstrap are committed before they are in the log.
  const openedCommit = Math.max(now().log.length, before.isJoining ? 0 : 1);
  const isMigrating = before.markers.migration !== undefined;
  const state = machine.initialState(record, directoryOf(now()).markers, { isMigrating, openedCommit });
  return [...stages.slice(1), { ...now(), hasDatabase: true, process: { state, dropped: index, pending: [] } }];
}

/** A crash loses the pending writes, and what the database has applied since the snapshot record. */
export const crashed = (member: Member): Member =>
  member.process === undefined ? member : { ...member, process: undefined, applied: member.snapshot };

export function stopped(before: Member, settings: Settings): Member {
  const { member } = stating(before, settings);
  const { state, pending } = member.process as Process;
  const mayRecord = settings.rules.mayRecordAtStop(state, positionOf(member).applied);
  const snapshot = mayRecord ? member.applied : member.snapshot;
  return { ...pending.flat().reduce(written, member), snapshot, process: undefined };
}

export function stepped(member: Member, event: machine.OriginEvent, step: Rules["step"]): Member {
  const { state: before, pending } = member.process as Process;
  const { state: exact, writes } = step(before, event);
  // What no longer matters is forgotten, so that the search has fewer states.
  const search =
    (exact.record?.generation ?? exact.generation) === undefined ? {} : { peerGeneration: undefined, searchedIndex: 0 };
  const replay = member.applied >= exact.openedCommit ? { openedCommit: Math.min(exact.openedCommit, 1) } : {};
  const state = { ...exact, ...search, ...replay };
  const told = "peerGeneration" in search ? { wasTold: undefined } : {};
  const next = withProcess(member, { ...told, state, pending: writes.length === 0 ? pending : [...pending, writes] });
  return writes.filter(({ isBlocking }) => isBlocking).reduce(written, next);
}

function compacted(member: Member, { rules, hasShortLog, recordsEachEntry }: Settings): Member {
  const { state, dropped } = member.process as Process;
  const isDue = recordsEachEntry && rules.mayRecordWhileRunning(state, positionOf(member).applied);
  const trimmed = hasShortLog ? withProcess(member, { dropped: Math.max(dropped, member.applied - 1) }) : member;
  return isDue ? { ...trimmed, snapshot: member.applied } : trimmed;
}

/** Applies the rest of its log, entry by entry. */
export function caughtUp(before: Member, settings: Settings): Member {
  if (before.applied === before.log.length) return before;
  const member = { ...before, applied: before.applied + 1 };
  const applied = stepped(member, { kind: "applied", position: positionOf(member) }, settings.rules.afterApply);
  return caughtUp(compacted(applied, settings), settings);
}

/** The oldest pending write reaches the disk. */
export function flushed(member: Member, settings: Settings): Member | undefined {
  const [[write, ...rest] = [], ...later] = (member.process as Process).pending;
  if (write === undefined) return undefined;
  const next = withProcess(written(member, write), { pending: rest.length === 0 ? later : [rest, ...later] });
  return rest.length > 0 ? next : compacted(stepped(next, { kind: "saved" }, settings.rules.step), settings);
}

/** The member with the database of `source`, as after a snapshot or a repair. */
export function withCopy(member: Member, source: Member): Member {
  const { applied, data } = source;
  const log = member.log.length > applied ? member.log : appliedOf(source);
  const wasCopied = !hasGeneration(member.markers) && hasLeader(appliedOf(source));
  const copy = { ...member, data, log, applied, snapshot: applied, hasDatabase: true, wasCopied };
  return member.process === undefined ? copy : withProcess(copy, { dropped: applied });
}

export function stating(before: Member, { rules }: Settings): Readonly<{ member: Member; claim: OriginStatement }> {
  const position = positionOf(before);
  const member = stepped(before, { kind: "applied", position }, rules.step);
  const members = { self: member.id, ...membersAfter(appliedOf(member)) };
  return { member, claim: rules.claimOf((member.process as Process).state, position, members) };
}

/** What a running member does about a call. */
export function called(
  before: Member,
  call: Readonly<{ from: string; to: string; claim: OriginStatement }>,
  settings: Settings,
): Readonly<{ member: Member; verdict: Verdict; endsCaller?: boolean }> {
  const { member, claim: own } = stating(before, settings);
  const { isRecovered, isFromEtcd } = (member.process as Process).state;
  const members = peersOf(member);
  const { listed } = membersAfter(appliedOf(member));
  const removed = [...membersAfter(appliedOf(member)).removed, ...expelledOf(member)];
  const added = members.length === 1 ? membersAfter(member.log).listed : listed;
  const isSoleVoter = members.length === 1 && added.length <= 1;
  const callee = { id: BigInt(`0x${member.id}`), originStatement: own, members, added, removed, isSoleVoter };
  const ids = { from: BigInt(`0x${call.from}`), to: BigInt(`0x${call.to}`), isSameCluster: true };
  const verdict = decideCall({ ...callee, isRecovered, isFromEtcd }, { ...ids, claim: call.claim });
  if (verdict.startsWith("stop")) return { member: { ...crashed(member), isRetired: true }, verdict };
  if (verdict === "refuse-ids" && removed.includes(call.from)) {
    return { member, verdict, endsCaller: settings.rules.believesRemoval(ids.from, call.claim, callee.id) };
  }
  if (verdict !== "admit") return { member, verdict };
  const event = { kind: "admitted", self: member.id, own, theirs: call.claim } as const;
  const isDoubtful = own.started?.includes(member.id) === true && call.claim.started?.includes(member.id) !== true;
  const isTold = own.generation === undefined && call.claim.generation !== undefined && !isDoubtful;
  return {
    member: stepped(isTold ? withProcess(member, { wasTold: true }) : member, event, settings.rules.step),
    verdict,
  };
}
