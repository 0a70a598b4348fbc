// Determines the certificate authority (CA) from which a certificate comes, so that operators can see whether anything
// still depends on an old one.
import { createHash, type X509Certificate } from "node:crypto";
import type { Clock } from "@quorate/common";
import { clientSource } from "@quorate/core/contract";
import { AuthorityUse } from "@quorate/proto/internal";
import { publicKeyOf, shortName } from "./expiry.js";
import { type ClientObservation, retentionMs } from "./recent-clients.js";

const subjectsMax = 5;

/** A new CA often has the subject of the old one, so the name includes a digest of its key. */
export function authorityName(authority: X509Certificate): string {
  const digest = createHash("sha256").update(publicKeyOf(authority)).digest("hex").slice(0, 8);
  return `${shortName(authority.subject)} (key ${digest})`;
}

/**
 * The name of the trusted CA that is nearest to the first certificate of a chain. If there is none, the name of the
 * last issuer.
 */
export function authorityOf(chain: readonly X509Certificate[], trusted: readonly X509Certificate[]): string {
  const unvisited = chain.slice(1);
  let issuerName = "";
  for (let current = chain[0]; current !== undefined;) {
    const issued = current;
    const isIssuer = (one: X509Certificate): boolean => one.subject === issued.issuer && isSignedBy(issued, one);
    const authority = trusted.find(({ raw }) => raw.equals(issued.raw)) ?? trusted.find(isIssuer);
    if (authority !== undefined) return authorityName(authority);
    issuerName = issued.issuer;
    const next = unvisited.findIndex(isIssuer);
    current = next < 0 ? undefined : unvisited.splice(next, 1)[0];
  }
  return shortName(issuerName);
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  try {
    return certificate.verify(issuer.publicKey);
  } catch {
    return false; // OpenSSL does not know the algorithm of the key.
  }
}

/** The open connections by subject, and the last client that has disconnected. */
type Clients = { readonly open: Map<string, number>; closed?: Readonly<{ subject: string; atMs: number }> };

/**
 * Counts client connections by CA. Its size is bounded by the open connections and by the CAs that the member has
 * trusted, so unlike `RecentClients` it never has to drop a client that is connected.
 */
export class ClientAuthorities {
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #byAuthority = new Map<string, Clients>();

  constructor(clock: Pick<Clock, "wallMs">) {
    this.#clock = clock;
  }

  record({ kind, authority, certificate: { subject } }: ClientObservation): void {
    if (kind === "still-connected") return;
    const clients = this.#byAuthority.getOrInsertComputed(authority, () => ({ open: new Map() }));
    const count = (clients.open.get(subject) ?? 0) + (kind === "handshake" ? 1 : -1);
    if (count > 0) clients.open.set(subject, count);
    else clients.open.delete(subject);
    if (kind === "closed") clients.closed = { subject, atMs: this.#clock.wallMs() };
  }

  /** The CAs of the clients that are connected, or were within `retentionMs`. */
  list(): AuthorityUse[] {
    const sinceMs = this.#clock.wallMs() - retentionMs;
    return [...this.#byAuthority].flatMap(([authority, { open, closed }]) => {
      const use = AuthorityUse.create({ authority, source: clientSource });
      if (open.size > 0) {
        const connections = BigInt([...open.values()].reduce((sum, count) => sum + count));
        return [{ ...use, connections, subjects: [...open.keys()].slice(0, subjectsMax) }];
      }
      if (closed === undefined || closed.atMs < sinceMs) return [];
      return [{ ...use, subjects: [closed.subject], closedTimeUs: BigInt(Math.round(closed.atMs)) * 1000n }];
    });
  }
}
