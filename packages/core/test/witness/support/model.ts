// The steps of the model. Any possible step may come next, and none has to, which covers pauses, partitions and lost
// messages. A message and its response are one step: a late response looks like a pause of its receiver.
import {
  actsAlone,
  type ClaimFacts,
  type ClaimInput,
  finalRecord,
  stepClaims,
  sharedQuorumState,
  type WitnessRecord,
} from "../../../src/witness/claims.js";
import type { Model } from "./search.js";
import {
  type Change,
  configurationOf,
  type Entry,
  factsOf,
  firstMember,
  firstWorld,
  idOf,
  isNext,
  keyOf,
  type Member,
  placeOf,
  startsWith,
  type World,
  withMember,
} from "./world.js";

export type Bounds = Readonly<{
  terms: number;
  /** Besides the entry with which each leader begins. */
  writes: number;
  /** Leaders propose these in this order. */
  changes?: readonly Change[];
  /** Crashes lose a leader's latest entries and a candidate's term, and leaders serve reads under a lease. */
  hasDetails?: boolean;
  /** A member's disk may be replaced by its first image, once the witness has a newer record and no other is on its way. */
  restores?: boolean;
  /** A creation lands at once, and nothing comes between the steps of a claim. This leaves room for longer histories. */
  hasPromptWitness?: boolean;
}>;

/** Breaks one condition: by misinforming the protocol, or in the code around it. */
export type Breach = Readonly<{
  facts?(facts: ClaimFacts, input: ClaimInput): ClaimFacts;
  record?(latest: WitnessRecord, facts: ClaimFacts, goal: string): WitnessRecord;
  actsAlone?(member: Member, facts: ClaimFacts, world: World): boolean;
  countsPeerDisk?: boolean;
  storeOverwrites?: boolean;
}>;

type Steps = Generator<readonly [string, World]>;

