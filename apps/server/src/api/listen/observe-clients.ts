import type { TLSSocket } from "node:tls";
import type { Clock, Timer } from "@quorate/common";
import { type CertificateExpiry, clientSource, dayMs, expiryOf } from "../../certificates/expiry.js";
import { type ClientObservation, stillConnectedEveryMs } from "../../certificates/recent-clients.js";

/**
 * A certificate with at least this lifetime counts as in use while its connection is open: a Kubernetes API server can
 * stay connected for a year, and fail when it reconnects. Shorter-lived certificates are renewed automatically, and
 * their connections outlive them.
 */
const longLivedMs = 30 * dayMs;

/** Takes a connection whose client certificate has been accepted. */
export type ClientObserver = (socket: Pick<TLSSocket, "getPeerX509Certificate" | "destroyed" | "once">) => void;

/** Reports the certificates of one thread's clients. Its timer ends with the last connection. */
export function observeClients(report: (observation: ClientObservation) => void, clock: Clock): ClientObserver {
  // The long-lived certificates of the open connections, by fingerprint.
  const open = new Map<string, { readonly certificate: CertificateExpiry; connections: number }>();
  let timer: Timer | undefined;
  const reportLater = (): Timer =>
    clock.after(stillConnectedEveryMs, () => {
      for (const [fingerprint, { certificate }] of open) report({ kind: "still-connected", fingerprint, certificate });
      timer = reportLater();
    });

  return (socket) => {
    const presented = socket.destroyed ? undefined : socket.getPeerX509Certificate();
    if (presented === undefined) return;
    const fingerprint = presented.fingerprint256;
    const entry = open.get(fingerprint) ?? { certificate: expiryOf(presented, clientSource), connections: 0 };
    const { certificate } = entry;
    report({ kind: "handshake", fingerprint, certificate });
    if (certificate.notAfterMs - certificate.notBeforeMs < longLivedMs) return;
    entry.connections++;
    open.set(fingerprint, entry);
    timer ??= reportLater();
    socket.once("close", () => {
      if (--entry.connections === 0) open.delete(fingerprint);
      if (open.size > 0) return;
      timer?.cancel();
      timer = undefined;
    });
  };
}
