import { crc32 } from "node:zlib";
import type { MemberId, Revision } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import { isMajorityOfCopies } from "@quorate/core/contract";
import { compareHashes, ownHash, peerHashes, PeerRequestKind } from "@quorate/core/peers";
import { type ComparedPart, sideTablesWhere } from "@quorate/datadir/internal";
import { MvccError } from "@quorate/mvcc";
import { AlarmType } from "@quorate/proto";
import { loadAuth, loadLeases, type MemberState } from "@quorate/state-machine";

type Core = CoreView<"state" | "peerRequests" | "otherMembers">;

/** A part of the state has had this digest after each entry from `since` to the member's applied index. */
type Digest = Readonly<{ since: number; digest: number }>;
/** What a member reports: its applied index, its revision, and a digest for each named part of its state. */
type Digests = Readonly<{ applied: number; revision: number; parts: Readonly<Record<string, Digest | undefined>> }>;
/** The digests of one part of the state. `peers` lists only members whose digest is comparable with `own`. */
type Comparison = Readonly<{ partName: string; own: number; peers: readonly { member: MemberId; digest: number }[] }>;
/** `isOutvoted`: a majority of the members agrees on data that differs from this member's. */
type Difference = Readonly<{ reason: string; isOutvoted: boolean }>;

/** The start of the corruption reason when a majority agrees on data that differs from this member's. */
export const outvotedReasonPrefix = "a majority of the members has different";

/** Up to version 3.4 each member of etcd salted a password itself, so a difference in this part proves nothing. */
const passwordsPartName = "password hashes";

/** The timeout for a peer's response. A hash request also gets the time to read the database at `hashedBytesPerMs`. */
const responseTimeoutMs = 3000;
const hashedBytesPerMs = 10_000;

/**
 * The replicated state other than the keys, divided into named parts, each with a function that lists its rows. Digests
 * cover decoded rows, since the stored bytes depend on whether etcd, a restore or this member wrote them. Other
 * releases match digests by name, so a part whose rows change needs a new name.
 */
const parts: Readonly<Record<ComparedPart, (state: MemberState) => readonly unknown[]>> = {
  // Without the TTL: each member raises a short one to a minimum that depends on its election timeout.
  leases: ({ mvcc }) => loadLeases(mvcc).map(({ id }) => id),
  [passwordsPartName]: passwordRows,
  "users and roles": authRows,
  "member lists": ({ membership }) =>
    membership.list().map(({ id, isLearner, peerURLs }) => [id, isLearner, peerURLs.toSorted()]),
  alarms: ({ alarms }) => alarms.list(AlarmType.NONE).map(({ memberID, alarm }) => [memberID, alarm]),
};

/**
 * Compares this member's state with that of its peers, to find corruption that checksums cannot. A side table (leases,
 * users and other state besides the keys) whose last write was lost is internally consistent, and so are changes that
 * were computed from a stale page.
 */
