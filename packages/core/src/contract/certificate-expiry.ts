export const dayMs = 86_400_000;

/** The `source` of a certificate that a client has presented. */
export const clientSource = "client";

/** When a certificate expires. Times are milliseconds since the Unix epoch. */
export type CertificateExpiry = Readonly<{
  /** The flag that names its file, or `clientSource`. */
  source: string;
  /** Empty for a client's certificate. */
  file: string;
  subject: string;
  /** Hexadecimal, as `openssl x509 -serial` prints it. */
  serial: string;
  notBeforeMs: number;
  notAfterMs: number;
}>;

/**
 * The time from which a certificate is overdue for renewal: 30 days before it expires, or the last tenth of a shorter
 * lifetime. Automatic issuers renew earlier than that, so even their short-lived certificates cause no warning.
 */
export function warningTimeMs({ notBeforeMs, notAfterMs }: CertificateExpiry): number {
  return notAfterMs - Math.min(30 * dayMs, Math.max(0, notAfterMs - notBeforeMs) / 10);
}
