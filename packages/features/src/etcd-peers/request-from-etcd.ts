import { type MemberId, PeerError } from "@quorate/common";
import { decodeLeasePayload, secondsToBytes } from "@quorate/core/lease";
import { promotionRejectedPrefix } from "@quorate/core/members";
import { PeerRequestKind } from "@quorate/core/peers";
import {
  HashKVRequest,
  HashKVResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeasepbLeaseInternalRequest,
  LeasepbLeaseInternalResponse,
  LeaseTimeToLiveResponse,
  Member,
  MemberListResponse,
  ResponseHeader,
} from "@quorate/proto";
import { hashRejections, leaseNotFound, promoteRejections, etcdRequestPaths } from "./request-constants.js";

/** One HTTP request to an etcd member's peer port. A GET can have a body. */
export type EtcdCall = (
  request: Readonly<{
    method: "GET" | "POST";
    path: string;
    headers: Readonly<Record<string, string>>;
    body: Uint8Array;
    timeoutMs: number;
  }>,
) => Promise<Readonly<{ status: number; body: Uint8Array }>>;

type EtcdResponse = Readonly<{ status: number; body: Uint8Array; text: string }>;
type Send = (
  method: "GET" | "POST",
  path: string,
  body: Uint8Array,
  headers?: Record<string, string>,
) => Promise<EtcdResponse>;

const protobufHeaders = { "content-type": "application/protobuf" };

/**
 * Sends a request of Quorate's peer protocol to an etcd member. The request is translated to etcd's HTTP route, and the
 * response to what a Quorate member would send.
 * @throws PeerError "peer/refused" for etcd's errors, malformed responses and requests that etcd has no route for.
 */
export async function requestFromEtcd(
  member: MemberId,
  request: Uint8Array,
  options: Readonly<{ timeoutMs: number; token?: string | undefined }>,
  call: EtcdCall,
): Promise<Uint8Array> {
  const send: Send = async (method, path, body, headers = protobufHeaders) => {
    const response = await call({ method, path, headers, body, timeoutMs: options.timeoutMs });
    return { ...response, text: Buffer.from(response.body).toString().trim() };
  };
  const body = request.subarray(1);
  try {
    switch (request[0]) {
      case PeerRequestKind.leaseRenew:
        return await renew(body, send);
      case PeerRequestKind.leaseTimeToLive:
        return await timeToLive(body, send);
      case PeerRequestKind.memberPromote:
        return await promote(body, options.token, send);
      case PeerRequestKind.hashKv:
        return await hashKv(body, send);
      default:
        throw new Error("etcd does not answer this question");
    }
  } catch (error) {
    if (error instanceof PeerError) throw error;
    throw new PeerError({ code: "peer/refused", member, reason: error instanceof Error ? error.message : "" });
  }
}

async function renew(body: Uint8Array, send: Send): Promise<Uint8Array> {
  const { lease: ID } = decodeLeasePayload(body);
  const response = await send("POST", etcdRequestPaths.renew, LeaseKeepAliveRequest.encode({ ID }));
  if (isLeaseUnknown(response)) return secondsToBytes(0);
  const renewed = LeaseKeepAliveResponse.decode(requireOk(response).body);
  if (renewed.ID !== ID) throw new Error("the response is about another lease");
  return secondsToBytes(Number(renewed.TTL));
}

async function timeToLive(body: Uint8Array, send: Send): Promise<Uint8Array> {
  const { lease: ID, wantsKeys: keys } = decodeLeasePayload(body);
  const request = LeasepbLeaseInternalRequest.encode({ LeaseTimeToLiveRequest: { ID, keys } });
  const response = await send("POST", etcdRequestPaths.timeToLive, request);
  if (isLeaseUnknown(response)) return LeaseTimeToLiveResponse.encode({ ID, TTL: -1n });
  const found = LeasepbLeaseInternalResponse.decode(requireOk(response).body).LeaseTimeToLiveResponse;
  if (found?.ID !== ID) throw new Error("the response is about another lease");
  // etcd 3.4 reports a TTL years above the granted one when it is not the leader. A new leader extends leases far less.
  if (found.TTL - found.grantedTTL > 100_000_000n) throw new Error("not a primary lessor");
  return LeaseTimeToLiveResponse.encode({ ...found, header: undefined });
}

async function promote(body: Uint8Array, token: string | undefined, send: Send): Promise<Uint8Array> {
  const path = etcdRequestPaths.promote + Buffer.from(body).readBigUInt64BE();
  const response = await send("POST", path, new Uint8Array(0), token === undefined ? {} : { authorization: token });
  if (response.status !== 200) {
    const known = promoteRejections.find(({ text }) => response.text.includes(text));
    if (known !== undefined) throw new Error(promotionRejectedPrefix + known.code);
    // With authentication, releases before 3.5.28 and 3.6.6 promote only for their own clients.
    if (response.text.includes("user name is empty") || response.text.includes("Internal Server Error")) {
      throw new Error(`${promotionRejectedPrefix}server/promote-at-leader`);
    }
  }
  // IDs have 64 bits, which `JSON.parse` would round unless they are strings.
  const quoted = requireOk(response).text.replace(/([{,]"id":)(\d+)/g, '$1"$2"');
  const listed: readonly (Partial<Member> & { id: string })[] = JSON.parse(quoted);
  const members = listed.map(({ id, name, peerURLs, clientURLs, isLearner }) =>
    Member.create({
      ID: BigInt(id),
      name: name ?? "",
      peerURLs: peerURLs ?? [],
      clientURLs: clientURLs ?? [],
      isLearner: isLearner === true,
    }),
  );
  return MemberListResponse.encode({ members });
}

async function hashKv(body: Uint8Array, send: Send): Promise<Uint8Array> {
  const { revision } = HashKVRequest.decode(body);
  const request = Buffer.from(`{"revision":${revision}}`);
  const response = await send("GET", etcdRequestPaths.hashKv, request, { "content-type": "application/json" });
  const known = response.status === 200 ? undefined : hashRejections.find(({ text }) => response.text.includes(text));
  if (known !== undefined) throw new Error(known.code);
  const found = JSON.parse(requireOk(response).text);
  const current = BigInt(found.header.revision ?? 0);
  return HashKVResponse.encode({
    header: ResponseHeader.create({ revision: current }),
    hash: Number(BigInt(found.hash ?? 0)),
    compactRevision: BigInt(found.compact_revision ?? 0),
    hashRevision: BigInt(found.hash_revision ?? (revision === 0n ? current : revision)),
  });
}

/** A 404 with another text comes from something that does not serve the route, and must not end a lease. */
function isLeaseUnknown({ status, text }: EtcdResponse): boolean {
  return status === 404 && text === leaseNotFound;
}

function requireOk(response: EtcdResponse): EtcdResponse {
  if (response.status !== 200) throw new Error(`status ${response.status}: ${response.text.slice(0, 200)}`);
  return response;
}
