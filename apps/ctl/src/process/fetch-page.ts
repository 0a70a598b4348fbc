import { parseEndpoint } from "@quorate/client";
import { httpGet } from "@quorate/transport";
import { memberTarget } from "../connection/member-target.js";
import type { TlsSettings } from "../connection/transport-options.js";
import { timerDelayMs } from "../timer-delay.js";
import type { HttpPage } from "../world.js";

const bodyBytesMax = 64 * 1024 * 1024;

/** A page of a member, such as /metrics; `undefined` when it cannot be had in time. */
export async function fetchPage(
  endpoint: string,
  tls: TlsSettings | undefined,
  path: string,
  timeoutMs = 10_000,
): Promise<HttpPage | undefined> {
  const target = memberTarget(parseEndpoint(endpoint, tls !== undefined), tls);
  return httpGet(target, { path, timeoutMs: timerDelayMs(timeoutMs), bodyBytesMax }).catch(() => undefined);
}
