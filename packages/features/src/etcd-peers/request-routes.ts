import { plainTextResponse, notFound } from "@quorate/api/http";
import { messageOf } from "@quorate/common/internal";
import { encodeLeasePayload, readSeconds } from "@quorate/core/lease";
import { encodePeerRequest, PeerRequestKind } from "@quorate/core/peers";
import {
  HashKVRequest,
  HashKVResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeasepbLeaseInternalRequest,
  LeasepbLeaseInternalResponse,
  LeaseTimeToLiveResponse,
  MemberListResponse,
  ResponseHeader,
} from "@quorate/proto";
import {
  type EtcdRejection,
  hashRejections,
  leaseNotFound,
  promoteRejections,
  etcdRequestPaths,
} from "./request-constants.js";

/** An HTTP request of an etcd member. `clusterId` is its `X-Etcd-Cluster-ID`, which older releases omit. */
export type EtcdRequest = Readonly<{ method: string; path: string; body: Uint8Array; clusterId?: string | undefined }>;

/** This member. `respond` handles a request of Quorate's peer protocol, as if a Quorate member had sent it. */
export type LocalMember = Readonly<{
  cluster: bigint;
  respond(request: Uint8Array): Promise<Uint8Array>;
  revision(): number;
  /** False unless this member is known to agree with the etcd members, which raise CORRUPT for a different hash. */
  mayRevealHash(revision: number): Promise<boolean>;
}>;

/** Answers an etcd member's lease renewal, TTL, promotion or HashKV request. Never rejects. */
export async function handleEtcdRequest(request: EtcdRequest, local: LocalMember): Promise<Response> {
  const { method, path, body, clusterId = "" } = request;
  const cluster = local.cluster.toString(16);
  const allow = path === etcdRequestPaths.hashKv ? "GET" : "POST";
  if (method !== allow) return plainTextResponse(405, "Method Not Allowed\n", { allow });
  if (clusterId !== "" && clusterId !== cluster) return plainTextResponse(412, "cluster ID mismatch\n");
  const response = await route(path, body, local);
  response.headers.set("x-etcd-cluster-id", cluster);
  return response;
}

function route(path: string, body: Uint8Array, local: LocalMember): Promise<Response> {
  if (path === etcdRequestPaths.renew) return renew(body, local);
  if (path === etcdRequestPaths.timeToLive) return timeToLive(body, local);
  if (path === etcdRequestPaths.hashKv) return hashKv(body, local);
  return promote(path.slice(etcdRequestPaths.promote.length), local);
}

async function renew(body: Uint8Array, local: LocalMember): Promise<Response> {
  const ID = tryParse(() => LeaseKeepAliveRequest.decode(body).ID);
  if (ID === undefined) return malformed();
  const request = encodePeerRequest(PeerRequestKind.leaseRenew, encodeLeasePayload(ID));
  const seconds = await local.respond(request).then(readSeconds, () => undefined);
  if (seconds === undefined) return plainTextResponse(400, "not a primary lessor\n");
  if (seconds <= 0) return plainTextResponse(404, `${leaseNotFound}\n`);
  return protobuf(LeaseKeepAliveResponse.encode({ ID, TTL: BigInt(seconds) }));
}

async function timeToLive(body: Uint8Array, local: LocalMember): Promise<Response> {
  const request = tryParse(() => LeasepbLeaseInternalRequest.decode(body).LeaseTimeToLiveRequest);
  if (request === undefined) return malformed();
  const query = encodePeerRequest(PeerRequestKind.leaseTimeToLive, encodeLeasePayload(request.ID, request.keys));
  const found = await local.respond(query).then(LeaseTimeToLiveResponse.decode, () => undefined);
  if (found === undefined) return plainTextResponse(500, "not a primary lessor\n");
  if (found.grantedTTL === 0n) return plainTextResponse(404, `${leaseNotFound}\n`);
  // etcd fills in the header without checking that there is one.
  const response = { ...found, header: ResponseHeader.create({}) };
  return protobuf(LeasepbLeaseInternalResponse.encode({ LeaseTimeToLiveResponse: response }));
}

async function hashKv(body: Uint8Array, local: LocalMember): Promise<Response> {
  const revision: unknown = tryParse(() => JSON.parse(Buffer.from(body).toString()).revision ?? 0);
  if (typeof revision !== "number" || !Number.isSafeInteger(revision) || revision < 0) return malformed();
  // Read first: an etcd leader raises CORRUPT for a revision above its own.
  const header = { revision: local.revision() };
  try {
    // etcd skips a member that answers 404.
    if (!(await local.mayRevealHash(revision))) return notFound();
    const request = encodePeerRequest(PeerRequestKind.hashKv, HashKVRequest.encode({ revision: BigInt(revision) }));
    const { hash, compactRevision, hashRevision } = HashKVResponse.decode(await local.respond(request));
    return json(
      JSON.stringify({ header, hash, compact_revision: Number(compactRevision), hash_revision: Number(hashRevision) }),
    );
  } catch (error) {
    return errorResponse(error, hashRejections);
  }
}

/** The member that forwards a promotion has checked the client's permission. */
async function promote(idText: string, local: LocalMember): Promise<Response> {
  if (!/^\d{1,20}$/.test(idText) || BigInt(idText) >= 2n ** 64n) {
    return plainTextResponse(404, `member ${idText} not found in cluster\n`);
  }
  const learner = Buffer.alloc(8);
  learner.writeBigUInt64BE(BigInt(idText));
  try {
    const response = await local.respond(encodePeerRequest(PeerRequestKind.memberPromote, learner));
    // Ids have 64 bits, which JSON.stringify cannot write as numbers.
    const members = MemberListResponse.decode(response).members.map(({ ID, peerURLs, isLearner, name, clientURLs }) => {
      const rest = JSON.stringify({ peerURLs, ...(isLearner ? { isLearner } : {}), name, clientURLs });
      return `{"id":${ID},${rest.slice(1)}`;
    });
    return json(`[${members.join(",")}]\n`);
  } catch (error) {
    return errorResponse(error, promoteRejections);
  }
}

function errorResponse(error: unknown, known: readonly EtcdRejection[]): Response {
  const message = messageOf(error);
  const { status = 500, text = message } = known.find(({ code }) => message.endsWith(code)) ?? {};
  return plainTextResponse(status, `${text}\n`);
}

function tryParse<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}

function malformed(): Response {
  return plainTextResponse(400, "error unmarshalling request\n");
}

function protobuf(bytes: Uint8Array): Response {
  return new Response(Buffer.from(bytes), { headers: { "content-type": "application/protobuf" } });
}

function json(text: string): Response {
  return new Response(text, { headers: { "content-type": "application/json" } });
}
