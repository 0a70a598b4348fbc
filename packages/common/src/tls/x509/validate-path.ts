// Path validation by the rules of Go's crypto/x509. It relies on no result of OpenSSL's verification.
import type { X509Certificate } from "node:crypto";
import { allowsPurpose, quoteName, whyNotCurrent, whyWeakKey } from "../certificate-problems.js";
import type { Anchor } from "../types.js";
import { findForbiddenName } from "./name-constraints.js";
import { type ParsedCertificate, parseCertificate } from "./parse-certificate.js";
import { satisfiesPolicies } from "./policies.js";

export type PathOptions = Readonly<{
  intermediates: readonly X509Certificate[];
  anchors: readonly Anchor[];
  role: "client" | "server";
  nowMs: number;
  /** Whether harmless deviations from Go's rules are accepted. Set it only if OpenSSL has accepted the chain. */
  isTolerant: boolean;
}>;

/** From the leaf to the trust anchor. */
type Path = readonly ParsedCertificate[];

/** Go has the same limit. */
const signatureChecksMax = 100;
/** Certificates that sign each other form many paths with few signatures. */
const pathStepsMax = 500;

/** @returns undefined if a valid path leads from the leaf to an anchor, and otherwise the reason. */
export function validatePath(leaf: X509Certificate, options: PathOptions): string | undefined {
  let reason: string | undefined;
  for (const certificates of signedPaths(leaf, options)) {
    let problem: string | undefined;
    try {
      const path = certificates.map(parseCertificate);
      problem = findViolation(path, options) ?? (options.isTolerant ? undefined : findDeviation(path, options));
    } catch (error) {
      problem = `malformed certificate: ${(error as Error).message}`;
    }
    if (problem === undefined) return undefined;
    reason ??= problem;
  }
  return `x509: ${reason ?? "certificate signed by unknown authority"}`;
}

/**
 * Yields the paths on which each certificate is signed by the next. The search descends from the trust anchors, so
 * untrusted keys are never used, and untrusted certificates never reach the parser.
 */
function* signedPaths(leaf: X509Certificate, options: PathOptions): Generator<readonly X509Certificate[]> {
  const anchors = options.anchors
    .filter((one) => options.isTolerant || !one.hasTrustSettings)
    .map((one) => one.certificate);
  const trusted = new Set(anchors.map(({ fingerprint256 }) => fingerprint256));
  if (trusted.has(leaf.fingerprint256)) return yield [leaf];
  const distinct = new Map(options.intermediates.map((one) => [one.fingerprint256, one]));
  const intermediates = [...distinct.values()].filter(({ fingerprint256 }) => !trusted.has(fingerprint256));
  const signatures = new Map<string, boolean>();
  /** The number of descents to an intermediate so far, which `pathStepsMax` limits. */
  let steps = 0;

  function isSignedBy(child: X509Certificate, parent: X509Certificate): boolean {
    // `checkIssued` also matches names that differ in case or string type.
    if (child.issuer !== parent.subject && !(options.isTolerant && child.checkIssued(parent))) return false;
    const pair = child.fingerprint256 + parent.fingerprint256;
    if (!signatures.has(pair) && signatures.size < signatureChecksMax) signatures.set(pair, verifies(child, parent));
    return signatures.get(pair) === true;
  }

  function* descend(parent: X509Certificate, above: readonly X509Certificate[]): Generator<readonly X509Certificate[]> {
    const path = [parent, ...above];
    if (isSignedBy(leaf, parent)) yield [leaf, ...path];
    for (const child of intermediates) {
      if (steps >= pathStepsMax || path.includes(child) || !isSignedBy(child, parent)) continue;
      steps++;
      yield* descend(child, path);
    }
  }

  for (const anchor of anchors) yield* descend(anchor, []);
}

/** The issuer whose signature on a certificate was verified last. Unlike the validity of a path, that cannot change. */
const signers = new WeakMap<X509Certificate, X509Certificate>();

function verifies(child: X509Certificate, parent: X509Certificate): boolean {
  try {
    if (signers.get(child) !== parent && child.verify(parent.publicKey)) signers.set(child, parent);
    return signers.get(child) === parent;
  } catch {
    return false; // OpenSSL does not know the type of the key.
  }
}

