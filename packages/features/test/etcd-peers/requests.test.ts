import type { MemberId } from "@quorate/common";
import { encodeLeasePayload, readSeconds, secondsToBytes } from "@quorate/core/lease";
import { encodePeerRequest, PeerRequestKind } from "@quorate/core/peers";
import { HashKVRequest, HashKVResponse, LeaseTimeToLiveResponse, Member, MemberListResponse } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, test } from "vitest";
import { requestFromEtcd, type EtcdCall } from "../../src/etcd-peers/request-from-etcd.js";
import { handleEtcdRequest, type LocalMember } from "../../src/etcd-peers/request-routes.js";

const peer = 1n as MemberId;
const renew = encodePeerRequest(PeerRequestKind.leaseRenew, encodeLeasePayload(7n));
const timeToLive = encodePeerRequest(PeerRequestKind.leaseTimeToLive, encodeLeasePayload(7n, true));
const promote = encodePeerRequest(PeerRequestKind.memberPromote, Buffer.alloc(8, 0xfe));
const hash = encodePeerRequest(PeerRequestKind.hashKv, HashKVRequest.encode({ revision: 9n }));

function local(response: Uint8Array | Error, asked: Uint8Array[] = []): LocalMember {
  return {
    cluster: 0xabn,
    revision: () => 12,
    mayRevealHash: async () => true,
    respond: async (request) => {
      asked.push(request);
      if (response instanceof Error) throw response;
      return response;
    },
  };
}

const ask = (request: Uint8Array, call: EtcdCall) => requestFromEtcd(peer, request, { timeoutMs: 1 }, call);
const etcdSays = (status: number, body: string | Buffer) => async () => ({ status, body: Buffer.from(body) });
const through =
  (answerer: LocalMember): EtcdCall =>
  async (request) => {
    const response = await handleEtcdRequest(request, answerer);
    return { status: response.status, body: new Uint8Array(await response.arrayBuffer()) };
  };

test("questions and answers survive the translation in both directions", async () => {
  const members = [Member.create({ ID: 2n ** 64n - 2n, name: '{"id":5', peerURLs: ["http://a"], isLearner: true })];
  const pairs = [
    [renew, secondsToBytes(600)],
    [renew, secondsToBytes(0)],
    [timeToLive, LeaseTimeToLiveResponse.encode({ ID: 7n, TTL: 3n, grantedTTL: 5n, keys: [Buffer.from("k")] })],
    [timeToLive, LeaseTimeToLiveResponse.encode({ ID: 7n, TTL: -1n })],
    [promote, MemberListResponse.encode({ members })],
  ] as const;
  for (const [request, response] of pairs) {
    const asked: Uint8Array[] = [];
    expect([...(await ask(request, through(local(response, asked))))]).toEqual([...response]);
    expect(asked).toEqual([request]);
  }
  const hashed = { hash: 4e9, compactRevision: -1n, hashRevision: 9n };
  const response = await ask(hash, through(local(HashKVResponse.encode(hashed))));
  expect(HashKVResponse.decode(response)).toMatchObject({ ...hashed, header: { revision: 12n } });
});

test.each([
  [promote, "refused: server/learner-not-ready"],
  [promote, "refused: server/member-not-learner"],
  [promote, "refused: server/member-not-found"],
  [hash, "mvcc/compacted"],
  [hash, "mvcc/future-revision"],
])("refusal %# keeps its cause", async (request, reason) => {
  await expect(ask(request, through(local(new Error(reason))))).rejects.toMatchObject({ fault: { reason } });
});

test("only the leader's own words end a lease or give its TTL", async () => {
  expect(readSeconds(await ask(renew, etcdSays(200, Buffer.from("100718d804", "hex"))))).toBe(600);
  const refused = { fault: { code: "peer/refused" } };
  await expect(ask(renew, etcdSays(404, "404 page not found\n"))).rejects.toMatchObject(refused);
  await expect(ask(renew, through(local(new Error("server/not-leader"))))).rejects.toMatchObject(refused);
  const ofFollower34 = Buffer.from("0a0d0a0010071884fa85ae2220d804", "hex");
  await expect(ask(timeToLive, etcdSays(200, ofFollower34))).rejects.toMatchObject(refused);
});

test("a hash is withheld from another cluster, and when it might differ", async () => {
  const request = { method: "GET", path: "/members/hashkv", body: Buffer.from("{}") };
  const answerer = local(new Uint8Array(0));
  expect((await handleEtcdRequest({ ...request, clusterId: "ac" }, answerer)).status).toBe(412);
  expect((await handleEtcdRequest(request, { ...answerer, mayRevealHash: async () => false })).status).toBe(404);
});

test("random bytes get a response or a refusal", async () => {
  const seed = Number(process.env.SEED ?? 1);
  const random = new SimulatedRandom(seed);
  for (let run = 0; run < 300; run++) {
    const body = Buffer.from(random.bytes(run % 12));
    for (const path of ["/leases", "/leases/internal", "/members/hashkv", `/members/promote/${body}`]) {
      const method = path.endsWith("hashkv") ? "GET" : "POST";
      const { status } = await handleEtcdRequest({ method, path, body }, local(new Error("server/not-leader")));
      expect([400, 404, 500], `SEED=${seed}`).toContain(status);
    }
    for (const request of [renew, timeToLive, promote, hash]) {
      await expect(ask(request, etcdSays(200, body)), `SEED=${seed}`).rejects.toHaveProperty("fault");
    }
  }
});
