import { rpcs } from "@quorate/client";
import { formatGoBytes } from "@quorate/common/internal";
import { errorText } from "../../connection/go-error.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { nameOf, orFailure, type ReachedMember, type ClusterSurvey } from "./survey.js";

/** Hashing a large database takes minutes. */
const hashTimeoutMs = 300_000;
/** The approximate throughput of a cloud volume, for a database that is not in the page cache. */
const scannedBytesPerSecond = 100_000_000;

/** HashKV declared as a write, so that the client does not retry it as it would a read. */
const hashKvOnce = { ...rpcs.hashKv, effect: "write" } as const;

export const compareFlag = {
  compare: {
    kind: "bool",
    isQuorateOnly: true,
    help: "compare all data now; each etcd member pauses while it scans its database",
  },
} as const satisfies FlagTable;

/** The voters' hashes at one revision, or why there are none. Learners do not serve HashKV. */
export type Hashes =
  Readonly<{ revision: bigint; hashes: ReadonlyMap<ReachedMember, number> }> | Readonly<{ reason: string }>;

/** Describes to the user how a comparison of all data affects the cluster's clients. */
export function costOfComparison({ reached, unreached }: ClusterSurvey): string {
  const etcd = reached.filter(({ runs }) => runs === "etcd");
  const bytes = Math.max(0, ...(etcd.length > 0 ? etcd : reached).map(({ status }) => Number(status.dbSizeInUse)));
  const scan = `${formatGoBytes(bytes)}, about ${Math.ceil(bytes / scannedBytesPerSecond)} s if its disk delivers 100 MB/s`;
  // A member that this command cannot reach may run etcd, and its peers can still ask it for a hash.
  if (etcd.length === 0 && unreached.length === 0)
    return `Each member reads its whole database (${scan}) and keeps serving.`;
  return `Each etcd member in turn reads its whole database (${scan}), and its clients wait meanwhile. The leader is last.`;
}

/**
 * Asks one voter at a time, followers first, because etcd applies no entry while it computes a hash. It ends at the first
 * failure and repeats nothing: after a timeout, that member is still scanning.
 */
export async function compareHashes(survey: ClusterSurvey): Promise<Hashes> {
  const isLeader = ({ member, status }: ReachedMember): number => Number(status.leader === member.ID);
  const voters = survey.reached.filter(({ member }) => !member.isLearner);
  let revision: bigint | undefined;
  for (const voter of voters) {
    const read = await linearizableRead(survey, voter);
    if (read instanceof Error) return { reason: `${nameOf(voter)}: ${errorText(read)}` };
    revision ??= read.header?.revision ?? 0n;
  }
  if (revision === undefined || voters[0] === undefined) return { reason: "no voting member responds" };
  // If the history is compacted at this revision, request revision 0, which means the latest. etcd 3.4 cannot hash the
  // compaction revision by number, and later releases may return the hash that the compaction recorded.
  const requestsLatestRevision = await isCompactedAt(survey, voters[0], revision);
  const hashes = new Map<ReachedMember, number>();
  const revisionRanges = new Set<string>();
  for (const voter of voters.toSorted((one, other) => isLeader(one) - isLeader(other))) {
    const options = { endpoint: voter.endpoint, timeoutMs: Math.max(hashTimeoutMs, survey.timeoutMs) };
    const request = { revision: requestsLatestRevision ? 0n : revision };
    const response = await orFailure(survey.session.client.call(hashKvOnce, request, options));
    if (response instanceof Error) return { reason: `${nameOf(voter)}: ${errorText(response)}` };
    hashes.set(voter, response.hash);
    revisionRanges.add(
      `${response.compactRevision} to ${requestsLatestRevision ? response.header?.revision : revision}`,
    );
    if (revisionRanges.size > 1)
      return { reason: `they cover different revisions: ${[...revisionRanges].join(", ")}; try again` };
  }
  return { revision, hashes: new Map(voters.map((voter) => [voter, hashes.get(voter) as number])) };
}

/** A linearizable read: afterwards the member has applied everything that was committed before. */
export function linearizableRead({ session, timeoutMs }: ClusterSurvey, { endpoint }: ReachedMember) {
  const request = { key: Buffer.from("health"), countOnly: true };
  return orFailure(session.client.call(rpcs.range, request, { endpoint, timeoutMs }));
}

async function isCompactedAt(
  { session, timeoutMs }: ClusterSurvey,
  { endpoint }: ReachedMember,
  revision: bigint,
): Promise<boolean> {
  const request = { key: Buffer.from("health"), countOnly: true, revision: revision - 1n };
  const read = await orFailure(session.client.call(rpcs.range, request, { endpoint, timeoutMs }));
  return read instanceof Error && read.code === "etcd/compacted";
}
