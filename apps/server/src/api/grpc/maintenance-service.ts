import type { MemberId } from "@quorate/common";
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  DowngradeRequest,
  MoveLeaderRequest,
} from "@quorate/proto";
import { EntryField } from "@quorate/state-machine";
import type { GrpcServices, UnaryCall } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { decodeRequest, type Front } from "./front.js";
import { propose } from "./kv-service.js";

const service = "/etcdserverpb.Maintenance/";

/** The methods of the maintenance service that use the log or leadership. `features/maintenance` has the others. */
export function registerMaintenance(services: GrpcServices, front: Front): void {
  services.unary(`${service}Alarm`, (call, message) => alarm(front, call, message));
  services.unary(`${service}Downgrade`, (call, message) => {
    const request = decodeRequest(call, DowngradeRequest, message);
    if (request === undefined) return;
    const { action, version } = request;
    front.link.send({
      kind: "downgrade",
      serial: front.expect(call),
      caller: callerOf(front, call),
      action,
      version,
      trace: call.span?.spanContext(),
    });
  });
  services.unary(`${service}MoveLeader`, (call, message) => {
    const request = decodeRequest(call, MoveLeaderRequest, message);
    if (request === undefined) return;
    const caller = callerOf(front, call);
    front.link.send({
      kind: "move-leader",
      serial: front.expectLong(call),
      caller,
      to: request.targetID as MemberId,
      trace: call.span?.spanContext(),
    });
  });
}

function alarm(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, AlarmRequest, message);
  if (request === undefined) return;
  const isKnown = Object.values<number>(AlarmAction).includes(request.action);
  // etcd proposes an unknown action, and then every member crashes on that entry at each start.
  if (!isKnown) return front.fail(call, { code: "server/unknown-alarm-action", action: request.action });
  propose(front, call, EntryField.alarm, message);
}
