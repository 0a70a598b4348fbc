import type { X509Certificate } from "node:crypto";
import { quoteName, whyWeakKey, whyWeakRsaKey } from "../certificate-problems.js";
import type { Incompatibility } from "../types.js";
import { parseCertificate } from "./parse-certificate.js";
import { unsupportedConstraintsMessage, hasUnsupportedConstraints, insecureSignatureMessage } from "./validate-path.js";

/**
 * Finds what etcd may accept in these certificates but Quorate rejects. `isCertain` is false if only some connections
 * would fail.
 */
export function incompatibilitiesOf(
  certificates: readonly X509Certificate[],
  use: "server" | "client" | "authorities",
): Incompatibility[] {
  /** Maps each reason to its `isCertain`. */
  const found = new Map<string, boolean>();
  const add = (reason: string | undefined, isCertain: boolean): unknown => reason && found.set(reason, isCertain);
  for (const [index, certificate] of certificates.entries()) {
    const name = `certificate ${quoteName(certificate.subject)}`;
    add(whyWeakKey(certificate), true);
    try {
      const parsed = parseCertificate(certificate);
      if (hasUnsupportedConstraints(parsed)) add(unsupportedConstraintsMessage(parsed), false);
      // Nobody verifies the signature of a trust anchor.
      if (use === "authorities" || (parsed.isSelfIssued && (index > 0 || certificate.ca))) continue;
      // The authority is usually not presented, but its signature shows the size of its key.
      if (parsed.issuerRsaBits !== undefined) add(whyWeakRsaKey(parsed.issuerRsaBits, certificate.issuer), true);
      if (parsed.signatureClass === "insecure") add(insecureSignatureMessage(parsed), true);
      if (use === "client" || index > 0) continue;
      if (parsed.names.dns.length + parsed.names.ips.length === 0) {
        add(`${name} names no host, and its common name does not count: reissue it with a subjectAltName`, false);
      }
      if (!parsed.maySignHandshakes && certificate.publicKey.asymmetricKeyType !== "rsa") {
        add(`${name} cannot be used with TLS 1.2: reissue it with the key usage digitalSignature`, false);
      }
    } catch (error) {
      add(`${name} is malformed (${(error as Error).message}): reissue it`, use !== "authorities");
    }
  }
  return [...found].map(([reason, isCertain]) => ({ reason, isCertain }));
}
