import type { MemberId } from "@quorate/common";
import { type MemberRecord, memberToJson } from "@quorate/datadir";
import { memberFromJson } from "@quorate/datadir/internal";
import type { ConfChange } from "@quorate/raft";
import type { Fault } from "../public-errors.js";
import type { Membership, WitnessAddress } from "./membership.js";

/** A client's request to change the membership. Its URLs are validated, and sorted as etcd sorts them. */
export type MemberRequest =
  | Readonly<{ kind: "add"; peerURLs: readonly string[]; isLearner: boolean }>
  | Readonly<{ kind: "remove"; id: MemberId }>
  | Readonly<{ kind: "update"; id: MemberId; peerURLs: readonly string[] }>
  | Readonly<{ kind: "promote"; id: MemberId }>;

/** A membership change, with all that every member needs to validate it identically. */
export type MemberChange =
  | Readonly<{ kind: "add"; record: MemberRecord; learnersMax: number }>
  | Readonly<{ kind: "remove"; id: MemberId }>
  | Readonly<{ kind: "update"; record: MemberRecord }>
  | Readonly<{ kind: "promote"; id: MemberId }>
  /**
   * Adds or removes the witness, an object store that lets one of two voters continue alone. It changes who is a
   * quorum, so Raft must order it among the other changes.
   */
  | Readonly<{ kind: "witness"; witness: WitnessAddress | undefined }>;

type ConfChangeContext = Readonly<{
  isPromote?: boolean;
  learnersMax?: number;
  /** The original ConfChange in base64, if an etcd member wrote the entry. */
  etcd?: string;
  witness?: WitnessAddress | null;
}>;

/**
 * A witness change is logged as an update of this member. Raft ignores it, and version 0.5.0 rejects it without
 * stopping.
 */
const placeholderMember: MemberRecord = {
  id: 0n as MemberId,
  name: "",
  peerURLs: [],
  clientURLs: [],
  isLearner: false,
};
const emptyBytes = new Uint8Array(0);
/** The learner limit of entries that carry none: those of the initial members, and those of older releases. */
const unbounded = Number.MAX_SAFE_INTEGER;

/** The change in the form in which the log carries it. Removing needs no more than the id. */
export function encodeMemberChange(change: MemberChange): ConfChange {
  switch (change.kind) {
    case "add": {
      const { record, learnersMax } = change;
      const context = Buffer.from(JSON.stringify({ ...asJson(record), learnersMax }));
      return {
        version: 1,
        change: { kind: record.isLearner ? "add-learner" : "add-voter", member: record.id },
        context,
      };
    }
    case "remove":
      return { version: 1, change: { kind: "remove", member: change.id }, context: emptyBytes };
    case "update": {
      const context = Buffer.from(memberToJson(change.record));
      return { version: 1, change: { kind: "update", member: change.record.id }, context };
    }
    case "promote": {
      const context = Buffer.from(JSON.stringify({ isPromote: true }));
      return { version: 1, change: { kind: "add-voter", member: change.id }, context };
    }
    case "witness": {
      const context = Buffer.from(JSON.stringify({ ...asJson(placeholderMember), witness: change.witness ?? null }));
      return { version: 1, change: { kind: "update", member: placeholderMember.id }, context };
    }
  }
}

/**
 * Reads what the log carries. A joint change, which no member of this version proposes, gives one
 * for each part.
 * @param etcdLearnersMax the limit for an entry that etcd has written, which names none.
 */
export function decodeMemberChanges(change: ConfChange, etcdLearnersMax = 1): readonly MemberChange[] {
  const parts = change.version === 1 ? [change.change] : change.changes;
  const json = Buffer.from(change.context).toString();
  const parsedContext = json === "" ? {} : (JSON.parse(json) as ConfChangeContext);
  if (parsedContext.witness !== undefined) return [{ kind: "witness", witness: parsedContext.witness ?? undefined }];
  const learnersMax = parsedContext.learnersMax ?? (parsedContext.etcd === undefined ? unbounded : etcdLearnersMax);
  return parts.flatMap(({ kind, member }): readonly MemberChange[] => {
    if (kind === "remove") return [{ kind: "remove", id: member }];
    if (parsedContext.isPromote === true) return [{ kind: "promote", id: member }];
    if (json === "") return [];
    const record = { ...memberFromJson(json), id: member };
    if (kind === "update") return [{ kind: "update", record }];
    const isLearner = kind === "add-learner";
    return [{ kind: "add", record: { ...record, isLearner }, learnersMax }];
  });
}

function asJson(record: MemberRecord): object {
  return JSON.parse(memberToJson(record)) as object;
}

/**
 * Validates a change, in etcd's order.
 * @returns the error, or undefined if the change is valid.
 * @see etcd 3.7.1, RaftCluster.ValidateConfigurationChange.
 */
export function findMemberChangeError(membership: Membership, change: MemberChange): Fault | undefined {
  if (change.kind === "witness") return change.witness === undefined ? undefined : findWitnessError(membership);
  const id = "record" in change ? change.record.id : change.id;
  if (membership.isRemoved(id)) return { code: "server/member-removed" };
  const known = membership.get(id);
  switch (change.kind) {
    case "add":
      return findAddError(membership, change, known);
    case "promote":
      if (known === undefined) return { code: "server/member-not-found" };
      return known.isLearner ? undefined : { code: "server/member-not-learner" };
    case "remove":
      return known === undefined ? { code: "server/member-not-found" } : undefined;
    case "update":
      if (known === undefined) return { code: "server/member-not-found" };
      return isUrlTaken(membership, change.record) ? { code: "server/peer-url-exists" } : undefined;
  }
}

function findAddError(
  membership: Membership,
  { record, learnersMax }: Extract<MemberChange, { kind: "add" }>,
  known: MemberRecord | undefined,
): Fault | undefined {
  if (known !== undefined) return { code: "server/member-exists" };
  if (isUrlTaken(membership, record)) return { code: "server/peer-url-exists" };
  if (!record.isLearner) return undefined;
  const learners = membership.list().filter((member) => member.isLearner).length;
  return learners + 1 > learnersMax ? { code: "server/too-many-learners" } : undefined;
}

/** Why no witness can be added. */
export function findWitnessError(membership: Membership): Fault | undefined {
  const code = "server/witness-refused";
  if (membership.witness !== undefined)
    return { code, reason: `the cluster has the witness ${membership.witness.url}; remove that first` };
  const voters = membership.voters().length;
  return voters === 2
    ? undefined
    : { code, reason: `a witness needs exactly two voters, and the cluster has ${voters}` };
}

/** A witness serves only two voters. With three, two could form a quorum while the witness lets the third act alone. */
export function addsThirdVoter(membership: Membership, change: MemberChange): boolean {
  const addsVoter = change.kind === "promote" || (change.kind === "add" && !change.record.isLearner);
  return addsVoter && membership.voters().length >= 2;
}

function isUrlTaken(membership: Membership, { id, peerURLs }: MemberRecord): boolean {
  return membership.list().some((other) => other.id !== id && other.peerURLs.some((url) => peerURLs.includes(url)));
}
