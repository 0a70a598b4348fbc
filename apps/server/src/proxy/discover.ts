import { clientContext, type TlsMaterial } from "@quorate/common";
import { systemCaCertificates } from "@quorate/common/internal";
import { openSocket } from "@quorate/transport/internal";
import type { ResolveService, ServiceRecord } from "../lifecycle/start/cluster/srv-discovery.js";
import { codeOf, reasonOf } from "../failure/system-error.js";
import { StartupError } from "./startup-error.js";
import type { Route } from "./tcp/routes.js";

/** The DNS domain whose SRV records list the members. */
export type ServiceDomain = Readonly<{
  domain: string;
  /** Added to the service's name, so that a domain can have several clusters; may be empty. */
  suffix: string;
  /** Also accept members without TLS. */
  isInsecure: boolean;
}>;

/** A member as its SRV record describes it. */
export type DiscoveredMember = Route & Readonly<{ url: string }>;

const handshakeTimeoutMs = 5_000;

/** Finds members by the SRV records of their client ports. @throws StartupError if there are none. */
export async function discoverMembers(
  { domain, suffix, isInsecure }: ServiceDomain,
  resolveService: ResolveService,
): Promise<readonly DiscoveredMember[]> {
  const problems: string[] = [];
  const find = async (service: string, scheme: string): Promise<DiscoveredMember[]> => {
    const name = `_${service}${suffix === "" ? "" : `-${suffix}`}._tcp.${domain}`;
    try {
      return (await resolveService(name)).map((record) => memberOf(record, scheme));
    } catch (error) {
      problems.push(`error querying DNS SRV records for ${name}: ${reasonOf(error)}`);
      return [];
    }
  };
  const found = await find("etcd-client-ssl", "https");
  if (isInsecure) found.push(...(await find("etcd-client", "http")));
  if (found.length === 0) throw new StartupError(problems.join("; ") || `no members are known for ${domain}`);
  return found;
}

function memberOf({ name, port, priority, weight = 0 }: ServiceRecord, scheme: string): DiscoveredMember {
  const host = name.replace(/\.$/, "");
  return { host, port, priority, weight, url: `${scheme}://${host}:${port}` };
}

/**
 * Drops members whose certificate cannot be verified. A client of a TCP gateway sees only the gateway's address, and
 * often cannot verify the member's name itself.
 * @throws StartupError if no member is left.
 */
export async function verifyMembers(
  members: readonly DiscoveredMember[],
  { domain, tls }: { domain: string; tls: TlsMaterial },
): Promise<readonly DiscoveredMember[]> {
  const problems = await Promise.all(members.map((member) => findCertificateProblem(member, domain, tls)));
  const verified = members.filter((_, at) => problems[at] === undefined);
  if (verified.length > 0) return verified;
  throw new StartupError(members.map(({ url }, at) => `${url}: ${problems[at]}`).join("; "));
}

/**
 * A spoofed DNS response could name any host, and any host can get a certificate from a public CA. So without a
 * configured CA, a member's certificate must be valid for the domain. With one, the member's own host name suffices
 * too.
 */
async function findCertificateProblem(
  { host, port }: DiscoveredMember,
  domain: string,
  tls: TlsMaterial,
): Promise<string | undefined> {
  const { ca = systemCaCertificates() } = tls;
  const trust = clientContext({ ca, allowPartialTrustChain: true });
  let problem: string | undefined;
  for (const serverName of tls.ca === undefined ? [domain] : [host, domain]) {
    const timeout = AbortSignal.timeout(handshakeTimeoutMs);
    try {
      (await openSocket({ host, port }, { ...trust, verifiesServer: true, serverName }, timeout)).destroy();
      return undefined;
    } catch (error) {
      // For a certificate error the message is more informative than the code.
      const reason = /^E[A-Z]+$/.test(codeOf(error) ?? "") ? reasonOf(error) : (error as Error).message;
      problem = timeout.aborted ? "the handshake takes too long" : reason;
    }
  }
  return problem;
}
