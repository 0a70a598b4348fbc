import process from "node:process";
import { canonicalAddress, withoutZone } from "./address.js";

/** Lookups in progress. Node runs only two at a time, so retries for a slow name must not queue up before other names. */
const running = new Map<string, Promise<readonly string[]>>();

/**
 * All addresses of a host, in the system's order of preference: from the hosts file, DNS or whatever else the system uses.
 * Nothing is cached, so a name may appear late or move. An IP address is its own result.
 * @throws the resolver's error: ENOTFOUND, EAI_AGAIN, ...
 */
export function lookUpAddresses(host: string): Promise<readonly string[]> {
  const literal = canonicalAddress(host);
  if (literal !== undefined) return Promise.resolve([literal]);
  return shared(host, async () => {
    try {
      const found = await dns().lookup(host, { all: true });
      return [...new Set(found.map(({ address }) => address))];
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
  return shared(`names of ${address}`, async () => {
    const { readFile } = process.getBuiltinModule("node:fs/promises");
    const listed = namesInHostsFile(await readFile("/etc/hosts", "utf8").catch(() => ""), address);
    if (listed.length > 0) return listed;
    const bare = withoutZone(address);
    const results = await Promise.allSettled([
      dns().reverse(bare),
      dns()
        .lookupService(bare, 0)
        .then(({ hostname }) => [hostname]),
    ]);
    return [...new Set(results.flatMap((result) => (result.status === "fulfilled" ? result.value : [])))];
  });
}

/** The names that the text of a hosts file gives an address, from all of its lines. */
export function namesInHostsFile(text: string, address: string): readonly string[] {
  const wanted = canonicalAddress(withoutZone(address));
  return text.split("\n").flatMap((line) => {
    const [first = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
    return wanted !== undefined && canonicalAddress(withoutZone(first)) === wanted ? names : [];
  });
}

function shared(key: string, lookUp: () => Promise<readonly string[]>): Promise<readonly string[]> {
  const result = running.get(key) ?? lookUp().finally(() => running.delete(key));
  running.set(key, result);
  return result;
}

function dns(): typeof import("node:dns/promises") {
  return process.getBuiltinModule("node:dns").promises;
}