/** The rules that hold whatever OpenSSL has decided. */
function findViolation(path: Path, { role, nowMs }: PathOptions): string | undefined {
  for (const [depth, one] of path.entries()) {
    const { certificate, basicConstraints, constraints } = one;
    const isAnchor = depth === path.length - 1;
    const period = whyNotCurrent(certificate, nowMs);
    if (period !== undefined) {
      return `certificate has expired or is not yet valid: ${quoteName(certificate.subject)} ${period}`;
    }
    const weakKey = whyWeakKey(certificate);
    if (weakKey !== undefined) return weakKey;
    if (!isAnchor && one.signatureClass === "insecure") {
      return insecureSignatureMessage(one);
    }
    if (!allowsPurpose(one.purposes, role)) return "certificate specifies an incompatible key usage";
    if (depth === 0) continue;

    if (!(basicConstraints?.isCa ?? (isAnchor && isLegacyRoot(one))) || !one.maySignCertificates) return notAnAuthority;
    const below = path.slice(0, depth);
    const intermediates = below.slice(1).filter(({ isSelfIssued }) => !isSelfIssued);
    if (intermediates.length > (basicConstraints?.pathLength ?? depth)) return tooManyIntermediates;
    for (const { names } of below) {
      const name = constraints && findForbiddenName(names, constraints);
      if (name !== undefined) {
        return `a root or intermediate certificate is not authorized to sign for this name: ${JSON.stringify(name)}`;
      }
    }
  }
  return satisfiesPolicies(path.slice(0, -1).reverse()) ? undefined : "no valid chains built: invalid policies";
}

/**
 * Whether a trusted certificate without basic constraints may issue others. Go allows that only before version 3, and OpenSSL whenever
 * the key usage has keyCertSign. But one client's or server's certificate in a CA file must not let its owner issue any name.
 */
function isLegacyRoot({ version, isSelfIssued, purposes, names }: ParsedCertificate): boolean {
  return version < 3 || (isSelfIssued && purposes === undefined && names.dns.length + names.ips.length === 0);
}

export function insecureSignatureMessage({ certificate }: ParsedCertificate): string {
  return `certificate ${quoteName(certificate.subject)} is signed with an insecure algorithm (SHA-1 or MD5): reissue it with SHA-256`;
}

const notAnAuthority = "certificate is not authorized to sign other certificates";
const tooManyIntermediates = "too many intermediates for path length constraint";

/** Finds what Go would reject but is tolerable if OpenSSL has accepted the chain, or what only OpenSSL can check. */
function findDeviation(path: Path, { intermediates }: PathOptions): string | undefined {
  // Go parses every certificate of a handshake, whether or not the path uses it.
  const malformed = [...path, ...intermediates.map(parseCertificate)].find((one) => one.malformed !== undefined);
  if (malformed !== undefined) return malformed.malformed;
  for (const [depth, one] of path.entries()) {
    if (one.unhandled !== undefined) return "unhandled critical extension";
    if (one.keyClass !== "supported" && (depth === 0 || one.keyClass !== "signing")) return "unsupported public key";
    const child = path[depth - 1];
    if (child === undefined) continue;

    if (child.signatureClass !== "supported") return "cannot verify signature: algorithm unimplemented";
    if (child.issuer !== one.subject) return "issuer name does not match subject from issuing certificate";
    if (one.version === 3 && one.basicConstraints === undefined) return notAnAuthority;
    if (depth - 1 > (one.basicConstraints?.pathLength ?? depth)) return tooManyIntermediates;
    if (hasUnsupportedConstraints(one)) return unsupportedConstraintsMessage(one);
    const isRepeated = ({ subject, publicKey, rawNames }: ParsedCertificate): boolean =>
      subject === one.subject && publicKey === one.publicKey && rawNames === one.rawNames;
    if (path.slice(0, depth).some(isRepeated)) return "certificate signed by unknown authority";
  }
  return undefined;
}

/** Go ignores such constraints unless they are critical. OpenSSL enforces them, and its refusal stands. */
export function hasUnsupportedConstraints({ constraints }: ParsedCertificate): boolean {
  return constraints !== undefined && constraints.permitted.others + constraints.excluded.others > 0;
}

export function unsupportedConstraintsMessage({ certificate }: ParsedCertificate): string {
  const remedy =
    'its certificates must pass "openssl verify -purpose sslclient" and "-purpose sslserver", or be reissued';
  return `authority ${quoteName(certificate.subject)} constrains directory names or other names that etcd does not check: ${remedy}`;
}
