import { addAbortSignal } from "node:stream";
import { parseEndpoint } from "@quorate/client/internal";
import { openSocket } from "@quorate/transport/internal";
import { memberTarget } from "../connection/member-target.js";
import { timerDelayMs } from "../timer-delay.js";
import type { ProcessIo } from "../process-io.js";

/**
 * Sends raw bytes and returns the first chunk of the response. Only its protocol matters, so the server's certificate
 * is not verified.
 */
export const exchangeBytes: NonNullable<ProcessIo["exchangeBytes"]> = async (
  url,
  settings,
  { protocol, text, timeoutMs },
) => {
  const isTls = /^(?:https|unixs):/i.test(url);
  const {
    socketAddress: address,
    tls,
    route,
  } = memberTarget(parseEndpoint(url, isTls), isTls ? { ...settings, insecureSkipVerify: true } : undefined);
  const signal = AbortSignal.timeout(timerDelayMs(timeoutMs));
  const socket = addAbortSignal(signal, await openSocket(address, tls && { ...tls, protocol }, signal, route));
  socket.write(text, "latin1");
  // Leaving the loop closes the socket.
  for await (const chunk of socket) return (chunk as Buffer).toString("latin1");
  return "";
};
