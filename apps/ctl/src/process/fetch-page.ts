import { parseEndpoint } from "@quorate/client/internal";
import { httpGet } from "@quorate/transport/internal";
import { memberTarget } from "../connection/member-target.js";
import type { TlsSettings } from "../connection/transport-options.js";
import { timerDelayMs } from "../timer-delay.js";
import type { HttpResponse } from "../process-io.js";

const bodyBytesMax = 64 * 1024 * 1024;

/** Sends an HTTP GET to a member, for a path such as /metrics. Returns `undefined` on any failure or timeout. */
export async function httpGetFromMember(
  endpoint: string,
  tls: TlsSettings | undefined,
  path: string,
  timeoutMs = 10_000,
): Promise<HttpResponse | undefined> {
  const target = memberTarget(parseEndpoint(endpoint, tls !== undefined), tls);
  return httpGet(target, { path, timeoutMs: timerDelayMs(timeoutMs), bodyBytesMax }).catch(() => undefined);
}
