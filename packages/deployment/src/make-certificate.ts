import "reflect-metadata"; // the library cannot be loaded without it
import { createPrivateKey, KeyObject, webcrypto } from "node:crypto";
import { isIP } from "node:net";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonName,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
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
  /** Whether servers cannot use it. */
  isClientOnly?: boolean;
  /** A positive number in big-endian bytes. */
  serial: Uint8Array;
}>;

/** A certificate and its key, as PEM. */
export type CertificateWithKey = Readonly<{ cert: string; key: string }>;

const curve = { name: "ECDSA", namedCurve: "P-256" } as const;

/** Makes a certificate with a new P-256 key, signed by the CA `issuer` or by itself. @throws if the CA's key cannot sign. */
export async function makeCertificate(spec: CertificateSpec, issuer?: CertificateWithKey): Promise<CertificateWithKey> {
  const keys = await webcrypto.subtle.generateKey(curve, true, ["sign", "verify"]);
  const authority = issuer && new X509Certificate(issuer.cert);
  const authorityKeyId = authority?.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  const signingKey = issuer === undefined ? KeyObject.from(keys.privateKey) : createPrivateKey(issuer.key);
  const signingAlgorithm = algorithmOf(signingKey);
  const certificate = await X509CertificateGenerator.create({
    serialNumber: Buffer.from(spec.serial).toString("hex"),
    subject: nameOf(spec),
    // Go compares the encoded names, so the CA's name must not pass through text.
    issuer: authority?.subjectName ?? nameOf(spec),
    notBefore: new Date(spec.notBeforeMs),
    notAfter: new Date(spec.notAfterMs),
    publicKey: keys.publicKey,
    signingKey: signingKey.toCryptoKey(signingAlgorithm, false, ["sign"]),
    signingAlgorithm,
    // Strict verifiers, such as Python's, require the key identifiers.
    extensions: [
      ...extensionsOf(spec),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
      ...(authorityKeyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(authorityKeyId)]),
    ],
  });
  return {
    cert: `${certificate.toString("pem")}\n`,
    key: KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

const ecdsaByCurve: Readonly<Record<string, { namedCurve: string; hash: string }>> = {
  prime256v1: { namedCurve: "P-256", hash: "SHA-256" },
  secp384r1: { namedCurve: "P-384", hash: "SHA-384" },
  secp521r1: { namedCurve: "P-521", hash: "SHA-512" },
};

function algorithmOf({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject) {
  if (type === "rsa") return { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  if (type === "ed25519") return { name: "Ed25519" };
  const ecdsa = ecdsaByCurve[details?.namedCurve ?? ""];
  if (ecdsa !== undefined) return { name: "ECDSA", ...ecdsa };
  throw new Error(`the CA's key (${details?.namedCurve ?? type}) must be RSA, Ed25519, P-256, P-384 or P-521`);
}

function extensionsOf({ isAuthority, isClientOnly, hosts }: CertificateSpec): Extension[] {
  const names = hosts.map((host) => ({ type: isIP(host) === 0 ? ("dns" as const) : ("ip" as const), value: host }));
  const signing = isAuthority ? KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign : 0;
  return [
    new BasicConstraintsExtension(isAuthority, undefined, true),
    new KeyUsagesExtension(KeyUsageFlags.digitalSignature | signing, true),
    new ExtendedKeyUsageExtension([
      ...(isClientOnly ? [] : [ExtendedKeyUsage.serverAuth]),
      ExtendedKeyUsage.clientAuth,
    ]),
    ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
  ];
}

function nameOf({ commonName, organization }: CertificateSpec): JsonName {
  return [
    ...(organization === "" ? [] : [{ O: [organization] }]),
    ...(commonName === "" ? [] : [{ CN: [commonName] }]),
  ];
}
