import type { Logger } from "@quorate/common";
import { commonNameOf, matchesHostname, systemCaCertificates } from "@quorate/common/internal";
import type { PeerTls } from "@quorate/transport";
import type { Config } from "../../config/config.js";
import { isAllowed, notAllowedMessage } from "./client-certificate.js";
import { tlsContextReader } from "./tls-context.js";

/**
 * The TLS options for dialing peers at `https` URLs. Without settings, the system's CAs are trusted and no certificate
 * is sent.
 */
export function peerTlsOf({ peerTls }: Pick<Config, "peerTls">, ports: { logger: Logger }): PeerTls {
  if (peerTls === undefined) return { context: () => ({ ca: systemCaCertificates(), allowPartialTrustChain: true }) };
  const { clientCertFile: certFile, clientKeyFile: keyFile } = peerTls;
  const verifiesServer = peerTls.selfSigned === undefined;
  return {
    context: tlsContextReader({ ...peerTls, certFile, keyFile }, { trustsSystem: verifiesServer }, ports),
    verifiesServer,
    checkServer: (certificate) => {
      const commonName = commonNameOf(certificate);
      const matchesHost = (name: string): boolean => matchesHostname(certificate.subjectaltname, name);
      if (isAllowed(peerTls, { commonName, matchesHost })) return undefined;
      const flag = `--peer-cert-allowed-${peerTls.allowedCommonNames.length > 0 ? "cn" : "hostname"}`;
      return new Error(
        `${notAllowedMessage}: ${flag} does not allow the peer's certificate (common name "${commonName ?? ""}")`,
      );
    },
  };
}
