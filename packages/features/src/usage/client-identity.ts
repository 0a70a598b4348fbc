import { addCounts, type CountsByKey, getOrCreateCounts, sortedByWeight } from "./load-table.js";

/** A client as the load reports show it. `name` is its user, and is empty before a login. */
export type ClientIdentity = Readonly<{ name: string; address: string; userAgent: string }>;

const nameLengthMax = 100;
/** Only the heaviest clients are compared with each other. */
const comparedClientsMax = 200;

export function clientKey({ name, address, userAgent }: ClientIdentity): string {
  return JSON.stringify([name.slice(0, nameLengthMax), address, userAgent]);
}

export function identityOf(key: string): ClientIdentity {
  const [name, address, userAgent] = JSON.parse(key) as [string, string, string];
  return { name, address, userAgent };
}

/**
 * A connection has no user agent before its first request, and no user before its login, so one client's load is spread
 * over several keys. This maps each partial key to the key of the fully identified client at the same address that
 * accounts for most of the new connections.
 */
export function resolvePartialIdentities(clients: CountsByKey): ReadonlyMap<string, string> {
  const rows = sortedByWeight(clients)
    .slice(0, comparedClientsMax)
    .map(([key, counts]) => ({ key, counts, ...identityOf(key) }));
  const resolvedKeys = new Map<string, string>();
  type Client = (typeof rows)[number];
  const hasSentNoRequest = ({ userAgent, counts }: Client): boolean => userAgent === "" && counts.requests === 0;
  const assign = (partial: Client, matches: (other: Client) => boolean): void => {
    const candidates = rows.filter(
      (row) => row.address === partial.address && !resolvedKeys.has(row.key) && matches(row),
    );
    // Some work on a JSON gateway connection stays anonymous even after its first request, so compare by time.
    const measure = hasSentNoRequest(partial) && partial.counts.connections === 0 ? "timeMs" : "connections";
    const all = candidates.reduce((sum, { counts }) => sum + counts[measure], 0);
    // The second bound keeps many unidentified connections from being attributed to a small, unrelated client.
    const needed = Math.max((2 / 3) * all, partial.counts[measure] / 8);
    const match = candidates.find(({ counts }) => counts[measure] > needed);
    if (match !== undefined) resolvedKeys.set(partial.key, match.key);
  };
  for (const row of rows.filter((one) => one.name === "" && !hasSentNoRequest(one))) {
    assign(row, ({ name, userAgent }) => name !== "" && userAgent === row.userAgent);
  }
  for (const row of rows.filter((one) => hasSentNoRequest(one) && one.counts.watchers === 0)) {
    assign(row, (other) => !hasSentNoRequest(other) && (row.name === "" || row.name === other.name));
  }
  return resolvedKeys;
}

export function mergeByResolvedIdentity(clients: CountsByKey, resolvedKeys: ReadonlyMap<string, string>): CountsByKey {
  const merged: CountsByKey = new Map();
  for (const [key, counts] of clients) addCounts(getOrCreateCounts(merged, resolvedKeys.get(key) ?? key), counts);
  return merged;
}
