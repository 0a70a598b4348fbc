// The replicated state beside the keys. A copy of the database file has all of it; this says what the other copies and the checks do.

type Treatment = Readonly<{
  /**
   * In etcd's format, through which snapshots for clients, restores, imports and migrations pass. "copied": row by row.
   * "rebuilt": written there, but made anew from the membership on the way back. "omitted": lost.
   */
  conversion: "copied" | "rebuilt" | "omitted";
  /**
   * In the fingerprint of a restore and the digest that verifies a backup. "settings" count, but an empty store can have them too.
   * Fingerprints are stored and compared between releases, so this cannot change for existing data.
   */
  digest: "data" | "settings" | "none";
  /** The parts of the state under whose names a scrub compares it with the other members. */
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
} as const satisfies Record<string, Treatment>;

export type SideTable = keyof typeof sideTables;
export type ComparedPart = (typeof sideTables)[SideTable]["comparedAs"][number];

/** @returns their names in byte order. */
export function sideTablesWhere(matches: (treatment: Treatment) => boolean): SideTable[] {
  return (Object.keys(sideTables) as SideTable[]).filter((name) => matches(sideTables[name])).sort();
}
