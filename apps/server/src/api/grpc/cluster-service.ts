import type { MemberId } from "@quorate/common";
import { parseUrls } from "@quorate/datadir/internal";
import {
  MemberAddRequest,
  MemberListRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MemberUpdateRequest,
} from "@quorate/proto";
import type { MemberRequest } from "@quorate/state-machine";
import type { UnaryCall } from "@quorate/transport";
import { callerOf } from "./caller.js";
import { decodeRequest, type Front } from "./front.js";
import type { Routes } from "./failover/refusable-routes.js";

const service = "/etcdserverpb.Cluster/";

/** Registers the Cluster service, which lists and changes the members. */
export function registerCluster(services: Routes, front: Front): void {
  services.unary(`${service}MemberList`, (call, message) => {
    const request = decodeRequest(call, MemberListRequest, message);
    if (request === undefined) return;
    const { linearizable } = request;
    front.link.send({
      kind: "member-list",
      serial: front.expect(call),
      caller: callerOf(front, call),
      linearizable,
      trace: call.span?.spanContext(),
    });
  });
  services.unary(`${service}MemberAdd`, (call, message) => {
    const request = decodeRequest(call, MemberAddRequest, message);
    if (request === undefined) return;
    const parsed = parseUrls(request.peerURLs);
    if (parsed.kind === "invalid") return front.fail(call, { code: "server/bad-member-urls" });
    const peerURLs = parsed.urls.map((url) => url.text);
    change(front, call, { kind: "add", peerURLs, isLearner: request.isLearner });
  });
  services.unary(`${service}MemberRemove`, (call, message) => {
    const request = decodeRequest(call, MemberRemoveRequest, message);
    if (request !== undefined) change(front, call, { kind: "remove", id: request.ID as MemberId });
  });
  services.unary(`${service}MemberUpdate`, (call, message) => {
    const request = decodeRequest(call, MemberUpdateRequest, message);
    if (request === undefined) return;
    // As in etcd, the URLs are not validated.
    change(front, call, { kind: "update", id: request.ID as MemberId, peerURLs: [...request.peerURLs] });
  });
  services.unary(`${service}MemberPromote`, (call, message) => {
    const request = decodeRequest(call, MemberPromoteRequest, message);
    if (request !== undefined) change(front, call, { kind: "promote", id: request.ID as MemberId });
  });
}

/** A membership change has no server timeout, and waits for a quorum until its caller gives up. */
function change(front: Front, call: UnaryCall, request: MemberRequest): void {
  const serial = front.expectLong(call);
  call.onCancel(() => front.forget(serial));
  const trace = call.span?.spanContext();
  front.link.send({ kind: "member-change", serial, caller: callerOf(front, call), request, trace });
}
