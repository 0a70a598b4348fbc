import { addCounts, type CountsByKey, countsAt, ranked } from "./load-table.js";

export type ClientIdentity = Readonly<{ name: string; address: string; userAgent: string }>;

const nameLengthMax = 100;
/** Only the heaviest clients are compared with each other. */
const comparedMax = 200;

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
export function findOwners(clients: CountsByKey): ReadonlyMap<string, string> {
  const rows = ranked(clients)
    .slice(0, comparedMax)
    .map(([key, counts]) => ({ key, counts, ...identityOf(key) }));
  const owners = new Map<string, string>();
  type Client = (typeof rows)[number];
  const isSilent = ({ userAgent, counts }: Client): boolean => userAgent === "" && counts.requests === 0;
  const assign = (partial: Client, matches: (other: Client) => boolean): void => {
    const candidates = rows.filter((row) => row.address === partial.address && !owners.has(row.key) && matches(row));
    // Some work on a JSON gateway connection stays anonymous even after its first request, so compare by time.
    const measure = isSilent(partial) && partial.counts.connections === 0 ? "timeMs" : "connections";
    const all = candidates.reduce((sum, { counts }) => sum + counts[measure], 0);
    // The second bound keeps many unidentified connections from being attributed to a small, unrelated client.
    const needed = Math.max((2 / 3) * all, partial.counts[measure] / 8);
    const owner = candidates.find(({ counts }) => counts[measure] > needed);
    if (owner !== undefined) owners.set(partial.key, owner.key);
  };
  for (const row of rows.filter((one) => one.name === "" && !isSilent(one))) {
    assign(row, ({ name, userAgent }) => name !== "" && userAgent === row.userAgent);
  }
  for (const row of rows.filter((one) => isSilent(one) && one.counts.watchers === 0)) {
    assign(row, (other) => !isSilent(other) && (row.name === "" || row.name === other.name));
  }
  return owners;
}

export function byOwner(clients: CountsByKey, owners: ReadonlyMap<string, string>): CountsByKey {
  const merged: CountsByKey = new Map();
  for (const [key, counts] of clients) addCounts(countsAt(merged, owners.get(key) ?? key), counts);
  return merged;
}
