// Side tables hold the replicated state other than keys, like etcd's buckets. A copy of the database file contains them
// all. This file defines how conversions, digests and scrubs treat each one.

type SideTablePolicy = Readonly<{
  /**
   * What happens in a conversion through etcd's format, which client snapshots, restores, imports and migrations use.
   * "copied": kept row by row. "rebuilt": exported, but regenerated from the membership on import. "omitted": lost.
   */
  conversion: "copied" | "rebuilt" | "omitted";
  /**
   * Its role in the fingerprint of a restore and in the digest that verifies a backup. "settings" are hashed too, but
   * do not make a store count as non-empty. Fingerprints are stored and compared between releases, so this must not
   * change.
   */
  digest: "data" | "settings" | "none";
  /** The names under which a scrub, the periodic check for corruption, compares the table with the other members. */
  comparedAs: readonly string[];
}>;

const sideTables = {
  alarm: { conversion: "copied", digest: "data", comparedAs: ["alarms"] },
  auth: { conversion: "copied", digest: "settings", comparedAs: ["users and roles"] },
  authRoles: { conversion: "copied", digest: "data", comparedAs: ["users and roles"] },
  authUsers: { conversion: "copied", digest: "data", comparedAs: ["users and roles", "password hashes"] },
  cluster: { conversion: "copied", digest: "none", comparedAs: [] },
  lease: { conversion: "copied", digest: "data", comparedAs: ["leases"] },
  members: { conversion: "rebuilt", digest: "none", comparedAs: ["member lists"] },
  members_removed: { conversion: "rebuilt", digest: "none", comparedAs: [] },
  meta: { conversion: "rebuilt", digest: "none", comparedAs: [] },
  migration: { conversion: "omitted", digest: "none", comparedAs: [] },
  witness: { conversion: "omitted", digest: "none", comparedAs: [] },
} as const satisfies Record<string, SideTablePolicy>;

export type SideTable = keyof typeof sideTables;
/** A name under which a scrub compares side tables between members. */
export type ComparedPart = (typeof sideTables)[SideTable]["comparedAs"][number];

/** @returns their names in byte order. */
export function sideTablesWhere(matches: (policy: SideTablePolicy) => boolean): SideTable[] {
  return (Object.keys(sideTables) as SideTable[]).filter((name) => matches(sideTables[name])).sort();
}
