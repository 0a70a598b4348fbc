import { parseEndpoint } from "@quorate/client";
import { httpGet } from "@quorate/transport";
import { memberTarget } from "../connection/member-target.js";
import type { TlsSettings } from "../connection/transport-options.js";

const request = { timeoutMs: 10_000, bodyBytesMax: 64 * 1024 * 1024 };

/** The text of a member's /metrics, or of another page; `undefined` when it cannot be had. */
export async function fetchMetrics(
  endpoint: string,
  tls: TlsSettings | undefined,
  path = "/metrics",
): Promise<string | undefined> {
  return httpGet(memberTarget(parseEndpoint(endpoint, tls !== undefined), tls), { ...request, path }).then(
    ({ body }) => body,
    () => undefined,
  );
}
