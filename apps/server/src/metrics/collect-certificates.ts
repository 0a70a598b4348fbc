import { type CertificateExpiry, warningTimeMs } from "@quorate/core/contract";
import type { Metrics } from "@quorate/telemetry";
import type { Family, GaugeCell } from "@quorate/telemetry/internal";

/**
 * The expiry of each loaded certificate and authority, and of the certificates of recent clients. `metrics.own`
 * registers a metric that etcd lacks.
 */
export function collectCertificates(metrics: Metrics, list: () => readonly CertificateExpiry[]): void {
  const gauge = (name: string, help: string) =>
    metrics.own(name, { type: "gauge", help, labels: ["source", "subject", "serial"] }) as Family<GaugeCell>;
  const expiry = gauge(
    "quorate_certificate_expiry_timestamp_seconds",
    "When a certificate expires. The source is the flag that names its file, or client for one that a client has used recently.",
  );
  const warning = gauge(
    "quorate_certificate_warning_timestamp_seconds",
    "When that certificate is overdue for renewal: 30 days before it expires, or in the last tenth of a shorter lifetime.",
  );
  metrics.onCollect(() => {
    expiry.reset();
    warning.reset();
    // Some issuers give every certificate the same serial number. Then the first to expire is set last, and stays.
    for (const certificate of list().toSorted((a, b) => b.notAfterMs - a.notAfterMs)) {
      const { source, subject, serial, notAfterMs } = certificate;
      expiry.with(source, subject, serial).set(notAfterMs / 1000);
      warning.with(source, subject, serial).set(warningTimeMs(certificate) / 1000);
    }
  });
}
