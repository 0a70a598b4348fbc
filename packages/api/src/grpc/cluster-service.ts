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
import { decodeRequest, type ApiLayer } from "./api-layer.js";
import type { Routes } from "./failover/rejectable-routes.js";

const service = "/etcdserverpb.Cluster/";

/** Registers the Cluster service, which lists and changes the members. */
export function registerCluster(services: Routes, api: ApiLayer): void {
  services.unary(`${service}MemberList`, (call, encodedRequest) => {
    const request = decodeRequest(call, MemberListRequest, encodedRequest);
    if (request === undefined) return;
    const { linearizable } = request;
    api.link.send({
      kind: "member-list",
      // The request ID, by which the response of the core finds this call.
      serial: api.register(call),
      caller: callerOf(api, call),
      linearizable,
      trace: call.span?.spanContext(),
    });
  });
  services.unary(`${service}MemberAdd`, (call, encodedRequest) => {
    const request = decodeRequest(call, MemberAddRequest, encodedRequest);
    if (request === undefined) return;
    const parsed = parseUrls(request.peerURLs);
    if (parsed.kind === "invalid") return api.fail(call, { code: "server/bad-member-urls" });
    const peerURLs = parsed.urls.map((url) => url.text);
    requestMemberChange(api, call, { kind: "add", peerURLs, isLearner: request.isLearner });
  });
  services.unary(`${service}MemberRemove`, (call, encodedRequest) => {
    const request = decodeRequest(call, MemberRemoveRequest, encodedRequest);
    if (request !== undefined) requestMemberChange(api, call, { kind: "remove", id: request.ID as MemberId });
  });
  services.unary(`${service}MemberUpdate`, (call, encodedRequest) => {
    const request = decodeRequest(call, MemberUpdateRequest, encodedRequest);
    if (request === undefined) return;
    // As in etcd, the URLs are not validated.
    requestMemberChange(api, call, { kind: "update", id: request.ID as MemberId, peerURLs: [...request.peerURLs] });
  });
  services.unary(`${service}MemberPromote`, (call, encodedRequest) => {
    const request = decodeRequest(call, MemberPromoteRequest, encodedRequest);
    if (request !== undefined) requestMemberChange(api, call, { kind: "promote", id: request.ID as MemberId });
  });
}

/** A membership change has no server timeout, and waits for a quorum until its caller gives up. */
function requestMemberChange(api: ApiLayer, call: UnaryCall, request: MemberRequest): void {
  const serial = api.registerWithoutTimeout(call);
  call.onCancel(() => api.cancel(serial));
  const trace = call.span?.spanContext();
  api.link.send({ kind: "member-change", serial, caller: callerOf(api, call), request, trace });
}
