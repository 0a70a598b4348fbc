import "reflect-metadata";
import { createPrivateKey } from "node:crypto";
import { X509CrlGenerator } from "@peculiar/x509";
import type { CertificateSpec, CertificateWithKey } from "@quorate/deployment/certificates";

type Issuer = Readonly<{ keyPair: CertificateWithKey; spec: CertificateSpec }>;

/** A revocation list as PEM, which was to be renewed long ago. @param serials of the revoked certificates, in hexadecimal digits. */
export async function makeRevocationList({ keyPair, spec }: Issuer, serials: readonly string[]): Promise<string> {
  const list = await X509CrlGenerator.create({
    issuer: `O=${spec.organization}, CN=${spec.commonName}`,
    thisUpdate: new Date("2020-01-01"),
    nextUpdate: new Date("2020-01-02"),
    entries: serials.map((serialNumber) => ({ serialNumber, revocationDate: new Date("2020-01-01") })),
    signingKey: createPrivateKey(keyPair.key).toCryptoKey({ name: "ECDSA", namedCurve: "P-256" }, false, ["sign"]),
    signingAlgorithm: { name: "ECDSA", hash: "SHA-256" },
  });
  return list.toString("pem");
}
