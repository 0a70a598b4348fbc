import { mergeByResolvedIdentity, resolvePartialIdentities } from "./client-identity.js";
import { mainPrefixes, type LoadPeriod, sumOfPeriods } from "./load-period.js";
import { type LoadCounts, getOrCreateCounts, workMsOf } from "./load-table.js";

/** A client that has caused most of a busy member's work. `key` is its encoded identity, not a key of the store. */
export type DominantClient = Readonly<{
  key: string;
  /** The client's totals for the last minute. */
  counts: LoadCounts;
  /** Its share of all client work between its first and last busy second. */
  share: number;
  /** How long ago its first busy second was. `agoSeconds` is the same for its last one. */
  firstAgoSeconds: number;
  agoSeconds: number;
  /** The key prefix that took most of its time, if there is one. */
  prefix: string | undefined;
}>;

type Second = Readonly<{ agoSeconds: number; period: LoadPeriod }>;

/** A second is busy if the work for clients took at least this much of it. */
const busyMs = 150;
/** A client is active in a busy second if it caused at least this share of that second's work. */
const activeShareMin = 0.02;
/**
 * A client dominates if it caused this share of the work in the busy seconds from its first active one to its last, and
 * at least `dominantMsMin` of work in total.
 */
const dominantShare = 2 / 3;
const dominantMsMin = 250;

/**
 * The heaviest and the latest client that dominated the member, which are usually the same. Clients are judged
 * by the seconds in which they were active, so that one large request is found also after another client's load.
 */
export function findDominantClients(seconds: readonly Second[]): DominantClient[] {
  const busy = seconds.filter(({ period }) => workMsOf(period.total) >= busyMs);
  if (busy.length === 0) return [];
  const { clients } = sumOfPeriods(seconds.map(({ period }) => period));
  // Maps the key of a client that had not yet identified itself to the key that it had afterwards.
  const owners = resolvePartialIdentities(clients);
  const activeSeconds = busy.flatMap((second) =>
    [...mergeByResolvedIdentity(second.period.clients, owners)]
      .map(([key, counts]) => ({ key, workMs: workMsOf(counts), ...second }))
      .filter(({ workMs, period }) => workMs >= activeShareMin * workMsOf(period.total)),
  );
  const minuteTotals = mergeByResolvedIdentity(clients, owners);
  const found: DominantClient[] = [];
  for (const [key, own] of Map.groupBy(activeSeconds, (part) => part.key)) {
    const ownMs = own.reduce((sum, { workMs }) => sum + workMs, 0);
    const ages = own.map((part) => part.agoSeconds);
    const [agoSeconds, firstAgoSeconds] = [Math.min(...ages), Math.max(...ages)];
    const during = busy.filter((second) => second.agoSeconds >= agoSeconds && second.agoSeconds <= firstAgoSeconds);
    const share = ownMs / during.reduce((sum, { period }) => sum + workMsOf(period.total), 0);
    if (ownMs < dominantMsMin || share < dominantShare) continue;
    const prefix = mainPrefixes(sumOfPeriods(own.map(({ period }) => period))).get(key);
    found.push({ key, counts: getOrCreateCounts(minuteTotals, key), share, firstAgoSeconds, agoSeconds, prefix });
  }
  const [heaviest] = found.sort((one, other) => workMsOf(other.counts) - workMsOf(one.counts));
  return found
    .sort((one, other) => one.agoSeconds - other.agoSeconds)
    .filter((one, at) => at === 0 || one === heaviest);
}
