import type { SrvRecord } from "node:dns";
import process from "node:process";

type Environment = Readonly<{ resolveSrv(name: string): Promise<SrvRecord[]>; readResolverConfig(): Promise<string> }>;

const system: Environment = {
  resolveSrv: (name) => process.getBuiltinModule("node:dns").promises.resolveSrv(name),
  readResolverConfig: () => process.getBuiltinModule("node:fs/promises").readFile("/etc/resolv.conf", "utf8"),
};

/**
 * The SRV records of a service. Unlike Node's query this applies the resolver's search domains, as Go does: in Kubernetes a
 * domain is usually written as `etcd` or `etcd.default.svc`.
 * @throws the resolver's error for the name as it was given.
 */
export async function lookUpService(name: string, environment: Environment = system): Promise<SrvRecord[]> {
  let failure: unknown;
  for (const candidate of searchedNames(name, await environment.readResolverConfig().catch(() => ""))) {
    try {
      return await environment.resolveSrv(candidate);
    } catch (error) {
      if (candidate === name) failure = error;
    }
  }
  throw failure;
}

/**
 * The full names to query for `name`, in order, given the text of resolv.conf.
 * @see resolv.conf(5), `search`, `domain` and `ndots`.
 */
export function searchedNames(name: string, config: string): readonly string[] {
  if (name.endsWith(".")) return [name];
  const domains = [...config.matchAll(/^(?:search|domain)[ \t]+(.*)$/gm)].at(-1)?.[1]?.split(/\s+/) ?? [];
  const completed = domains.filter((domain) => /^\w/.test(domain)).map((domain) => `${name}.${domain}`);
  const dotsMin = Number(/^options\b.*\bndots:(\d+)/m.exec(config)?.[1] ?? 1);
  return name.split(".").length > dotsMin ? [name, ...completed] : [...completed, name];
}
