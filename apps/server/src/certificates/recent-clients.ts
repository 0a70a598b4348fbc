import type { Clock } from "@quorate/common";
import { type CertificateExpiry, dayMs, warningTimeMs } from "@quorate/core/contract";

/** With more certificates than this, the one whose expiry warning is furthest away is dropped. */
export const recentClientsMax = 128;
/** How often a connection that stays open is reported again. */
export const stillConnectedEveryMs = 60_000;
/** A little more than a day, so that a nightly job stays listed from one run to the next. */
export const retentionMs = dayMs + 3_600_000;

/** Evidence that a client uses a certificate. */
export type ClientObservation = Readonly<{
  kind: "handshake" | "still-connected" | "closed";
  fingerprint: string;
  /** The name of the CA that the certificate comes from. */
  authority: string;
  certificate: CertificateExpiry;
}>;

/** A certificate, and the time until which it stays listed. */
type Entry = Readonly<{ certificate: CertificateExpiry; untilMs: number }>;

/**
 * The certificates that clients have used recently. A member cannot see that a client has renewed its certificate until
 * the client connects again, so one stays listed beyond its warning time (from which it is overdue for renewal) only if
 * it was in use after that time.
 */
export class RecentClients {
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #entries = new Map<string, Entry>();

  constructor(clock: Pick<Clock, "wallMs">) {
    this.#clock = clock;
  }

  record({ kind, fingerprint, certificate }: Omit<ClientObservation, "authority">): void {
    if (kind === "closed") return;
    const nowMs = this.#clock.wallMs();
    const known = this.#entries.get(fingerprint);
    const warningMs = warningTimeMs(certificate);
    const forMs =
      kind === "handshake" ? Math.min(retentionMs, certificate.notAfterMs - warningMs) : 3 * stillConnectedEveryMs;
    const untilMs = nowMs < warningMs ? Math.min(nowMs + forMs, warningMs) : nowMs + forMs;
    this.#entries.set(fingerprint, { certificate, untilMs: Math.max(untilMs, known?.untilMs ?? 0) });
    if (known !== undefined) return;
    if (kind === "handshake") this.#dropPredecessors(certificate);
    if (this.#entries.size > recentClientsMax) this.#evict();
  }

  list(): CertificateExpiry[] {
    this.#dropStale();
    return [...this.#entries.values()].map(({ certificate }) => certificate);
  }

  /** Several clients may share a subject. One that still has the older certificate lists it again by using it. */
  #dropPredecessors({ subject, notAfterMs }: CertificateExpiry): void {
    for (const [fingerprint, { certificate }] of this.#entries) {
      if (certificate.subject === subject && certificate.notAfterMs < notAfterMs) this.#entries.delete(fingerprint);
    }
  }

  #dropStale(): void {
    const nowMs = this.#clock.wallMs();
    for (const [fingerprint, { untilMs }] of this.#entries) if (untilMs <= nowMs) this.#entries.delete(fingerprint);
  }

  #evict(): void {
    this.#dropStale();
    if (this.#entries.size <= recentClientsMax) return;
    const [leastUrgent] = [...this.#entries].reduce((one, other) =>
      warningTimeMs(other[1].certificate) >= warningTimeMs(one[1].certificate) ? other : one,
    );
    this.#entries.delete(leastUrgent);
  }
}
