// These differences matter during a migration, in which Quorate and etcd members apply the same log.

/** A log entry that older etcd releases apply differently from 3.7.1, which Quorate follows. */
export type EtcdDifference = Readonly<{
  /** The position of this difference in `etcdDifferences`, counted from 1. */
  row: number;
  /** The request, and what the older releases do with it. */
  summary: string;
  /**
   * "handled": the request is ordinary traffic, and Quorate follows the older release. "stops":
   * Quorate keeps the request out of the log, and follows the older release when it arrives through an
   * etcd member. A Quorate member stops if its data then differs from the majority's.
   */
  effect: "handled" | "stops";
  /** The first release with today's behaviour in each minor version, ascending. Later minor versions have it too. */
  changedIn: readonly string[];
}>;

const stoppingDifference = (row: number, summary: string, ...changedIn: string[]): EtcdDifference => ({
  row,
  summary,
  effect: "stops",
  changedIn,
});
const handledDifference = (row: number, summary: string, ...changedIn: string[]): EtcdDifference => ({
  ...stoppingDifference(row, summary, ...changedIn),
  effect: "handled",
});

/** The known differences, by name. */
export const etcdDifference = {
  txnRevision: stoppingDifference(
    1,
    "a writing transaction that reads a compacted or future revision is applied by some members only",
    "3.7.0",
  ),
  txnReadPermission: stoppingDifference(
    2,
    "a writing transaction that reads a key without permission is applied by some members only",
    "3.7.0",
  ),
  nestedPermission: stoppingDifference(
    3,
    "a nested transaction is applied without a permission check",
    "3.4.42",
    "3.5.28",
    "3.6.9",
  ),
  txnPutPermission: stoppingDifference(
    4,
    "a put in a transaction is applied without a permission check of its previous value or lease",
    "3.4.44",
    "3.5.30",
    "3.6.11",
  ),
  rootRevoke: handledDifference(
    5,
    "root's revocation of a lease is refused under an old auth revision",
    "3.4.27",
    "3.5.10",
  ),
  invalidGrant: stoppingDifference(
    6,
    "a permission with an empty key or a reversed range is granted",
    "3.4.25",
    "3.5.8",
  ),
  nestedNoSpace: stoppingDifference(
    7,
    "puts in nested transactions are applied during a NOSPACE alarm",
    "3.5.33",
    "3.6.14",
    "3.7.1",
  ),
  noSpacePermission: stoppingDifference(
    8,
    "permissions are not checked during a NOSPACE or CORRUPT alarm",
    "3.5.36",
    "3.6.0",
  ),
  clearedAlarm: stoppingDifference(
    9,
    "of the NOSPACE and CORRUPT alarms, only the one that was last raised or cleared decides about writes",
    "3.6.0",
  ),
  learnerUpdate: stoppingDifference(
    10,
    "a learner whose peer URLs are updated can no longer be promoted",
    "3.5.31",
    "3.6.12",
  ),
  secondLearner: handledDifference(11, "a second learner is always refused", "3.6.0"),
  plainPassword: handledDifference(12, "passwords are written to the log in plain text", "3.5.0"),
  tokenIndex: handledDifference(13, "a simple token ends with the index of its own log entry", "3.5.3"),
} as const;

/** The known differences, by row. */
export const etcdDifferences: readonly EtcdDifference[] = Object.values(etcdDifference);

/** The nearest upgrade of a release that ends a difference; undefined when the release does not have it. */
export function fixedIn({ changedIn }: EtcdDifference, release: string): string | undefined {
  const [minor, patch] = parseRelease(release);
  const fix = changedIn.find((one) => parseRelease(one)[0] >= minor);
  if (fix === undefined) return undefined;
  const [fixMinor, fixPatch] = parseRelease(fix);
  return fixMinor > minor || fixPatch > patch ? fix : undefined;
}

function parseRelease(release: string): [minor: number, patch: number] {
  const [major = 0, minor = 0, patch = 0] = release.split(".").map((part) => Number.parseInt(part, 10) || 0);
  return [major * 1000 + minor, patch];
}
