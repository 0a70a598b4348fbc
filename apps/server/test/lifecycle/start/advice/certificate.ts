import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CertificateSpec, makeCertificate } from "@quorate/deployment/certificates";

/** Writes `cert.pem` and `key.pem`: a self-signed certificate for a year, of which `daysLeft` remain. */
export async function issue(directory: string, daysLeft: number, wish: Partial<CertificateSpec> = {}) {
  const after = (days: number): number => Date.now() + days * 86_400_000;
  const made = await makeCertificate({
    commonName: "member",
    organization: "test",
    hosts: ["127.0.0.1"],
    notBeforeMs: after(daysLeft - 365),
    notAfterMs: after(daysLeft),
    isAuthority: true,
    serial: randomBytes(8).fill(1, 0, 1),
    ...wish,
  });
  const [cert, key] = [join(directory, "cert.pem"), join(directory, "key.pem")];
  writeFileSync(cert, made.cert);
  writeFileSync(key, made.key);
  return { cert, pem: made.cert, flags: [`--peer-cert-file=${cert}`, `--peer-key-file=${key}`] };
}
