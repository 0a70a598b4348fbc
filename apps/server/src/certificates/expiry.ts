import { X509Certificate } from "node:crypto";
import type { CertificateExpiry } from "@quorate/core/contract";

const subjectLengthMax = 200;
/** As many as the largest public bundles have. */
export const certificatesPerFileMax = 256;

/** A distinguished name on one line of bounded length. */
export function shortName(name = ""): string {
  return name.replaceAll("\n", ", ").slice(0, subjectLengthMax);
}

/** @param pem as `readTlsFiles` returns it. */
export function parseCertificates(pem: string): X509Certificate[] {
  return [...pem.matchAll(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g)].map(
    ([block]) => new X509Certificate(block),
  );
}

export function expiryOf(certificate: X509Certificate, source: string, file = ""): CertificateExpiry {
  return {
    source,
    file,
    // A SPIFFE certificate has only an alternative name.
    subject: shortName(certificate.subject || certificate.subjectAltName),
    serial: certificate.serialNumber.slice(0, subjectLengthMax),
    notBeforeMs: Date.parse(certificate.validFrom),
    notAfterMs: Date.parse(certificate.validTo),
  };
}

/**
 * The certificates of a file, the first to expire first. An authority that was reissued with the same name and key
 * counts once, with its latest expiry, because either copy verifies the same certificates.
 * @param pem as `readTlsFiles` returns it.
 * @param options `isChain`: the first certificate is the one that is presented, so a renewed copy behind it does not replace it.
 */
export function expiriesIn(pem: string, source: string, file: string, { isChain = false } = {}): CertificateExpiry[] {
  const latest = new Map<string, CertificateExpiry>();
  for (const certificate of parseCertificates(pem)) {
    const expiry = expiryOf(certificate, source, file);
    const identity = isChain && latest.size === 0 ? "presented" : `${certificate.subject} ${publicKeyOf(certificate)}`;
    if (expiry.notAfterMs > (latest.get(identity)?.notAfterMs ?? -Infinity)) latest.set(identity, expiry);
  }
  return [...latest.values()].sort((a, b) => a.notAfterMs - b.notAfterMs).slice(0, certificatesPerFileMax);
}

export function publicKeyOf(certificate: X509Certificate): string {
  try {
    return certificate.publicKey.export({ type: "spki", format: "der" }).toString("hex");
  } catch {
    // A bundle may have an authority with an algorithm that OpenSSL does not know.
    return certificate.fingerprint256;
  }
}
