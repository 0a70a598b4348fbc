import { isUtf8 } from "node:buffer";
import { publicError, type ServerErrorDetail } from "@quorate/state-machine";
import type { GrpcServices, Status } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { insightPath } from "./call-recorder.js";
import type { Front } from "./front.js";
import { healthPath } from "./health-service.js";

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
  front: Front,
  begun: (call: CallInfo) => void = () => {},
): void {
  services.intercept((call) => {
    begun(call);
    front.recorder.begun(call);
    return refusalOf(front, call);
  });
}

function refusalOf(front: Front, call: CallInfo): Status | undefined {
  if (front.state.isLearner && !isForLearners(call.path)) return statusOf({ code: "server/learner" });
  if (!isText(call.metadata.get("client-api-version"))) return statusOf({ code: "server/client-version" });
  if (
    front.state.leader === undefined &&
    call.metadata.get("hasleader") === "true" &&
    !front.failover.streams.readmits(call)
  )
    return statusOf({ code: "server/no-leader" });
  return undefined;
}

/** etcd refuses health checks at a learner, which then fails its liveness probe although no restart can help. */
function isForLearners(path: string): boolean {
  return learnerPaths.has(path) || path.startsWith(insightPath) || path.startsWith(healthPath);
}

/** @param latin1 a metadata value, in which each character represents one byte. */
function isText(latin1: string | undefined): boolean {
  return latin1 === undefined || !/[\x80-\xff]/.test(latin1) || isUtf8(Buffer.from(latin1, "latin1"));
}

function statusOf(fault: ServerErrorDetail): Status {
  const { status, message } = publicError(fault);
  return { code: status, message };
}
