import type { SecureContextOptions } from "node:tls";
import { systemCaCertificates } from "@quorate/common/internal";
import type { TlsSettings } from "./transport-options.js";

/**
 * Converts the TLS settings into options for `node:tls`. As in Go, an intermediate CA or the member's own certificate
 * can be the trust anchor, and the system trust store is used without --cacert.
 */
export function tlsOptions(tls: TlsSettings | undefined): SecureContextOptions & { rejectUnauthorized: boolean } {
  const { ca, cert, key, insecureSkipVerify } = tls ?? {};
  const isVerified = insecureSkipVerify !== true;
  return {
    rejectUnauthorized: isVerified,
    // Node parses one concatenated PEM string three times as fast as an array of certificates.
    ...(ca !== undefined ? { ca: Buffer.from(ca) } : isVerified ? { ca: systemCaCertificates().join("\n") } : {}),
    ...(cert === undefined ? {} : { cert: Buffer.from(cert) }),
    ...(key === undefined ? {} : { key: Buffer.from(key) }),
    allowPartialTrustChain: true,
  };
}
