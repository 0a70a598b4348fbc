// The state of a model of Raft with the members A, B and C, and the witnesses V and W.
import type { MemberId } from "@quorate/common";
import {
  type ClaimFacts,
  type ClaimState,
  sharedQuorumState,
  type WitnessRecord,
} from "../../../src/witness/claims.js";

/** Adds or removes a voter or a witness. */
export type Change = `${"+" | "-"}${"A" | "B" | "C" | "V" | "W"}`;
export type Entry = Readonly<{ term: number; change?: Change }>;

export type Member = Readonly<{
  name: string;
  role: ClaimFacts["role"];
  term: number;
  vote: string;
  /** The term and the vote that a crash would leave, if those differ. */
  onDisk: Readonly<{ term: number; vote: string }> | undefined;
  log: readonly Entry[];
  /** Only a leader has entries that it has not stored. */
  stored: number;
  commit: number;
  applied: number;
  /** Of a leader: what each member has acknowledged. */
  match: readonly number[];
  claims: ClaimState;
  /** Its disk is an old image. The others refuse to talk to it. */
  isRestored: boolean;
}>;

export type World = Readonly<{
  members: readonly Member[];
  /** The latest record of each witness. */
  latest: Readonly<Record<string, WitnessRecord>>;
  /** A creation that its member has given up, and that may still land. */
  late: WitnessRecord | undefined;
  /** The follower whose acknowledgement lets the leader of that term serve reads. */
  lease: Readonly<{ term: number; by: string }> | undefined;
  committed: readonly Entry[];
  /** A bit for each term that has had a leader. */
  ledTerms: number;
  writes: number;
  changes: number;
  harm?: string;
}>;

const ids: Readonly<Record<string, MemberId>> = { A: 1n as MemberId, B: 2n as MemberId, C: 3n as MemberId };
export const idOf = (name: string): MemberId => ids[name] as MemberId;
export const placeOf = (name: string): number => "ABC".indexOf(name);
const firstLog = [{ term: 1 }];

export function firstMember(name: string): Member {
  const log = name === "C" ? [] : firstLog;
  const indexes = { stored: log.length, commit: log.length, applied: log.length };
  const raft = { role: "follower", term: 1, vote: "A", onDisk: undefined, match: [] } as const;
  return { name, ...raft, log, ...indexes, claims: sharedQuorumState, isRestored: false };
}

/** A leads B, and the witness V names both. */
export function firstWorld(names: string): World {
  const members = [...names].map(firstMember);
  const record = { witness: "V", number: 0, term: 1, position: { term: 1, index: 1 }, members: [idOf("A"), idOf("B")] };
  return {
    members: members.with(0, { ...firstMember("A"), role: "leader", match: [0, 1, 0] }),
    latest: { V: record },
    late: undefined,
    lease: undefined,
    committed: firstLog,
    ledTerms: 1 << 1,
    writes: 0,
    changes: 0,
  };
}

export function withMember(world: World, member: Member, changes: Partial<Member>): World {
  return { ...world, members: world.members.with(placeOf(member.name), { ...member, ...changes }) };
}

export function configurationOf({ log, applied }: Member): { voters: string[]; witness: string | undefined } {
  let voters = ["A", "B"];
  let witness: string | undefined = "V";
  for (let index = 0; index < applied; index++) {
    const [sign, name] = log[index]?.change ?? "";
    if (name === "V" || name === "W") witness = sign === "+" ? name : undefined;
    else if (name !== undefined) voters = sign === "+" ? [...voters, name] : voters.filter((one) => one !== name);
    if (voters.length > 2) witness = undefined;
  }
  return { voters, witness };
}

export function factsOf(world: World, member: Member): ClaimFacts {
  const { name, role, term, log, stored, commit, applied, match } = member;
  const { voters, witness } = configurationOf(member);
  const at = (index: number) => ({ index, term: log[index - 1]?.term ?? 0 });
  const pending = log.slice(applied).flatMap(({ change }) => change ?? []);
  const addsThird = voters.length >= 2 && pending.some((change) => /\+[ABC]/.test(change));
  return {
    self: idOf(name),
    role,
    term,
    isVoteStored: member.onDisk === undefined,
    isBoundByLease: world.lease?.by === name,
    stored: at(stored),
    voters: voters.map(idOf),
    witness,
    pending: { count: pending.length, outvotesSelf: pending.includes(`-${name}` as Change) || addsThird },
    commit,
    storedByBoth: at(Math.min(...voters.map((voter) => (voter === name ? stored : (match[placeOf(voter)] ?? 0))))),
  };
}

export function startsWith(log: readonly Entry[], prefix: readonly Entry[]): boolean {
  return prefix.every((entry, index) => entry.term === log[index]?.term && entry.change === log[index]?.change);
}

export function isNext({ latest }: World, { witness, number }: WitnessRecord): boolean {
  return number === (latest[witness]?.number ?? 0) + 1;
}

/** A record's number matters only in whether it is the next one, which keeps the states finite. */
export function keyOf(world: World): string {
  const ofRecord = (record: WitnessRecord | undefined): string => {
    if (record === undefined) return "";
    const { witness, term, position, members } = record;
    return `${witness}${+isNext(world, record)}${term}${position.term}${position.index}${members.join("")}`;
  };
  const ofLog = (log: readonly Entry[]): string => log.map(({ term, change = "" }) => term + change).join("");
  const ofMember = ({ role, term, vote, onDisk, log, stored, commit, applied, match, claims, isRestored }: Member) => [
    `${role[0]}${term}${vote}${onDisk?.term ?? ""}${onDisk?.vote ?? ""}${+isRestored}`,
    ofLog(log),
    `${stored}${commit}${applied}${match.join("")}${claims.stage[1]}`,
    "record" in claims ? ofRecord(claims.record) : "term" in claims ? claims.term + claims.witness : "",
  ];
  const { members, latest, late, lease, committed, ledTerms, writes, changes, harm } = world;
  const records = [latest.V, latest.W, late].map(ofRecord);
  const rest = [lease?.term, lease?.by, ofLog(committed), ledTerms, writes, changes, harm];
  return [...members.flatMap(ofMember), ...records, ...rest].join();
}
