import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Clock, Logger, Random } from "@quorate/common";
import { inheritOwner } from "@quorate/common/internal";

/** A certificate that a member generates for `--auto-tls` or `--peer-auto-tls`, and its directory. */
export type SelfSignedCertificate = Readonly<{ directory: string; hosts: readonly string[]; validYears: number }>;

const yearMs = 365 * 24 * 3600 * 1000;
const serialBytes = 16;

/** The paths of a generated certificate and its key. */
export function selfSignedFiles(directory: string): { readonly certFile: string; readonly keyFile: string } {
  return { certFile: join(directory, "cert.pem"), keyFile: join(directory, "key.pem") };
}

/** Makes the files, unless both are there. @throws the system's error when they cannot be written. */
export async function ensureSelfSignedCertificate(
  { directory, hosts, validYears }: SelfSignedCertificate,
  { clock, random, logger }: { clock: Clock; random: Random; logger: Logger },
): Promise<void> {
  const { certFile, keyFile } = selfSignedFiles(directory);
  if (existsSync(certFile) && existsSync(keyFile)) return;
  const notBeforeMs = clock.wallMs();
  const notAfterMs = notBeforeMs + validYears * yearMs;
  logger.warn("automatically generate certificates", {
    "certificate-validity-bound-not-after": new Date(notAfterMs).toISOString(),
  });
  const serial = Buffer.from(random.bytes(serialBytes)).fill(1, 0, 1); // positive, and never a leading zero
  const spec = { commonName: "", organization: "etcd", hosts, notBeforeMs, notAfterMs, isAuthority: false, serial };
  // Loaded only here: most members never make one.
  const { makeCertificate } = await import("@quorate/deployment/certificates");
  const { cert, key } = await makeCertificate(spec);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  inheritOwner(dirname(directory));
  writeFileSync(certFile, cert);
  logger.info("created cert file", { path: certFile });
  writeFileSync(keyFile, key, { mode: 0o600 });
  for (const path of [directory, certFile, keyFile]) inheritOwner(path, dirname(path));
  logger.info("created key file", { path: keyFile });
}
