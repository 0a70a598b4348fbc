import { makeCertificate } from "@quorate/deployment/certificates";

const made = await makeCertificate({
  commonName: "test",
  organization: "test",
  hosts: ["127.0.0.1"],
  notBeforeMs: Date.UTC(2020, 0, 1),
  notAfterMs: Date.UTC(2120, 0, 1),
  isAuthority: true,
  serial: new Uint8Array([1]),
});

/** The bytes of a certificate that is its own authority, or of its key when the path speaks of one. */
export function readCertificateFile(path: string): Uint8Array {
  return Buffer.from(/k$|key/.test(path) ? made.key : made.cert);
}
