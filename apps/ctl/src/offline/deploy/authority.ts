// Issues certificates from a certificate authority (CA).
import { createPrivateKey, randomBytes, type X509Certificate } from "node:crypto";
import { loadPeerVerifier, readTlsFiles } from "@quorate/common";
import { certificatesIn } from "@quorate/common/internal";
import type { CertificateSpec, CertificateWithKey } from "@quorate/deployment/certificates";
import { badArguments } from "../../commands/message-forms.js";
import { systemErrorText } from "../../connection/tls-settings.js";
import type { ProcessIo } from "../../process-io.js";

/** What a certificate says about its owner. Without hosts it is for a client. */
export type Subject = Pick<CertificateSpec, "commonName" | "organization" | "hosts">;

/** `trusted` is the content of a CA file. It has the certificate of `signer`, and perhaps others. */
export type Authority = Readonly<{ trusted: string; signer: CertificateWithKey }>;

const dayMs = 24 * 3600 * 1000;
/** A certificate is valid from this long ago, because the hosts' clocks may be behind. */
const backdateMs = 3600 * 1000;
const daysMax = 36_500;
export const authorityDays = 3650;

export const daysFlag = { kind: "uint", default: 365n, help: "how many days the certificates are valid" } as const;

/** @throws CommandFailure */
export function daysOf(flag: bigint): number {
  if (flag < 1 || flag > daysMax) throw badArguments(`--days must be between 1 and ${daysMax}`);
  return Number(flag);
}

/** @throws CommandFailure */
export function readNamedFile(name: string, io: ProcessIo): { name: string; bytes: Uint8Array } {
  try {
    return { name, bytes: io.readFile(name) };
  } catch (error) {
    throw badArguments(`open ${name}: ${systemErrorText(error)}`);
  }
}

/** The certificate that signs is the one that belongs to the key. @throws CommandFailure, TlsFileError */
export function readAuthority(certPath: string, keyPath: string, io: ProcessIo): Authority {
  const { ca = "", key = "" } = readTlsFiles({
    authorities: readNamedFile(certPath, io),
    key: readNamedFile(keyPath, io),
  });
  const privateKey = createPrivateKey(key);
  // A CA that was renewed with the same key can be in the file twice.
  const [signer] = certificatesIn(ca)
    .filter((one) => one.checkPrivateKey(privateKey))
    .sort((a, b) => b.validToDate.getTime() - a.validToDate.getTime());
  if (signer === undefined) throw badArguments(`${keyPath} is not the key of a certificate in ${certPath}`);
  if (!signer.ca) throw badArguments(`the certificate in ${certPath} is not that of a CA`);
  return { trusted: ca, signer: { cert: signer.toString(), key } };
}

export async function createAuthority(commonName: string, days: number, io: ProcessIo): Promise<Authority> {
  const { makeCertificate } = await import("@quorate/deployment/certificates");
  const spec = { commonName, organization: "", hosts: [], isAuthority: true, ...issuanceOf(days, io) };
  const signer = await makeCertificate(spec);
  return { trusted: signer.cert, signer };
}

/**
 * Issues a certificate, followed by the intermediate CAs above it. It expires with the CA at the latest, so that alerts
 * show the real date.
 * @throws CommandFailure if a member would refuse it, for example because of the CA's name constraints.
 */
export async function issue(
  { trusted, signer }: Authority,
  subject: Subject & Readonly<{ days: number }>,
  io: ProcessIo,
): Promise<CertificateWithKey> {
  const { makeCertificate } = await import("@quorate/deployment/certificates");
  const known = certificatesIn(trusted);
  const [authority] = certificatesIn(signer.cert) as [X509Certificate];
  const issuance = issuanceOf(subject.days, io);
  const notAfterMs = Math.min(issuance.notAfterMs, authority.validToDate.getTime());
  if (notAfterMs <= io.now().getTime()) throw badArguments(`the CA expired on ${authority.validToDate.toISOString()}`);
  const isClientOnly = subject.hosts.length === 0;
  const made = await makeCertificate({ ...subject, ...issuance, notAfterMs, isAuthority: false, isClientOnly }, signer);
  const { chain, top } = pathAbove(authority, known);
  const cert = made.cert + chain.join("");
  const verify = await loadPeerVerifier();
  const authorities = () => [{ certificate: top, hasTrustSettings: false }];
  const peer = { presented: certificatesIn(cert), isAuthorized: false, authorities };
  const problem =
    verify({ ...peer, role: "client" }) ??
    (isClientOnly ? undefined : verify({ ...peer, role: "server", hostnames: subject.hosts }));
  if (problem !== undefined) throw badArguments(`members would refuse a certificate from this CA: ${problem}`);
  return { cert, key: made.key };
}

function issuanceOf(days: number, io: ProcessIo) {
  const nowMs = io.now().getTime();
  // The first byte keeps the serial number positive.
  return { notBeforeMs: nowMs - backdateMs, notAfterMs: nowMs + days * dayMs, serial: randomBytes(17).fill(1, 0, 1) };
}

/** `chain` has the intermediate CAs from `first` upwards, and `top` is the highest known CA. */
function pathAbove(first: X509Certificate, known: readonly X509Certificate[]) {
  const chain: X509Certificate[] = [];
  for (let top = first; ;) {
    const isIssuedBy = (parent: X509Certificate): boolean => top.checkIssued(parent) && top.verify(parent.publicKey);
    if (isIssuedBy(top)) return { chain, top };
    chain.push(top);
    const parent = known.find((one) => !chain.includes(one) && isIssuedBy(one));
    if (parent === undefined) return { chain, top };
    top = parent;
  }
}
