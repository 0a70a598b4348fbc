import type { TLSSocket } from "node:tls";
import type { Clock, Timer } from "@quorate/common";
import { type CertificateExpiry, clientSource, dayMs } from "@quorate/core/contract";
import { expiryOf } from "../../certificates/expiry.js";
import { type ClientObservation, stillConnectedEveryMs } from "../../certificates/recent-clients.js";

/**
 * A certificate with at least this lifetime counts as in use while its connection is open: a Kubernetes API server can
 * stay connected for a year, and fail when it reconnects. Shorter-lived certificates are renewed automatically, and
 * their connections outlive them.
 */
const longLivedMs = 30 * dayMs;

/** Takes a connection whose client certificate has been accepted. `findAuthority` is called for a new certificate. */
export type ClientObserver = (
  socket: Pick<TLSSocket, "getPeerX509Certificate" | "destroyed" | "once">,
  findAuthority: () => string,
) => void;

type OpenCertificate = { readonly facts: Omit<ClientObservation, "kind">; connections: number };

/** Reports the certificates of one thread's clients. Its timer ends with the last connection. */
export function observeClients(report: (observation: ClientObservation) => void, clock: Clock): ClientObserver {
  // The certificates of the open connections, by fingerprint.
  const open = new Map<string, OpenCertificate>();
  let timer: Timer | undefined;
  const reportLater = (): Timer =>
    clock.after(stillConnectedEveryMs, () => {
      for (const { facts } of open.values())
        if (isLongLived(facts.certificate)) report({ kind: "still-connected", ...facts });
      timer = reportLater();
    });
  const track = (entry: OpenCertificate): (() => void) => {
    const { facts } = entry;
    report({ kind: "handshake", ...facts });
    entry.connections++;
    open.set(facts.fingerprint, entry);
    timer ??= reportLater();
    return () => {
      report({ kind: "closed", ...facts });
      if (--entry.connections === 0) open.delete(facts.fingerprint);
      if (open.size > 0) return;
      timer?.cancel();
      timer = undefined;
    };
  };

  return (socket, findAuthority) => {
    const presented = socket.destroyed ? undefined : socket.getPeerX509Certificate();
    if (presented === undefined) return;
    const fingerprint = presented.fingerprint256;
    const entry = open.get(fingerprint) ?? {
      facts: { fingerprint, certificate: expiryOf(presented, clientSource), authority: findAuthority() },
      connections: 0,
    };
    socket.once("close", track(entry));
  };
}

function isLongLived({ notBeforeMs, notAfterMs }: CertificateExpiry): boolean {
  return notAfterMs - notBeforeMs >= longLivedMs;
}
