import type { MemberUrl, Resolve } from "@quorate/datadir/internal";
import type { LogLine } from "../../../config/log-line.js";
import { reasonOf } from "../../../failure/system-error.js";

/** A DNS SRV record. */
export type ServiceRecord = Readonly<{ name: string; port: number; priority: number; weight?: number }>;
/** Looks up the SRV records of a service. Rejects if there are none. */
export type ResolveService = (service: string) => Promise<readonly ServiceRecord[]>;

/** The DNS domain whose SRV records list the initial members. */
export type ServiceDomain = Readonly<{
  domain: string;
  /** Added to the names of the services, so that a domain can have several clusters; may be empty. */
  suffix: string;
}>;

/** The setting `--initial-cluster` as it was found, or why there is none. */
export type Discovered = Readonly<{ lines: readonly LogLine[] }> &
  (Readonly<{ cluster: string }> | Readonly<{ error: string }>);

/**
 * Finds the initial members by SRV records: `_etcd-server-ssl._tcp` for TLS, and `_etcd-server._tcp` without. The
 * record at an address that this member advertises gets its name. The others get numbers as names, which is enough
 * because member IDs depend only on URLs.
 * @see etcd 3.7.1, embed.Config.GetDNSClusterNames.
 */
export async function discoverBySrv(
  { domain, suffix }: ServiceDomain,
  self: Readonly<{ name: string; advertised: readonly MemberUrl[] }>,
  ports: Readonly<{ resolve: Resolve; resolveService: ResolveService }>,
): Promise<Discovered> {
  const lines: LogLine[] = [];
  const members: string[] = [];
  const problems: string[] = [];
  const ownUrlsByAddress = new Map<string, MemberUrl>();
  for (const url of self.advertised) {
    for (const address of await addressesOf(url.host, Number(url.port), ports.resolve))
      ownUrlsByAddress.set(address, url);
  }
  for (const scheme of ["https", "http"] as const) {
    const service = `etcd-server${scheme === "https" ? "-ssl" : ""}${suffix === "" ? "" : `-${suffix}`}`;
    try {
      const records = await ports.resolveService(`_${service}._tcp.${domain}`);
      let nextName = 0;
      for (const record of [...records].sort(byPriority)) {
        const host = record.name.replace(/\.$/, "");
        const addresses = await addressesOf(host, record.port, ports.resolve);
        const found = addresses.map((address) => ownUrlsByAddress.get(address)).find((url) => url !== undefined);
        if (found !== undefined && found.scheme !== scheme) {
          problems.push(`${scheme}://${host}:${record.port} is ${found.text} here, which has another scheme`);
          continue;
        }
        members.push(`${found === undefined ? `${nextName++}` : self.name}=${scheme}://${host}:${record.port}`);
      }
    } catch (error) {
      problems.push(`error querying DNS SRV records for _${service}: ${reasonOf(error)}`);
    }
    lines.push({
      level: "info",
      message: `get cluster for ${scheme === "https" ? "etcd-server-ssl" : "etcd-server"} SRV`,
      fields: { "service-scheme": scheme, "service-name": service, "discovery-srv": domain, "found-cluster": members },
    });
  }
  if (members.length === 0) return { lines, error: problems.join("; ") };
  const isListed = members.some((member) => member.startsWith(`${self.name}=`));
  if (!isListed) {
    const reason = problems.length === 0 ? "" : ` (${problems.join("; ")})`;
    return { lines, error: `cannot find local etcd member ${JSON.stringify(self.name)} in SRV records${reason}` };
  }
  return { lines, cluster: members.join(",") };
}

/** A host that has no address is compared by its name. */
async function addressesOf(host: string, port: number, resolve: Resolve): Promise<readonly string[]> {
  return [await resolve(host).catch(() => host)].flat().map((address) => `${address} ${port}`);
}

function byPriority(a: ServiceRecord, b: ServiceRecord): number {
  return a.priority - b.priority || (a.name < b.name ? -1 : 1);
}
