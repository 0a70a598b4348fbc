import { parentOfPrefix } from "./key-prefix.js";
import {
  addCounts,
  type LoadCounts,
  type CountsByKey,
  getOrCreateCounts,
  keepHeaviest,
  zeroCounts,
} from "./load-table.js";

/** The load of one member in some period, by client and by key prefix. It is plain data, so threads can send it. */
export type LoadPeriod = Readonly<{
  total: LoadCounts;
  clients: CountsByKey;
  prefixes: CountsByKey;
  /** The load of each client under each prefix, keyed by `pairKey`. */
  pairs: CountsByKey;
}>;

/** The number of rows that the load history keeps of each table. */
export const keptRowsMax = 64;
/** A client's main prefix must account for half of its time on keys, and for this share of its total time. */
const prefixShareMin = 0.1;

export function emptyPeriod(): LoadPeriod {
  return { total: zeroCounts(), clients: new Map(), prefixes: new Map(), pairs: new Map() };
}

/** @param prefixesMax the number of prefixes to keep. Lighter ones are merged into their parents. */
export function sumOfPeriods(periods: readonly LoadPeriod[], prefixesMax = Number.POSITIVE_INFINITY): LoadPeriod {
  const sum = emptyPeriod();
  for (const period of periods) {
    addOverTime(sum.total, period.total);
    for (const table of ["clients", "prefixes", "pairs"] as const) {
      for (const [key, counts] of period[table]) addOverTime(getOrCreateCounts(sum[table], key), counts);
    }
  }
  if (sum.prefixes.size <= prefixesMax) return sum;
  const prefixes = keepHeaviest(sum.prefixes, prefixesMax, parentOfPrefix);
  recountWatchers(prefixes, periods);
  return { ...sum, prefixes };
}

/** A watcher may be under its own prefix in one period and under the parent in the next, so peaks cannot be added. */
function recountWatchers(kept: CountsByKey, periods: readonly LoadPeriod[]): void {
  for (const counts of kept.values()) counts.watchers = 0;
  for (const { prefixes } of periods) {
    const open = new Map<LoadCounts, number>();
    for (const [prefix, { watchers }] of prefixes) {
      const row = watchers === 0 ? undefined : (kept.get(prefix) ?? kept.get(parentOfPrefix(prefix)));
      if (row !== undefined) open.set(row, (open.get(row) ?? 0) + watchers);
    }
    for (const [row, watchers] of open) row.watchers = Math.max(row.watchers, watchers);
  }
}

/** Adds counts, but takes the maximum of the watchers, since two periods mostly have the same watchers. */
function addOverTime(sum: LoadCounts, counts: LoadCounts): void {
  const watchers = Math.max(sum.watchers, counts.watchers);
  addCounts(sum, counts);
  sum.watchers = watchers;
}

/** Keeps the heaviest rows of each table. The argument may be modified and must not be used afterwards. */
export function keepHeaviestRows({ total, clients, prefixes, pairs: clientPrefixPairs }: LoadPeriod): LoadPeriod {
  return {
    total,
    clients: keepHeaviest(clients, keptRowsMax),
    prefixes: keepHeaviest(prefixes, keptRowsMax, parentOfPrefix),
    pairs: keepHeaviest(clientPrefixPairs, keptRowsMax, parentOfPair),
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
export function mainPrefixes({ clients, pairs: clientPrefixPairs }: LoadPeriod): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [client, own] of Map.groupBy(clientPrefixPairs, ([pair]) => pair.slice(0, pair.indexOf("\n")))) {
    const keyedMs = own.reduce((sum, [, { timeMs }]) => sum + timeMs, 0);
    const msMin = Math.max(keyedMs / 2, prefixShareMin * (clients.get(client)?.timeMs ?? 0));
    const prefix = own.find(([, { timeMs }]) => timeMs > msMin)?.[0].slice(client.length + 1);
    if (prefix) found.set(client, prefix);
  }
  return found;
}
