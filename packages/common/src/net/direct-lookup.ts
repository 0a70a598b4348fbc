import process from "node:process";
import { canonicalAddress } from "./address.js";
import { searchedNames } from "./service-lookup.js";

/** Access to the system's files and to DNS, which tests replace. `query` returns the addresses of a name. */
type Sources = Readonly<{ readFile(path: string): Promise<string>; query(name: string): Promise<readonly string[]> }>;

const system: Sources = {
  readFile: (path) =>
    process
      .getBuiltinModule("node:fs/promises")
      .readFile(path, "utf8")
      .catch(() => ""),
  async query(name) {
    // A new resolver reads the current configuration.
    const resolver = new (process.getBuiltinModule("node:dns").promises.Resolver)({ tries: 2 });
    const families = [resolver.resolve4(name), resolver.resolve6(name)];
    const results = await Promise.allSettled(families);
    const found = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    // After a timeout, the next search domain could lead to another host.
    for (const result of found.length === 0 ? results : []) {
      if (result.status === "rejected" && !["ENOTFOUND", "ENODATA"].includes(result.reason.code)) throw result.reason;
    }
    return found;
  },
};

/** The addresses of a host from the hosts file or else DNS, as Go's resolver finds them. It occupies no thread. */
export async function lookUpDirectly(host: string, sources: Sources = system): Promise<readonly string[]> {
  const listed = hostsFileLines(await sources.readFile("/etc/hosts")).flatMap(([address = "", ...names]) =>
    names.some((name) => name.toLowerCase() === host.toLowerCase()) ? (canonicalAddress(address) ?? []) : [],
  );
  if (listed.length > 0) return listed;
  for (const name of searchedNames(host, await sources.readFile("/etc/resolv.conf"))) {
    const found = await sources.query(name);
    if (found.length > 0) return found;
  }
  return [];
}

/** Each line as its address and its names. */
export function hostsFileLines(text: string): string[][] {
  return text.split("\n").map((line) => line.replace(/#.*/, "").trim().split(/\s+/));
}
