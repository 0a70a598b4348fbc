import { parentOfPrefix } from "./key-prefix.js";
import { addCounts, type Counts, type CountsByKey, countsAt, heaviest, noCounts } from "./load-table.js";

/** The load of one member in some period. It is plain data, so that API threads can send theirs. */
export type Period = Readonly<{
  total: Counts;
  clients: CountsByKey;
  prefixes: CountsByKey;
  /** The load of each client under each prefix, keyed by `pairKey`. */
  pairs: CountsByKey;
}>;

/** The number of rows that the load history keeps of each table. */
export const keptRowsMax = 64;
/** A client's main prefix must account for half of its time on keys, and for this share of its total time. */
const prefixShareMin = 0.1;

export function emptyPeriod(): Period {
  return { total: noCounts(), clients: new Map(), prefixes: new Map(), pairs: new Map() };
}

/** @param prefixesMax the number of prefixes to keep. Lighter ones are merged into their parents. */
export function sumOfPeriods(periods: readonly Period[], prefixesMax = Number.POSITIVE_INFINITY): Period {
  const sum = emptyPeriod();
  for (const period of periods) {
    addOverTime(sum.total, period.total);
    for (const table of ["clients", "prefixes", "pairs"] as const) {
      for (const [key, counts] of period[table]) addOverTime(countsAt(sum[table], key), counts);
    }
  }
  if (sum.prefixes.size <= prefixesMax) return sum;
  const prefixes = heaviest(sum.prefixes, prefixesMax, parentOfPrefix);
  recountWatchers(prefixes, periods);
  return { ...sum, prefixes };
}

/** A watcher may be under its own prefix in one period and under the parent in the next, so peaks cannot be added. */
function recountWatchers(kept: CountsByKey, periods: readonly Period[]): void {
  for (const counts of kept.values()) counts.watchers = 0;
  for (const { prefixes } of periods) {
    const open = new Map<Counts, number>();
    for (const [prefix, { watchers }] of prefixes) {
      const row = watchers === 0 ? undefined : (kept.get(prefix) ?? kept.get(parentOfPrefix(prefix)));
      if (row !== undefined) open.set(row, (open.get(row) ?? 0) + watchers);
    }
    for (const [row, watchers] of open) row.watchers = Math.max(row.watchers, watchers);
  }
}

/** Adds counts, but takes the maximum of the watchers, since two periods mostly have the same watchers. */
function addOverTime(sum: Counts, counts: Counts): void {
  const watchers = Math.max(sum.watchers, counts.watchers);
  addCounts(sum, counts);
  sum.watchers = watchers;
}

/** Keeps the heaviest rows of each table. The argument may be modified and must not be used afterwards. */
export function trimmed({ total, clients, prefixes, pairs }: Period): Period {
  return {
    total,
    clients: heaviest(clients, keptRowsMax),
    prefixes: heaviest(prefixes, keptRowsMax, parentOfPrefix),
    pairs: heaviest(pairs, keptRowsMax, parentOfPair),
  };
}

/** @param client must not contain a line feed. */
export function pairKey(client: string, prefix: string): string {
  return `${client}\n${prefix}`;
}

export function parentOfPair(pair: string): string {
  const end = pair.indexOf("\n");
  return pairKey(pair.slice(0, end), parentOfPrefix(pair.slice(end + 1)));
}

/** The prefix that took most of a client's time, for each client that has one. */
export function mainPrefixes({ clients, pairs }: Period): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [client, own] of Map.groupBy(pairs, ([pair]) => pair.slice(0, pair.indexOf("\n")))) {
    const keyedMs = own.reduce((sum, [, { timeMs }]) => sum + timeMs, 0);
    const msMin = Math.max(keyedMs / 2, prefixShareMin * (clients.get(client)?.timeMs ?? 0));
    const prefix = own.find(([, { timeMs }]) => timeMs > msMin)?.[0].slice(client.length + 1);
    if (prefix) found.set(client, prefix);
  }
  return found;
}
