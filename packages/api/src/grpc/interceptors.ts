import { isUtf8 } from "node:buffer";
import { publicError, type ServerFault } from "@quorate/state-machine";
import type { GrpcServices, Status } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { diagnosticsPath } from "./call-recorder.js";
import type { ApiLayer } from "./api-layer.js";
import { healthPath } from "./health-service.js";

/** The methods that a learner serves, besides diagnostics and health checks. */
const learnerPaths: ReadonlySet<string> = new Set([
  "/quoratepb.Migration/Status",
  "/etcdserverpb.Maintenance/Status",
  "/etcdserverpb.KV/Range",
  "/etcdserverpb.Maintenance/Snapshot",
]);

/**
 * Registers the checks that precede every handler, as in etcd: a learner serves only some methods, the client's API
 * version must be UTF-8, and a call with the `hasleader` metadata needs a leader.
 */
export function registerInterceptors(
  services: GrpcServices,
  api: ApiLayer,
  onCallStarted: (call: CallInfo) => void = () => {},
): void {
  services.intercept((call) => {
    onCallStarted(call);
    api.recorder.onCallStarted(call);
    return rejectionOf(api, call);
  });
}

function rejectionOf(api: ApiLayer, call: CallInfo): Status | undefined {
  if (api.state.isLearner && !isAllowedOnLearner(call.path)) return statusOf({ code: "server/learner" });
  if (!isValidUtf8(call.metadata.get("client-api-version"))) return statusOf({ code: "server/client-version" });
  if (
    api.state.leader === undefined &&
    call.metadata.get("hasleader") === "true" &&
    !api.failover.streams.admitsWithoutLeader(call)
  )
    return statusOf({ code: "server/no-leader" });
  return undefined;
}

/** etcd refuses health checks at a learner, which then fails its liveness probe although no restart can help. */
function isAllowedOnLearner(path: string): boolean {
  return learnerPaths.has(path) || path.startsWith(diagnosticsPath) || path.startsWith(healthPath);
}

/** @param latin1 a metadata value, in which each character represents one byte. */
function isValidUtf8(latin1: string | undefined): boolean {
  return latin1 === undefined || !/[\x80-\xff]/.test(latin1) || isUtf8(Buffer.from(latin1, "latin1"));
}

function statusOf(fault: ServerFault): Status {
  const { status, message } = publicError(fault);
  return { code: status, message };
}
