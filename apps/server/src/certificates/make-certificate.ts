import "reflect-metadata"; // the library cannot be loaded without it
import { createPrivateKey, KeyObject, webcrypto } from "node:crypto";
import { isIP } from "node:net";
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonName,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from "@peculiar/x509";

/** The contents of a certificate to create. */
export type CertificateSpec = Readonly<{
  /** Common name; left out when empty. */
  commonName: string;
  organization: string;
  /** Names and addresses of the hosts it is for. */
  hosts: readonly string[];
  /** Milliseconds since the Unix epoch. */
  notBeforeMs: number;
  notAfterMs: number;
  /** Whether it is a CA certificate. */
  isAuthority: boolean;
  /** A positive number in big-endian bytes. */
  serial: Uint8Array;
}>;

/** A certificate and its key, as PEM. */
export type CertificateWithKey = Readonly<{ cert: string; key: string }>;

/** The CA that signs: a certificate from `makeCertificate`, and its specification. */
export type Issuer = Readonly<{ keyPair: CertificateWithKey; spec: CertificateSpec }>;

const curve = { name: "ECDSA", namedCurve: "P-256" } as const;

/** Makes a certificate with a new P-256 key, for servers and clients alike, signed by `issuer` or by itself. */
export async function makeCertificate(spec: CertificateSpec, issuer?: Issuer): Promise<CertificateWithKey> {
  const keys = await webcrypto.subtle.generateKey(curve, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.create({
    serialNumber: Buffer.from(spec.serial).toString("hex"),
    subject: nameOf(spec),
    issuer: nameOf(issuer?.spec ?? spec),
    notBefore: new Date(spec.notBeforeMs),
    notAfter: new Date(spec.notAfterMs),
    publicKey: keys.publicKey,
    signingKey: issuer === undefined ? keys.privateKey : signingKeyOf(issuer.keyPair),
    signingAlgorithm: { name: "ECDSA", hash: "SHA-256" },
    extensions: extensionsOf(spec),
  });
  return {
    cert: `${certificate.toString("pem")}\n`,
    key: KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

function signingKeyOf({ key }: CertificateWithKey): webcrypto.CryptoKey {
  return createPrivateKey(key).toCryptoKey(curve, false, ["sign"]);
}

function extensionsOf({ isAuthority, hosts }: CertificateSpec): Extension[] {
  const names = hosts.map((host) => ({ type: isIP(host) === 0 ? ("dns" as const) : ("ip" as const), value: host }));
  return [
    new BasicConstraintsExtension(isAuthority, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature | (isAuthority ? KeyUsageFlags.keyCertSign : 0), true),
    new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
    ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
  ];
}

function nameOf({ commonName, organization }: CertificateSpec): JsonName {
  return [
    ...(organization === "" ? [] : [{ O: [organization] }]),
    ...(commonName === "" ? [] : [{ CN: [commonName] }]),
  ];
}