export class PeerComparison {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
    core.peerRequests.register(PeerRequestKind.stateDigests, async () =>
      Buffer.from(JSON.stringify(digestsOf(core.state))),
    );
  }

  /**
   * Members that do not respond, or whose release lacks this comparison, are ignored.
   * @throws MvccError "mvcc/corrupt" if a majority agrees on different data; Error if members differ without a
   * majority.
   */
  async verify(): Promise<void> {
    // A difference must appear twice, since hashes can differ while only some members have applied a compaction.
    if ((await this.#findDifference()) === undefined) return;
    const difference = await this.#findDifference();
    if (difference === undefined) return;
    const { reason, isOutvoted } = difference;
    if (!isOutvoted) throw new Error(reason);
    throw new MvccError({
      code: "mvcc/corrupt",
      kind: "inconsistent",
      path: this.#core.options.databasePath,
      reason,
    });
  }

  async #findDifference(): Promise<Difference | undefined> {
    const { state, otherMembers, ports } = this.#core;
    const replicaCount = state.membership.list().length;
    let undecided: Difference | undefined;
    for (const { partName, own, peers } of await this.#compare()) {
      const votes = (digest: number): number => peers.filter((peer) => peer.digest === digest).length;
      const differing = peers.filter(({ digest }) => digest !== own);
      if (differing.length === 0 || isMajorityOfCopies(votes(own) + 1, replicaCount)) continue;
      const names = differing.map(({ member }) => otherMembers.nameOf(member)).join(", ");
      if (partName === passwordsPartName) {
        const advice = "This is normal for passwords that were set under etcd 3.4 or earlier. Set them again.";
        ports.logger.warn("other members have different password hashes", { members: names, advice });
        continue;
      }
      if (differing.some(({ digest }) => isMajorityOfCopies(votes(digest), replicaCount))) {
        return { reason: `${outvotedReasonPrefix} ${partName}`, isOutvoted: true };
      }
      const advice = 'scrub the other members, or run "quoratectl member repair" for the one that is wrong';
      undecided ??= {
        reason: `its ${partName} differ from those of ${names}, without a majority; ${advice}`,
        isOutvoted: false,
      };
    }
    return undecided;
  }

  async #compare(): Promise<Comparison[]> {
    const { state, otherMembers } = this.#core;
    if (otherMembers.ids.length === 0 || state.compatibility.isMigrating) return [];
    const decode = (bytes: Uint8Array): Digests => JSON.parse(Buffer.from(bytes).toString()) as Digests;
    const responses = await otherMembers.requestAll(
      PeerRequestKind.stateDigests,
      new Uint8Array(0),
      { decode },
      { timeoutMs: responseTimeoutMs },
    );
    if (responses.length === 0) return [];
    const own = digestsOf(state);
    const comparisons = Object.entries(own.parts as Record<string, Digest>).map(([partName, { since, digest }]) => ({
      partName,
      own: digest,
      peers: responses.flatMap(({ member, response }) => {
        const theirs = response.parts[partName];
        const overlaps =
          theirs !== undefined && Math.max(since, theirs.since) <= Math.min(own.applied, response.applied);
        return overlaps ? [{ member, digest: theirs.digest }] : [];
      }),
    }));
    const current = responses.filter(({ response }) => response.revision >= (state.mvcc.compactedRevision ?? 0));
    if (current.length === 0) return comparisons;
    const revision = Math.min(own.revision, ...current.map(({ response }) => response.revision)) as Revision;
    const timeoutMs = responseTimeoutMs + Math.ceil(state.mvcc.size().inUseBytes / hashedBytesPerMs);
    const [hash, hashes] = await Promise.all([
      // The revision may have been compacted meanwhile. The store reports corruption itself.
      ownHash(state.mvcc, revision).catch(() => undefined),
      peerHashes(otherMembers, revision, { members: current.map(({ member }) => member), timeoutMs }),
    ]);
    if (hash === undefined) return comparisons;
    const comparable = hashes.filter((theirs) => compareHashes(hash, theirs) !== "incomparable");
    const peers = comparable.map(({ member, hash: digest }) => ({ member, digest }));
    return [...comparisons, { partName: "keys", own: hash.hash, peers }];
  }
}

function digestsOf(state: MemberState): Digests {
  const { mvcc } = state;
  const tablesOf = (part: string) => sideTablesWhere(({ comparedAs }) => comparedAs.includes(part));
  const digests = Object.entries(parts).map(([name, rows]) => ({
    [name]: {
      since: Math.max(...tablesOf(name).map((table) => mvcc.bucketUnchangedSince(table))),
      // A sum does not depend on the order of the rows.
      digest: rows(state).reduce<number>((sum, row) => (sum + crc32(String(row))) % 2 ** 48, 0),
    },
  }));
  const { revision, applied } = mvcc;
  const revisions = { since: applied.index, digest: revision };
  return { applied: applied.index, revision, parts: Object.assign({ revisions }, ...digests) };
}

function passwordRows({ mvcc }: MemberState): readonly unknown[] {
  return loadAuth(mvcc).flatMap((record) => (record.kind === "user" ? [[record.name, record.user?.passwordHash]] : []));
}

/** The revision of the users and roles is left out: members of etcd can count it differently. */
function authRows({ mvcc }: MemberState): readonly unknown[] {
  return loadAuth(mvcc).flatMap((record): unknown[] => {
    if (record.kind === "status") return record.isEnabled ? ["enabled"] : [];
    if (record.kind === "user") return [["user", record.name, record.user?.roles.toSorted()]];
    const grants = (record.role?.grants ?? []).map(({ access, range }) => {
      const bounds = range.kind === "key" ? [range.key] : [range.start, "to", range.end];
      return ["grant", record.name, access, bounds.map((bytes) => bytes && Buffer.from(bytes).toString("hex"))];
    });
    return [["role", record.name], ...grants];
  });
}
