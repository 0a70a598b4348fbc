// What three members do together. Raft is reduced to what matters here: a quorum of members without a leader's entry
// begins a history, a quorum with the longest log of a history extends it, and entries pass where a call is admitted.
import { isConflict } from "../../../src/origin/statement.js";
import { beforeInstall, statementDuringRepair, isVerified } from "../../../src/origin/machine.js";
import {
  appliedOf,
  blankMember,
  called,
  caughtUp,
  crashed,
  directoryOf,
  flushed,
  hasLeader,
  type LogEntry,
  type Member,
  membersAfter,
  needsRepair,
  peersOf,
  type Settings,
  startOf,
  stating,
  stepped,
  withCopy,
  written,
} from "./model-member.js";

/** The member on each host. Equal members are the same object. */
export type Hosts = readonly Member[];
export type Move = readonly [step: string, hosts: Hosts];

const isPrefix = (a: readonly LogEntry[], b: readonly LogEntry[]): boolean => a.every((entry, at) => entry === b[at]);
const isCurrent = (member: Member): boolean =>
  member.process !== undefined && member.log.length > 0 && member.applied === member.log.length;

/** Whether one log can make the two equal. */
export function haveOneHistory(a: Member, b: Member): boolean {
  if (a.data === undefined || b.data === undefined) return true;
  return a.data === b.data && (isPrefix(a.log, b.log) || isPrefix(b.log, a.log));
}

