// Checks of single certificates that need only Node's `X509Certificate`, and not the X.509 library.
import { X509Certificate } from "node:crypto";

/** The certificates in a PEM text. Blocks that cannot be parsed are left out. */
export function certificatesIn(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN (?:[A-Z0-9]+ )?CERTIFICATE-----[^-]+-----END [A-Z0-9 ]+-----/g) ?? [];
  return blocks.flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return [];
    }
  });
}

/** A subject or issuer on one line, in quotes. */
export function quoteName(name: string | undefined): string {
  return JSON.stringify((name ?? "").replaceAll("\n", ", "));
}

/** Go accepts RSA keys from 1024 bits on, and OpenSSL's limit depends on the version of Node. Some tools generate 2047 bits for 2048. */
export function whyWeakRsaKey(bits: number, owner: string | undefined): string | undefined {
  return Math.ceil(bits / 8) >= 256 ? undefined : weakKey(owner, `RSA, ${bits} bits`);
}

function weakKey(owner: string | undefined, kind: string): string {
  const remedy = "reissue it with an ECDSA key or an RSA key of at least 2048 bits";
  return `certificate ${quoteName(owner)} has a weak key (${kind}): ${remedy}`;
}

/**
 * Why a certificate's key is refused on purpose, with the remedy. OpenSSL cannot be relied on for this, because it
 * accepts the RSA exponent 1, with which anybody can sign.
 */
export function whyWeakKey(certificate: X509Certificate): string | undefined {
  try {
    const { asymmetricKeyType: type, asymmetricKeyDetails: details } = certificate.publicKey;
    const { modulusLength = 0, publicExponent, namedCurve = "" } = details ?? {};
    if (publicExponent === 1n) return weakKey(certificate.subject, "RSA, exponent 1");
    if (type?.startsWith("rsa")) return whyWeakRsaKey(modulusLength, certificate.subject);
    if (type === "dsa" && modulusLength < 2048) return weakKey(certificate.subject, `DSA, ${modulusLength} bits`);
    // The name has the size, as in "secp160r1".
    const isWeakCurve = type === "ec" && !(Number(/\d{3}/.exec(namedCurve)?.[0]) >= 224);
    return isWeakCurve ? weakKey(certificate.subject, `ECDSA, ${namedCurve || "an unnamed curve"}`) : undefined;
  } catch {
    return undefined; // OpenSSL does not know this type of key, so nothing can be verified with it.
  }
}

/** Why a certificate is not valid at a time, as the end of a sentence. */
export function whyNotCurrent({ validFrom, validTo }: X509Certificate, nowMs: number): string | undefined {
  // `Date` would move the first hundred years into the present.
  const parse = (text: string): number => Date.parse(text.replace(/ \d{1,2} GMT$/, " 100 GMT"));
  const [from, until] = [parse(validFrom), parse(validTo)];
  if (nowMs >= from && nowMs <= until) return undefined;
  if (Number.isNaN(from + until)) return "has a malformed validity period";
  const format = (ms: number): string => new Date(ms).toISOString().replace(".000", "");
  return nowMs < from ? `is not valid before ${format(from)}` : `expired at ${format(until)}`;
}

/** The extended key usage that a certificate needs in each role. */
export const purposeIds = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" } as const;

/** Whether a certificate with these extended key usages may be used, or issue certificates, for a role. */
export function allowsPurpose(usages: readonly string[] | undefined, role: keyof typeof purposeIds): boolean {
  return (
    usages === undefined || usages.length === 0 || usages.includes(purposeIds[role]) || usages.includes("2.5.29.37.0")
  );
}

/**
 * Why a server is likely to refuse this client certificate, for the message of a failed connection. A server that refuses one
 * often just closes the connection.
 * @param pem the certificate and its intermediates.
 */
export function whyClientCertificateFails(pem: string, nowMs: number): string | undefined {
  const certificates = certificatesIn(pem);
  for (const [index, certificate] of certificates.entries()) {
    const name = `${index === 0 ? "the client certificate" : "the client's CA certificate"} ${quoteName(certificate.subject)}`;
    const problem = whyNotCurrent(certificate, nowMs);
    if (problem !== undefined) return `${name} ${problem}`;
    if (!allowsPurpose(certificate.keyUsage, "client")) return `${name} lacks the extended key usage clientAuth`;
  }
  return undefined;
}
