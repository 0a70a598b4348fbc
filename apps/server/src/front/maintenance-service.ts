import type { MemberId, Revision } from "@quorate/common";
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  DefragmentRequest,
  DowngradeRequest,
  HashKVRequest,
  HashRequest,
  MoveLeaderRequest,
  SnapshotRequest,
  StatusRequest,
} from "@quorate/proto";
import { EntryField, requestedRevision } from "@quorate/state-machine";
import type { GrpcServices, StreamCall, UnaryCall } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { streamChunks } from "./chunk-stream.js";
import { decodeRequest, type Front } from "./front.js";
import { propose } from "./kv-service.js";

const service = "/etcdserverpb.Maintenance/";
/** Metadata by which a client asks for a snapshot in another form than etcd's. */
const formatKey = "quorate-snapshot-format";

/** The maintenance service. */
export function registerMaintenance(services: GrpcServices, front: Front): void {
  services.unary(`${service}Alarm`, (call, message) => alarm(front, call, message));
  services.unary(`${service}Status`, (call, message) => {
    if (decodeRequest(call, StatusRequest, message) === undefined) return;
    front.link.send({ kind: "status", serial: front.expect(call), caller: callerOf(front, call) });
  });
  services.unary(`${service}Hash`, (call, message) => {
    if (decodeRequest(call, HashRequest, message) === undefined) return;
    front.link.send({ kind: "hash", serial: front.expectLong(call), caller: callerOf(front, call) });
  });
  services.unary(`${service}HashKV`, (call, message) => hashKv(front, call, message));
  services.unary(`${service}Defragment`, (call, message) => {
    if (decodeRequest(call, DefragmentRequest, message) === undefined) return;
    front.link.send({ kind: "defragment", serial: front.expectLong(call), caller: callerOf(front, call) });
  });
  services.unary(`${service}Downgrade`, (call, message) => {
    const request = decodeRequest(call, DowngradeRequest, message);
    if (request === undefined) return;
    const { action, version } = request;
    front.link.send({ kind: "downgrade", serial: front.expect(call), caller: callerOf(front, call), action, version });
  });
  services.serverStream(`${service}Snapshot`, (call, message) => snapshot(front, call, message));
  services.unary(`${service}MoveLeader`, (call, message) => {
    const request = decodeRequest(call, MoveLeaderRequest, message);
    if (request === undefined) return;
    const caller = callerOf(front, call);
    front.link.send({ kind: "move-leader", serial: front.expectLong(call), caller, to: request.targetID as MemberId });
  });
}

function alarm(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, AlarmRequest, message);
  if (request === undefined) return;
  const isKnown = Object.values<number>(AlarmAction).includes(request.action);
  // etcd lets this into its log, and every member dies of it at each start.
  if (!isKnown) return front.fail(call, { code: "server/unknown-alarm-action", action: request.action });
  propose(front, call, EntryField.alarm, message);
}

function hashKv(front: Front, call: UnaryCall, message: Uint8Array): void {
  const request = decodeRequest(call, HashKVRequest, message);
  if (request === undefined) return;
  const revision: Revision | undefined = requestedRevision(request.revision);
  const asked = { revision, echo: request.revision };
  front.link.send({ kind: "hash-kv", serial: front.expectLong(call), caller: callerOf(front, call), ...asked });
}

function snapshot(front: Front, call: StreamCall, message: Uint8Array): void {
  if (decodeRequest(call, SnapshotRequest, message) === undefined) return;
  const format = call.metadata.get(formatKey) ?? "etcd";
  if (format !== "etcd" && format !== "sqlite") {
    return streamChunks.fail(call, { code: "server/unknown-snapshot-format" });
  }
  const caller = callerOf(front, call);
  streamChunks.open(front, call, (serial) => front.link.send({ kind: "snapshot", serial, caller, format }));
}