export class Cluster {
  readonly #settings: Settings;
  readonly #byContent = new Map<string, Member>();
  readonly #serials = new Map<Member, number>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** The one object for members with this content. */
  canonical(member: Member): Member {
    if (this.#serials.has(member)) return member;
    const content = JSON.stringify(member);
    if (!this.#byContent.has(content)) {
      this.#byContent.set(content, member);
      this.#serials.set(member, this.#serials.size);
    }
    return this.#byContent.get(content) as Member;
  }

  keyOf(hosts: Hosts): string {
    return hosts.map((member) => this.#serials.get(member)).join();
  }

  with(hosts: Hosts, ...changed: readonly Member[]): Hosts {
    return hosts.map((old) => this.canonical(changed.find(({ id }) => id[0] === old.id[0]) ?? old));
  }

  /** Everything that can happen without a fault or an operator. Calls come last, because they can repeat for ever. */
  *moves(hosts: Hosts): Generator<Move> {
    const pairs = hosts.flatMap((a) => hosts.filter((b) => b !== a).map((b) => [a, b] as const));
    for (const member of hosts) {
      for (const [step, next] of this.#ownSteps(member, member)) yield [step, this.with(hosts, next)];
    }
    for (const [from, to] of pairs) {
      for (const [step, next] of this.#transfers(from, to)) yield [step, this.with(hosts, next)];
    }
    for (const member of hosts) yield* this.#withQuorum(hosts, member);
    for (const [from, to] of pairs) {
      const call = this.#call(from, to);
      if (call === undefined || (call.caller === from && call.callee === to)) continue;
      yield [`${from.id} calls ${to.id}: ${call.verdict}`, this.with(hosts, call.caller, call.callee)];
    }
  }

  /** Messages travel in both directions of a connection that either side has opened. */
  areConnected(a: Member, b: Member): boolean {
    return this.#call(a, b)?.verdict === "admit" || this.#call(b, a)?.verdict === "admit";
  }

  /** Whether `caller` exits as a removed member when it calls `callee`. */
  isRetiredBy(caller: Member, callee: Member): boolean {
    return this.#call(caller, callee)?.endsCaller === true;
  }

  /** Whether the member can commit an entry, and with whom if it is not the only voter. */
  quorumsOf(hosts: Hosts, member: Member): readonly Member[][] {
    if (!isCurrent(member)) return [];
    const { listed } = this.#members(member, member);
    if (!listed.includes(member.id)) return [];
    if (listed.length === 1) return [[]];
    const isPartner = (other: Member): boolean =>
      other !== member &&
      isCurrent(other) &&
      listed.includes(other.id) &&
      hasLeader(other.log) === hasLeader(member.log) &&
      haveOneHistory(member, other) &&
      this.areConnected(member, other);
    return hosts.filter(isPartner).map((other) => [other]);
  }

  serves(hosts: Hosts, member: Member): boolean {
    const isReady =
      this.#members(member, member).started.includes(member.id) && isVerified(member.process?.state.record);
    return isReady && this.quorumsOf(hosts, member).length > 0;
  }

  /** The quorums with which the member can append to its history. A forced copy of that history is not ahead of it. */
  committersOf(hosts: Hosts, member: Member): readonly Member[][] {
    const { log } = member;
    const isAhead = (other: Member): boolean =>
      other.log[log.length]?.startsWith("force") === false && haveOneHistory(member, other);
    if (!hasLeader(log) || hosts.some(isAhead)) return [];
    const quorums = this.quorumsOf(hosts, member).map((partners) => [member, ...partners]);
    return quorums.filter((voters) => voters.every((voter) => voter.log.length === log.length));
  }

  /** "member remove", an empty data directory, and "member add". */
  replaced(hosts: Hosts, voters: readonly Member[], old: Member): Hosts {
    const { log } = voters[0] as Member;
    const id = `${old.id[0]}${log.length}${log.filter((entry) => entry.startsWith("force")).length}`;
    const joiner = { ...blankMember(id, membersAfter([...log, `add ${id}`]).listed), isJoining: true, data: undefined };
    return this.with(hosts, joiner, ...voters.map((voter) => this.#appended(voter, `add ${id}`)));
  }

  /** "member remove". The removed member exits, and keeps its data. */
  removed(hosts: Hosts, voters: readonly Member[], old: Member): Hosts {
    const retired = { ...crashed(old), isRetired: true };
    return this.with(hosts, retired, ...voters.map((voter) => this.#appended(voter, `remove ${old.id}`)));
  }

  *#withQuorum(hosts: Hosts, member: Member): Generator<Move> {
    const quorums = this.quorumsOf(hosts, member);
    if (quorums.length === 0) return;
    if (!hasLeader(member.log)) {
      const histories = hosts.map(({ log }) => Number(log.find((entry) => entry.startsWith("leader"))?.slice(7) ?? 0));
      const entry = `leader ${Math.max(...histories) + 1}`;
      for (const partners of quorums) {
        const voters = [member, ...partners];
        if (voters.some(({ id }) => id < member.id)) continue; // The same election, seen from the other voter.
        const next = this.with(hosts, ...voters.map((voter) => this.#appended(voter, entry)));
        yield [`${voters.map(({ id }) => id).join(" and ")} elect a leader`, next];
      }
      return;
    }
    const { listed, started } = this.#members(member, member);
    if (started.includes(member.id) && !isVerified(member.process?.state.record)) {
      yield [`${member.id} verifies its data`, this.with(hosts, this.#verified(member, member))];
    }
    const unstarted = [member, ...quorums.flat()].filter(({ id }) => listed.includes(id) && !started.includes(id));
    for (const voters of unstarted.length === 0 ? [] : this.committersOf(hosts, member)) {
      for (const { id } of unstarted) {
        const next = this.with(hosts, ...voters.map((voter) => this.#appended(voter, `publish ${id}`)));
        yield [`${voters.map((voter) => voter.id).join(" and ")} commit the URLs of ${id}`, next];
      }
    }
  }

  readonly #members = memoized((member: Member, _: Member) => membersAfter(appliedOf(member)));

  readonly #appended = memoized((member: Member, entry: LogEntry) =>
    this.canonical(caughtUp({ ...member, log: [...member.log, entry] }, this.#settings)),
  );

  readonly #verified = memoized((member: Member, _: Member) => {
    const stated = stating(member, this.#settings).member;
    return this.canonical(stepped(stated, { kind: "verified", unverified: [] }, this.#settings.rules.step));
  });

  readonly #ownSteps = memoized((member: Member, _: Member) => {
    const { id, log, process } = member;
    if (process === undefined) {
      return this.#named({
        [`${id} starts`]: member.isRetired || needsRepair(member) ? undefined : startOf(member).at(-1),
      });
    }
    const config = log.length === 0 && !member.isJoining ? [`config ${member.initial.join(" ")}`] : undefined;
    return this.#named({
      [`${id} completes a write`]: flushed(member, this.#settings),
      [`${id} bootstraps`]: config && caughtUp({ ...member, log: config }, this.#settings),
      [`${id} replays its log`]: member.applied < log.length ? caughtUp(member, this.#settings) : undefined,
    });
  });

  readonly #call = memoized((from: Member, to: Member) => {
    const id = peersOf(from).find((peer) => peer[0] === to.id[0]);
    if (id === undefined || from.process === undefined || to.process === undefined) return undefined;
    const { member: caller, claim } = stating(from, this.#settings);
    const { member: callee, ...outcome } = called(to, { from: from.id, to: id, claim }, this.#settings);
    return { caller: this.canonical(caller), callee: this.canonical(callee), ...outcome };
  });

  /** Whether `to` would take a copy of the database from `from`. Either side may have opened the connection. */
  readonly mayRepair = memoized((from: Member, to: Member) => {
    if (!isCurrent(from) || !needsRepair(to) || to.isRetired || from.applied < to.snapshot) return false;
    const isListed = membersAfter(to.log).listed.includes(from.id);
    const claim = statementDuringRepair(directoryOf(to));
    if (isListed && called(from, { from: to.id, to: from.id, claim }, this.#settings).verdict === "admit") return true;
    const isCalled = peersOf(from).includes(to.id) && (isListed || to.markers.recovered === undefined);
    return isCalled && !isConflict(claim, stating(from, this.#settings).claim);
  });

  /** What `to` can receive. An entry may use a connection that was opened earlier, so it tells `to` nothing new. */
  readonly #transfers = memoized((from: Member, to: Member) => {
    if (!isCurrent(from) || !haveOneHistory(from, to) || !peersOf(from).includes(to.id)) return [];
    if (this.mayRepair(from, to)) {
      const prepared = beforeInstall(directoryOf(to)).reduce(written, to);
      return this.#named({ [`${to.id} is repaired by ${from.id}`]: withCopy(prepared, from) });
    }
    const entry = from.log[to.log.length];
    const isWaiting = to.process !== undefined && to.applied === to.log.length && (to.isJoining || to.log.length > 0);
    if (entry === undefined || !isWaiting || !hasLeader(from.log) || !this.areConnected(from, to)) return [];
    const dropped = from.process?.dropped ?? 0;
    const call = this.#call(from, to);
    const hasEntry = to.log.length >= Math.min(dropped, from.snapshot);
    return this.#named({
      [`${to.id} gets an entry from ${from.id}`]: hasEntry
        ? caughtUp({ ...to, data: from.data, log: [...to.log, entry] }, this.#settings)
        : undefined,
      [`${to.id} gets a snapshot from ${from.id}`]:
        to.log.length < dropped && call?.verdict === "admit" ? withCopy(call.callee, from) : undefined,
    });
  });

  #named(steps: Readonly<Record<string, Member | undefined>>): readonly (readonly [string, Member])[] {
    return Object.entries(steps).flatMap(([step, next]) => (next ? [[step, this.canonical(next)] as const] : []));
  }
}

export function memoized<A, B, Result>(compute: (a: A, b: B) => Result): (a: A, b: B) => Result {
  const results = new Map<A, Map<B, Result>>();
  return (a, b) => {
    const ofA = results.get(a) ?? new Map<B, Result>();
    if (ofA.size === 0) results.set(a, ofA);
    if (!ofA.has(b)) ofA.set(b, compute(a, b));
    return ofA.get(b) as Result;
  };
}
