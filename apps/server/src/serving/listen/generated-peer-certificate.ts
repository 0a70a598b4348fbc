import type { Config } from "../../config/config.js";
import { discoveryFailed, type StartFailure, withAdvice } from "../../failure/start-failure.js";
import { readCertificates } from "./check-certificates.js";

/** Refuses settings with which members reject each other's generated certificates. Call it for a member that has peers. */
export function checkGeneratedCertificate({
  peerTls,
  peerListeners,
}: Pick<Config, "peerTls" | "peerListeners">): StartFailure | undefined {
  if (peerTls?.selfSigned === undefined || peerListeners.some(({ acceptsPlain }) => acceptsPlain)) return undefined;
  const { certFile, clientCertFile, trustedCaFile } = peerTls;
  // An operator may have collected the generated certificates in the CA file, or have issued others for dialing.
  const [own] = readCertificates(certFile);
  const mayBeTrusted =
    clientCertFile !== certFile || readCertificates(trustedCaFile).some(({ subject }) => subject === own?.subject);
  if (!peerTls.requiresClientCertificate || mayBeTrusted) return undefined;
  return withAdvice(
    discoveryFailed(
      "--peer-auto-tls cannot be combined with --peer-client-cert-auth or --peer-trusted-ca-file: the members would reject each other's generated certificates",
    ),
    "To authenticate peers, set --peer-cert-file and --peer-key-file. To admit any peer, as etcd does with these settings, keep only --peer-auto-tls.",
  );
}
