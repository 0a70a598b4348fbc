// Verifies the certificate of the other end of a TLS connection, for both clients and servers. The chain is validated
// again by Go's rules, because they differ from OpenSSL's and etcd uses them
// (contributing/decisions/0054-paths-are-validated-again.md).
import type { X509Certificate } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import { certificatesIn } from "./certificate-problems.js";
import { matchesHostname } from "./names.js";
import type { Anchor, Incompatibility } from "./types.js";

/** The trusted certificates of a TLS context, parsed at their first use. */
export type Authorities = () => readonly Anchor[];

/**
 * The trust anchors of TLS options that ask for Go's rules with `ca` and `allowPartialTrustChain`.
 * @returns undefined for other options, and for those with trust settings that only OpenSSL applies. Its verdict is then final.
 */
export function authoritiesOf({ ca, allowPartialTrustChain, crl, pfx }: SecureContextOptions): Authorities | undefined {
  if (!ca || allowPartialTrustChain !== true || crl !== undefined || pfx !== undefined) return undefined;
  let anchors: readonly Anchor[] | undefined;
  return () => {
    anchors ??= [ca]
      .flat()
      .flatMap((pem) => (typeof pem === "string" ? pem : Buffer.from(pem).toString()).split(/(?=-----BEGIN )/))
      .flatMap((block) =>
        certificatesIn(block).map((certificate) => ({
          certificate,
          hasTrustSettings: block.startsWith("-----BEGIN TRUSTED"),
        })),
      );
    return anchors;
  };
}

/** What is known of the other end after a handshake. */
export type PeerIdentity = Readonly<{
  /** The certificates that the other end sent, with its own one first. */
  presented: readonly X509Certificate[];
  /** Whether OpenSSL, and for a server Node's check of the name, accepted the certificate. */
  isAuthorized: boolean;
  authorities: Authorities;
}> &
  /** A server's certificate must be valid for one of `hostnames`. */
  (Readonly<{ role: "client" }> | Readonly<{ role: "server"; hostnames: readonly string[] }>);

/** @returns why the certificate is refused, in Go's words, or undefined. */
export type PeerVerifier = (peer: PeerIdentity) => string | undefined;

/** Loads the X.509 library, which programs that verify no certificates never need. */
export async function loadPeerVerifier(): Promise<PeerVerifier> {
  const { validatePath } = await import("./x509/validate-path.js");
  return (peer) => {
    const [leaf, ...intermediates] = peer.presented;
    if (leaf === undefined) return "tls: no certificate was presented";
    const problem = validatePath(leaf, {
      intermediates,
      anchors: peer.authorities(),
      role: peer.role,
      nowMs: Date.now(),
      // Harmless deviations from Go's rules pass only where OpenSSL alone would admit the peer, and under the same names.
      isTolerant:
        peer.isAuthorized && (peer.role === "server" || !hasAmbiguousNames(leaf)) && countCommonNames(leaf) < 2,
    });
    if (problem !== undefined || peer.role === "client") return problem;
    if (peer.hostnames.some((host) => matchesHostname(leaf.subjectAltName, host))) return undefined;
    const [host] = peer.hostnames;
    return leaf.subjectAltName === undefined
      ? `x509: certificate relies on legacy Common Name field, use SANs instead: reissue it with the subjectAltName ${host}`
      : `x509: certificate is valid for ${leaf.subjectAltName}, not ${host}`;
  };
}

/** Finds what some release of etcd accepts and Quorate refuses on purpose, in the chain that one end presents or in a CA file. */
export async function findIncompatibilities(
  certificates: readonly X509Certificate[],
  use: "server" | "client" | "authorities",
): Promise<Incompatibility[]> {
  return (await import("./x509/incompatibilities.js")).incompatibilitiesOf(certificates, use);
}

function countCommonNames({ subject }: X509Certificate): number {
  return subject?.match(/(?:^| \+ )CN=/gm)?.length ?? 0;
}

/** Names that match a host in Go and not in OpenSSL: a wildcard before one label or an underscore, and an IPv4-mapped address. */
function hasAmbiguousNames({ subjectAltName = "" }: X509Certificate): boolean {
  return /DNS:\*\.(?:[^.,]*(?:,|$)|[^,]*_)|IP Address:0:0:0:0:0:FFFF:/.test(subjectAltName);
}