export function witnessModel(bounds: Bounds, breach: Breach = {}): Model<World> {
  const isAlone = (world: World, member: Member): boolean => {
    if (breach.actsAlone === undefined && member.claims.stage !== "alone") return false;
    const facts = factsOf(world, member);
    return actsAlone(member.claims, facts) || breach.actsAlone?.(member, facts, world) === true;
  };

  function appended(member: Member, entry: Entry): Partial<Member> {
    const log = [...member.log, entry];
    return { log, stored: bounds.hasDetails ? member.stored : log.length };
  }

  function campaigning({ name, term, vote, onDisk }: Member): Partial<Member> {
    const unstored = bounds.hasDetails ? (onDisk ?? { term, vote }) : undefined;
    return { role: "candidate", term: term + 1, vote: name, onDisk: unstored };
  }

  function following(member: Member, term: number): Partial<Member> {
    const vote = term > member.term ? "" : member.vote;
    return { role: "follower", term, vote, onDisk: undefined, match: [], stored: member.log.length };
  }

  function leading(world: World, member: Member): World {
    const { term } = member;
    const next = withMember(world, member, { role: "leader", match: [0, 0, 0], ...appended(member, { term }) });
    if ((world.ledTerms >> term) & 1) return { ...next, harm: "a term has two leaders" };
    return { ...next, ledTerms: world.ledTerms | (1 << term) };
  }

  function* ownSteps(world: World, member: Member): Steps {
    const { name, role, term, log, stored, commit, applied, onDisk } = member;
    const { voters } = configurationOf(member);
    const change = (changes: Partial<Member>): World => withMember(world, member, changes);
    if (onDisk !== undefined || stored < log.length) yield ["syncs", change({ onDisk: undefined, stored: log.length })];
    if (applied < commit) yield ["applies", change({ applied: nextChange(member) })];
    if (role === "candidate" && (isAlone(world, member) || (voters.length === 1 && onDisk === undefined)))
      yield ["leads alone", leading(world, member)];
    const hasUnapplied = log.slice(applied, commit).some(({ change = "" }) => /[ABC]/.test(change));
    if (role !== "leader" && term < bounds.terms && voters.includes(name) && !hasUnapplied && !member.isRestored)
      yield ["campaigns", change(campaigning(member))];
    if (role === "leader") yield* leaderSteps(world, member);

    const givenUp = member.claims.stage === "creating" ? withLate(world, member.claims.record) : world;
    const lost = { log: log.slice(0, stored), commit: Math.min(commit, stored), applied: Math.min(applied, stored) };
    const restart = {
      role: "follower",
      ...onDisk,
      onDisk: undefined,
      match: [],
      claims: sharedQuorumState,
      ...lost,
    } as const;
    yield ["crashes", withMember(givenUp, member, restart)];
    const { V: record } = world.latest;
    const isNewer = record !== undefined && (record.term > 1 || record.position.index > 1 || !record.members.length);
    const isSettled = givenUp.late === undefined && !world.members.some(({ claims }) => claims.stage === "creating");
    if (bounds.restores && isNewer && isSettled && !world.members.some(({ isRestored }) => isRestored))
      yield ["is restored", withMember(givenUp, member, { ...firstMember(name), isRestored: true })];
  }

  /** Applies up to the next change at once, because only changes affect the protocol. */
  function nextChange({ log, applied, commit }: Member): number {
    const index = log.findIndex(({ change }, at) => at >= applied && at < commit && change !== undefined);
    return index < 0 ? commit : index + 1;
  }

  function committing(commit: number): Partial<Member> {
    return { commit, ...(bounds.changes === undefined && { applied: commit }) };
  }

  function* leaderSteps(world: World, member: Member): Steps {
    const { name, term, log, stored, match } = member;
    const { voters, witness } = configurationOf(member);
    if (!voters.includes(name)) return;
    if (world.writes < bounds.writes)
      yield ["writes", { ...withMember(world, member, appended(member, { term })), writes: world.writes + 1 }];

    const change = bounds.changes?.[world.changes];
    const isSettled = log[member.applied - 1]?.term === term && !log.slice(member.applied).some((one) => one.change);
    if (change !== undefined && isSettled && isAllowed(change, voters, witness)) {
      const position = { term, index: member.applied };
      const first = { witness: "W", number: 0, term, position, members: voters.map(idOf) };
      const latest = change === "+W" ? { ...world.latest, W: first } : world.latest;
      const next = withMember(world, member, appended(member, { term, change }));
      yield [`proposes ${change}`, { ...next, latest, changes: world.changes + 1 }];
    }

    const disks = voters.map((voter) => (voter === name ? stored : (match[placeOf(voter)] ?? 0))).sort((a, b) => b - a);
    const ownDisk = breach.countsPeerDisk ? (disks[0] ?? 0) : stored;
    const commit = isAlone(world, member) ? ownDisk : (disks[voters.length >> 1] ?? 0);
    if (commit <= member.commit || log[commit - 1]?.term !== term) return;
    const [own, next] = [log.slice(0, commit), withMember(world, member, committing(commit))];
    const step = isAlone(world, member) ? `commits alone with ${witness}` : "commits";
    if (startsWith(own, world.committed)) yield [step, { ...next, committed: own }];
    else yield [step, startsWith(world.committed, own) ? next : { ...next, harm: "a committed entry is replaced" }];
  }

  function isAllowed([sign, name = ""]: Change, voters: readonly string[], witness: string | undefined): boolean {
    if (name === "V" || name === "W") return sign === "-" ? witness === name : !witness && voters.length === 2;
    if (sign === "-") return voters.includes(name) && voters.length > 1;
    return !voters.includes(name);
  }

  /** What `from` can make `to` do with a message. A learner may get entries at any time. */
  function* exchanges(world: World, from: Member, to: Member): Steps {
    if (from.isRestored || to.isRestored || from.term < to.term) return;
    if (from.onDisk !== undefined && from.role === "candidate") return;
    const follower = { ...to, ...following(to, from.term) };
    if (from.term > to.term) yield [`tells ${to.name} its term`, withMember(world, to, follower)];
    if (from.role === "candidate") {
      const [own, other] = [from.log.at(-1)?.term ?? 0, to.log.at(-1)?.term ?? 0];
      const isUpToDate = own > other || (own === other && from.log.length >= to.log.length);
      const isVoter = configurationOf(from).voters.includes(to.name);
      if (isUpToDate && isVoter && follower.vote === "" && world.lease?.by !== to.name)
        yield [`is elected by ${to.name}`, leading(withMember(world, follower, { vote: from.name }), from)];
    }
    if (from.role !== "leader") return;
    for (let length = Math.max(1, from.match[placeOf(to.name)] ?? 0); length <= from.log.length; length++) {
      const sent = from.log.slice(0, length);
      const log = startsWith(to.log, sent) ? to.log : sent;
      // Two voters have stored an entry once the leader has and the follower does. It need not wait to be told.
      const isPair = configurationOf(from).voters.length === 2 && configurationOf(from).voters.includes(to.name);
      const early = Math.min(length, from.stored);
      const commit = Math.max(to.commit, Math.min(from.commit, length));
      const acknowledged = withMember(world, from, { match: from.match.with(placeOf(to.name), length) });
      const next = withMember(acknowledged, follower, { log, stored: log.length, ...committing(commit) });
      yield [`replicates to ${to.name}`, next];
      if (bounds.hasDetails && isPair && world.lease === undefined)
        yield [`gets a lease from ${to.name}`, { ...next, lease: { term: from.term, by: to.name } }];
      const own = from.log.slice(0, early);
      if (!isPair || early <= commit || own.at(-1)?.term !== from.term) continue;
      const committed = own.length > world.committed.length ? own : world.committed;
      const harm =
        startsWith(committed, own) && startsWith(committed, world.committed)
          ? undefined
          : "a committed entry is replaced";
      const told = withMember(next, next.members[placeOf(to.name)] as Member, committing(early));
      yield [`lets ${to.name} commit first`, { ...told, committed, ...(harm && { harm }) }];
    }
  }

  function* claimSteps(world: World, member: Member): Steps {
    const { claims } = member;
    const facts = factsOf(world, member);
    const take = (before: World, input: ClaimInput): World | undefined => {
      const { state, action } = stepClaims(claims, input, breach.facts?.(facts, input) ?? facts);
      if (state === claims || (action?.kind === "campaign" && member.term >= bounds.terms)) return undefined;
      // Only a restored member can be behind a record's position. Without that check, no fewer steps are possible.
      const isPlain = "record" in state && !bounds.restores;
      const plain = isPlain ? { ...state, record: { ...state.record, position: { term: 1, index: 1 } } } : state;
      return withMember(before, member, { claims: plain, ...(action?.kind === "campaign" && campaigning(member)) });
    };
    const offered: [string, World | undefined][] = [];
    const latest = world.latest[facts.witness ?? ""];
    if (latest !== undefined)
      for (const kind of ["claim", "release"] as const) {
        const read = breach.record?.(latest, facts, kind) ?? latest;
        offered.push([`begins to ${kind}`, take(world, { kind, latest: read })]);
      }
    const removed = facts.witness === "V" ? undefined : world.latest.V;
    const final = removed && finalRecord(removed);
    offered.push(["writes the final record", final && land(world, final)]);
    offered.push(["stops acting alone", take(world, { kind: "rejoin" })]);
    offered.push(["has stored its vote", take(world, { kind: "vote-stored" })]);
    if (claims.stage === "creating") {
      const landed = land(world, claims.record);
      offered.push([
        `creates a record for ${claims.record.members.length}`,
        landed && take(landed, { kind: "created", record: claims.record }),
      ]);
      offered.push([
        "gives up its creation",
        take(withLate(world, claims.record), { kind: "failed", record: claims.record }),
      ]);
    }
    for (const [step, next] of offered) if (next !== undefined) yield [step, next];
  }

  /** An earlier late creation is then lost. */
  function withLate(world: World, late: WitnessRecord): World {
    return isNext(world, late) ? { ...world, late } : world;
  }

  function land(world: World, record: WitnessRecord): World | undefined {
    const number = (world.latest[record.witness]?.number ?? 0) + 1;
    if (record.number !== number && !breach.storeOverwrites) return undefined;
    const late = world.late?.witness === record.witness ? undefined : world.late;
    return { ...world, late, latest: { ...world.latest, [record.witness]: { ...record, number } } };
  }

  /** Forgets what can have no effect any more, which merges most states. */
  function reduced(world: World): World {
    let result = world;
    for (const member of world.members) {
      const { claims, role, term } = member;
      const isOver = (ownTerm: number): boolean => role === "follower" || term !== ownTerm;
      const isVoid =
        (claims.stage === "alone" && isOver(claims.term) && breach.actsAlone === undefined) ||
        (claims.stage === "campaigning" && isOver(claims.record.term)) ||
        (claims.stage === "creating" && !isNext(world, claims.record) && !breach.storeOverwrites);
      // Without changes, only a leader uses its commit index.
      const indexes = bounds.changes === undefined &&
        role !== "leader" &&
        member.commit > 1 && { commit: 1, applied: 1 };
      if (isVoid || indexes)
        result = withMember(result, member, { ...(isVoid && { claims: sharedQuorumState }), ...indexes });
    }
    return result;
  }

  function* next(world: World): Steps {
    const hurried = bounds.hasPromptWitness && world.members.find(({ claims }) => "record" in claims);
    if (hurried) {
      const [[step, after] = []] = claimSteps(world, hurried);
      if (after !== undefined) yield [`${hurried.name} ${step}`, reduced(after)];
      return;
    }
    for (const member of world.members) {
      const others = world.members.filter((other) => other !== member);
      const all = [
        ownSteps(world, member),
        claimSteps(world, member),
        ...others.map((to) => exchanges(world, member, to)),
      ];
      for (const steps of all) for (const [step, after] of steps) yield [`${member.name} ${step}`, reduced(after)];
    }
    const landed = world.late && land(world, world.late);
    if (landed !== undefined) yield ["a late creation lands", reduced(landed)];
    if (world.lease !== undefined) yield ["the lease ends", { ...world, lease: undefined }];
  }

  function harmIn(world: World): string | undefined {
    const readsAlone = (member: Member): boolean =>
      member.role === "leader" && (isAlone(world, member) || world.lease?.term === member.term);
    const isStale = world.members.some((member) => readsAlone(member) && !startsWith(member.log, world.committed));
    return world.harm ?? (isStale ? "a leader serves reads without a committed entry" : undefined);
  }

  return { start: firstWorld(bounds.changes?.includes("+C") ? "ABC" : "AB"), keyOf, next, harmIn };
}
