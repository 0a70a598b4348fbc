import type { X509Certificate } from "node:crypto";
import { withCode } from "../../coded-error.js";
import { AsnParser } from "@peculiar/asn1-schema";
import { Certificate } from "@peculiar/asn1-x509";
import { classifyKey, classifySignature, isRsaSignature, type KeyClass, type SignatureClass } from "./algorithms.js";
import { decode, type Element, isDer, isSmallOid, isValidName } from "./der.js";
import { type Extensions, readExtensions } from "./extensions.js";

/** A certificate as Go sees it. Names and the key are their exact bytes, in hexadecimal. */
export type ParsedCertificate = Omit<Extensions, "malformed"> &
  Readonly<{
    certificate: X509Certificate;
    version: number;
    subject: string;
    issuer: string;
    isSelfIssued: boolean;
    publicKey: string;
    /** Whether Go can use the key, and for what. `signatureClass` says the same of the signature algorithm. */
    keyClass: KeyClass;
    signatureClass: SignatureClass;
    /** The size of the issuer's RSA key, which is that of the signature. */
    issuerRsaBits: number | undefined;
    /** Why Go's parser refuses the certificate. */
    malformed: string | undefined;
  }>;

const cacheEntriesMax = 256;
const cache = new Map<string, ParsedCertificate>();

/** @throws if the certificate, or an extension that restricts it, cannot be read. */
export function parseCertificate(certificate: X509Certificate): ParsedCertificate {
  const key = certificate.fingerprint256;
  const parsed = cache.get(key) ?? parse(certificate);
  cache.delete(key);
  cache.set(key, parsed);
  if (cache.size > cacheEntriesMax) cache.delete(cache.keys().next().value ?? key);
  return parsed;
}

function parse(certificate: X509Certificate): ParsedCertificate {
  const { element, node } = decode(certificate.raw);
  const { tbsCertificate: body, signatureAlgorithm, signatureValue } = AsnParser.fromASN(node, Certificate);
  const [tbs, outerAlgorithm] = element.children;
  const fields = tbs?.children ?? [];
  const [serial, algorithm, issuer, validity, subject, key, ...rest] = fields.slice(fields[0]?.tag === 0xa0 ? 1 : 0);
  if (!serial || !algorithm || !outerAlgorithm || !issuer || !validity || !subject || !key) {
    throw withCode("tls/malformed-certificate", new Error("a field is missing"));
  }
  const extensions = readExtensions(body.extensions ?? []);
  const extensionIds =
    rest.find(({ tag }) => tag === 0xa3)?.children[0]?.children.map(({ children }) => children[0]) ?? [];
  const keyClass = classifyKey(body.subjectPublicKeyInfo, certificate);
  const version = body.version + 1;
  const checks: readonly (readonly [isFine: boolean, problem: string])[] = [
    [isDer(element), "malformed certificate"],
    [version === 3 || ((version === 1 || version === 2) && rest.length === 0), "invalid version"],
    [(serial.content[0] ?? 0) < 0x80, "negative serial number"],
    [
      algorithm.bytes.equals(outerAlgorithm.bytes) && isSmallOid(algorithm.children[0]),
      "malformed signature algorithm",
    ],
    [isValidName(issuer) && isValidName(subject), "invalid RDNSequence"],
    [validity.children.every(isValidTime), "malformed validity"],
    [keyClass !== "malformed" && key.children[1]?.content[0] === 0, "unsupported or malformed public key"],
    [extensionIds.every(isSmallOid), "malformed extension OID field"],
    [extensions.malformed === undefined, `invalid extension ${extensions.malformed}`],
  ];
  return {
    ...extensions,
    certificate,
    version,
    subject: subject.bytes.toString("hex"),
    issuer: issuer.bytes.toString("hex"),
    isSelfIssued: subject.bytes.equals(issuer.bytes),
    publicKey: key.bytes.toString("hex"),
    keyClass,
    signatureClass: classifySignature(signatureAlgorithm),
    issuerRsaBits: isRsaSignature(signatureAlgorithm) ? signatureValue.byteLength * 8 : undefined,
    malformed: checks.find(([isFine]) => !isFine)?.[1],
  };
}

/** Only the form is checked here: OpenSSL reads the dates. */
function isValidTime({ tag, content }: Element): boolean {
  return (tag === 0x17 ? /^\d{10}[0-5]\dZ$/ : /^\d{12}[0-5]\dZ$/).test(content.toString("latin1"));
}
