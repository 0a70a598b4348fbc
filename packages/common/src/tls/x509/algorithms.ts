import type { X509Certificate } from "node:crypto";
import type { AlgorithmIdentifier, SubjectPublicKeyInfo } from "@peculiar/asn1-x509";

/** "other": Go does not know the algorithm, so only OpenSSL can vouch for its strength. */
export type SignatureClass = "supported" | "insecure" | "other";

// Object identifiers of signature algorithms. `rsa` and `ecdsa` are the prefixes of their families.
const rsa = "1.2.840.113549.1.1";
const ecdsa = "1.2.840.10045.4";
const ed25519 = "1.3.101.112";
const supported = [`${rsa}.11`, `${rsa}.12`, `${rsa}.13`, `${ecdsa}.3.2`, `${ecdsa}.3.3`, `${ecdsa}.3.4`];
/** MD2, MD4, MD5 and SHA-1. */
const insecure = [`${rsa}.2`, `${rsa}.3`, `${rsa}.4`, `${rsa}.5`, `${ecdsa}.1`, "1.2.840.10040.4.3", "1.3.14.3.2.29"];

/** SHA-256, SHA-384 or SHA-512, the same for the mask, and a salt as long as the hash. The NULL parameters are optional. */
const pssParameters = [
  ["01", "20"],
  ["02", "30"],
  ["03", "40"],
].map(([arc, salt]) => {
  const hash = `30..06096086480165030402${arc}(0500)?`;
  return new RegExp(`^30..a0..${hash}a1..30..06092a864886f70d010108${hash}a2030201${salt}$`);
});

/** The library gives NULL parameters as `null`. */
function parametersOf({ parameters }: AlgorithmIdentifier): string {
  return parameters === null ? "0500" : parameters === undefined ? "" : Buffer.from(parameters).toString("hex");
}

export function classifySignature(identifier: AlgorithmIdentifier): SignatureClass {
  const { algorithm } = identifier;
  const parameters = parametersOf(identifier);
  if (algorithm === `${rsa}.10`) {
    if (pssParameters.some((pattern) => pattern.test(parameters))) return "supported";
    // The default hash is SHA-1.
    return /^30..a0..30..06096086480165030402/.test(parameters) ? "other" : "insecure";
  }
  if (supported.includes(algorithm) || (algorithm === ed25519 && parameters === "")) return "supported";
  return insecure.includes(algorithm) ? "insecure" : "other";
}

export const isRsaSignature = ({ algorithm }: AlgorithmIdentifier): boolean => algorithm.startsWith(`${rsa}.`);

/** "signing": fit for authorities, but not for TLS. "other": Go parses the certificate and cannot use the key. */
export type KeyClass = "supported" | "signing" | "other" | "malformed";

const curves: Readonly<Record<string, KeyClass>> = {
  "06052b81040021": "signing", // P-224
  "06082a8648ce3d030107": "supported", // P-256
  "06052b81040022": "supported", // P-384
  "06052b81040023": "supported", // P-521
};

export function classifyKey(
  { algorithm, subjectPublicKey }: SubjectPublicKeyInfo,
  certificate: X509Certificate,
): KeyClass {
  const parameters = parametersOf(algorithm);
  switch (algorithm.algorithm) {
    case `${rsa}.1`: {
      const { modulusLength = 0, publicExponent = 0n } = certificate.publicKey.asymmetricKeyDetails ?? {};
      // OpenSSL writes the key in DER, and also reads it with a negative modulus or with padding.
      const isExact = certificate.publicKey
        .export({ type: "pkcs1", format: "der" })
        .equals(Buffer.from(subjectPublicKey));
      if (parameters !== "0500" || !isExact || modulusLength > 8192 || publicExponent >= 2n ** 63n) return "malformed";
      return publicExponent >= 3n && publicExponent < 2n ** 31n && publicExponent % 2n === 1n ? "supported" : "other";
    }
    case "1.2.840.10045.2.1": {
      const isUncompressed = new Uint8Array(subjectPublicKey)[0] === 4 && certificate.publicKey.type === "public";
      return (isUncompressed ? curves[parameters] : undefined) ?? "malformed";
    }
    case ed25519:
      return parameters === "" && subjectPublicKey.byteLength === 32 ? "supported" : "malformed";
    default:
      return "other";
  }
}
