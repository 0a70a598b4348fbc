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
import { decodeRequest, type ApiLayer } from "./api-layer.js";
import { propose } from "./kv-service.js";

const service = "/etcdserverpb.Maintenance/";

/** The methods of the maintenance service that use the log or leadership. `features/maintenance` has the others. */
export function registerMaintenance(services: GrpcServices, api: ApiLayer): void {
  services.unary(`${service}Alarm`, (call, encodedRequest) => alarm(api, call, encodedRequest));
  services.unary(`${service}Downgrade`, (call, encodedRequest) => {
    const request = decodeRequest(call, DowngradeRequest, encodedRequest);
    if (request === undefined) return;
    const { action, version } = request;
    api.link.send({
      kind: "downgrade",
      // The request ID, by which the response of the core finds this call.
      serial: api.register(call),
      caller: callerOf(api, call),
      action,
      version,
      trace: call.span?.spanContext(),
    });
  });
  services.unary(`${service}MoveLeader`, (call, encodedRequest) => {
    const request = decodeRequest(call, MoveLeaderRequest, encodedRequest);
    if (request === undefined) return;
    const caller = callerOf(api, call);
    api.link.send({
      kind: "move-leader",
      serial: api.registerWithoutTimeout(call),
      caller,
      to: request.targetID as MemberId,
      trace: call.span?.spanContext(),
    });
  });
}

function alarm(api: ApiLayer, call: UnaryCall, encodedRequest: Uint8Array): void {
  const request = decodeRequest(call, AlarmRequest, encodedRequest);
  if (request === undefined) return;
  const isKnown = Object.values<number>(AlarmAction).includes(request.action);
  // etcd proposes an unknown action, and then every member crashes on that entry at each start.
  if (!isKnown) return api.fail(call, { code: "server/unknown-alarm-action", action: request.action });
  propose(api, call, EntryField.alarm, encodedRequest);
}
