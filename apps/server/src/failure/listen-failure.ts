import { joinHostPort } from "@quorate/common/internal";
import type { ListenerPlan } from "../config/config.js";
import type { LogLine } from "../config/log-line.js";
import { discoveryFailed, type StartFailure, withAdvice } from "./start-failure.js";
import { codeOf, reasonOf } from "./system-error.js";

/** The start failure for a listener that cannot be bound. As in etcd, the error of a peer listener is logged twice. */
export function listenFailed(
  kind: "peer" | "client" | "metrics",
  address: ListenerPlan["address"],
  cause: unknown,
): StartFailure {
  const endpoint =
    "path" in address ? `unix ${address.path}` : `tcp ${joinHostPort(triedHost(address.host, cause), address.port)}`;
  const operation = codeOf(cause) === "ENOTFOUND" ? "lookup" : "bind";
  const error = `listen ${endpoint}: ${operation}: ${reasonOf(cause)}`;
  const lines: readonly LogLine[] = [{ level: "error", message: "creating peer listener failed", fields: { error } }];
  const advice = `${adviceByCode[codeOf(cause) ?? ""] ?? "Check that this machine can listen there"}, or choose another address in --listen-${kind}-urls.`;
  return withAdvice(discoveryFailed(error, kind === "peer" ? lines : []), advice);
}

const adviceByCode: Readonly<Record<string, string>> = {
  EADDRINUSE: 'Stop the program that listens there ("ss -lxtp" shows it)',
  EADDRNOTAVAIL: "Give this machine that address",
  EACCES: "Permit the member's user to listen there (a port below 1024 needs CAP_NET_BIND_SERVICE)",
  ENOTFOUND: "Add the host name to DNS or to /etc/hosts",
};

/** As in Go, the message shows the address that `localhost` stood for. */
function triedHost(host: string, cause: unknown): string {
  return (host === "localhost" && (cause as { address?: string } | undefined)?.address) || host;
}
