import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { parseEndpoint } from "@quorate/client/internal";
import { presentedCertificates } from "@quorate/common";
import { openSocket } from "@quorate/transport/internal";
import { memberTarget } from "../connection/member-target.js";
import type { TlsSettings } from "../connection/transport-options.js";
import { timerDelayMs } from "../timer-delay.js";

/**
 * The certificates that the server at an `https` URL presents. Nothing is verified, and nothing is sent after the handshake.
 * In TLS 1.3 the client's handshake ends before the server verifies the client, so this also works on a peer port.
 */
export async function fetchCertificates(
  url: string,
  settings: TlsSettings | undefined,
  timeoutMs: number,
): Promise<readonly X509Certificate[]> {
  const {
    socketAddress: address,
    tls,
    route,
  } = memberTarget(parseEndpoint(url, true), { ...settings, insecureSkipVerify: true });
  const socket = await openSocket(
    address,
    tls && { ...tls, protocol: "http/1.1" },
    AbortSignal.timeout(timerDelayMs(timeoutMs)),
    route,
  );
  try {
    return presentedCertificates(socket as TLSSocket);
  } finally {
    socket.destroy();
  }
}
