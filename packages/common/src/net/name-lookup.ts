import process from "node:process";
import { RealClock } from "../real-clock.js";
import { canonicalAddress, withoutZone } from "./address.js";
import { hostsFileLines, lookUpDirectly } from "./direct-lookup.js";
import { LookupCache } from "./lookup-cache.js";

/** Node runs only this many system lookups at a time. Further ones are queued behind unrelated names. */
const systemLookupsMax = 2;
/**
 * How long a queued system lookup may take before a direct lookup, which reads the hosts file and queries DNS itself,
 * is started beside it.
 */
const directLookupDelayMs = 100;
/** The system lookups that wait for a free resolver thread or have had to, by host. */
const queued = new Map<string, Promise<readonly string[]>>();
/** The number of system lookups that are running or queued. */
let systemLookups = 0;
let lookupCache: LookupCache | undefined;

/**
 * All addresses of a host, in the system's order of preference: from the hosts file, DNS or whatever else the system uses.
 * Each call looks the name up, so it may appear late or move. An IP address is its own result.
 * @throws the resolver's error: ENOTFOUND, EAI_AGAIN, ...
 */
export function lookUpAddresses(host: string): Promise<readonly string[]> {
  const literal = canonicalAddress(host);
  if (literal !== undefined) return Promise.resolve([literal]);
  return cachedLookup(host, async () => {
    try {
      return [...new Set(await lookUpHost(host))];
    } catch (error) {
      // A minimal container may have no hosts file (RFC 6761 section 6.3).
      if (host === "localhost") return ["127.0.0.1", "::1"];
      throw error;
    }
  });
}

/**
 * All names of an IP address; none when it has none. As in Go, the hosts file comes first, with its aliases: the system's own
 * reverse lookup returns one name only, and a DNS query does not see that file.
 */
export function lookUpNames(address: string): Promise<readonly string[]> {
  return cachedLookup(`names of ${address}`, async () => {
    const { readFile } = process.getBuiltinModule("node:fs/promises");
    const listed = namesInHostsFile(await readFile("/etc/hosts", "utf8").catch(() => ""), address);
    if (listed.length > 0) return listed;
    const bare = withoutZone(address);
    const results = await Promise.allSettled([
      dns().reverse(bare),
      trackSystemLookup(dns().lookupService(bare, 0)).then(({ hostname }) => [hostname]),
    ]);
    return [...new Set(results.flatMap((result) => (result.status === "fulfilled" ? result.value : [])))];
  });
}

/** The names that the text of a hosts file gives an address, from all of its lines. */
export function namesInHostsFile(text: string, address: string): readonly string[] {
  const wanted = canonicalAddress(withoutZone(address));
  return hostsFileLines(text).flatMap(([first = "", ...names]) => {
    return wanted !== undefined && canonicalAddress(withoutZone(first)) === wanted ? names : [];
  });
}

function cachedLookup(key: string, lookUp: () => Promise<readonly string[]>): Promise<readonly string[]> {
  lookupCache ??= new LookupCache(new RealClock(() => Number(process.hrtime.bigint()) / 1e6));
  return lookupCache.get(key, lookUp);
}

/** Whether a thread waits for the system's resolver. */
export function isSystemLookupRunning(): boolean {
  return systemLookups > 0;
}

function trackSystemLookup<Result>(lookup: Promise<Result>): Promise<Result> {
  systemLookups += 1;
  return lookup.finally(() => {
    systemLookups -= 1;
  });
}

/** The system's result, or a direct one if that comes first while the system's resolver is occupied. */
function lookUpHost(host: string): Promise<readonly string[]> {
  const bySystem = async () =>
    (await trackSystemLookup(dns().lookup(host, { all: true }))).map(({ address }) => address);
  if (systemLookups < systemLookupsMax) return bySystem();
  return new Promise((resolve, reject) => {
    const direct = (): void =>
      void lookUpDirectly(host).then(
        (found) => found.length > 0 && resolve(found),
        () => {},
      );
    const timer = setTimeout(direct, directLookupDelayMs);
    // An earlier lookup of this name may still be queued. Sharing it keeps the queue short.
    const lookup = queued.get(host) ?? bySystem().finally(() => queued.delete(host));
    queued.set(host, lookup);
    lookup.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

function dns(): typeof import("node:dns/promises") {
  return process.getBuiltinModule("node:dns").promises;
}
