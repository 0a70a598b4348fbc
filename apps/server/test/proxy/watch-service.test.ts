import { FakeStream } from "@quorate/api/test/fake-call";
import type { PersistentStreamHooks } from "@quorate/client";
import { WatchResponse } from "@quorate/proto";
import { SimulatedClock } from "@quorate/testkit";
import { type GrpcServices, Metadata } from "@quorate/transport";
import { expect, it } from "vitest";
import type { MemberPool } from "../../src/proxy/members/member-pool.js";
import { LatestHeader } from "../../src/proxy/members/latest-header.js";
import { WatchService } from "../../src/proxy/watch/watch-service.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";
import { WatchingMember } from "./watching-member.js";

const go = { "client-api-version": "3.7", "user-agent": "grpc-go/1.82.1" };
const own = { "client-api-version": "3.7", "user-agent": "grpc-node-js/1.14.0" };
const wantsProgress = { progressNotify: true };

function setUp() {
  const member = new WatchingMember();
  const keepStream = (_path: string, _metadata: unknown, hooks: PersistentStreamHooks) => member.open(hooks);
  const members = { latestHeader: new LatestHeader(), keepStream } as unknown as MemberPool;
  let serve = (_call: FakeStream): void => {};
  const bidi = (_path: string, handler: typeof serve): void => {
    serve = handler;
  };
  const service = new WatchService({ members, clock: new SimulatedClock(), namespace: undefined });
  service.register({ bidi } as unknown as GrpcServices);
  const watch = async (fields: Record<string, string>, ...watches: PlainMessage[]) => {
    const call = new FakeStream(pathOf("Watch/Watch"), "bidi", { metadata: new Metadata(Object.entries(fields)) });
    serve(call);
    for (const options of watches) {
      const value = { key: "a", ...options };
      call.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value } }));
    }
    await member.settle();
    return call;
  };
  return { member, watch };
}

it.each<[string, Record<string, string>, PlainMessage[], boolean]>([
  ["a plain watch", go, [{}], false],
  ["Kubernetes' watch cache", { ...go, hasleader: "true" }, [wantsProgress], true],
  ["a plain watch after one with progress", go, [wantsProgress, {}], false],
  ["a watch with a token", { ...go, token: "t" }, [wantsProgress], false],
  ["a client that has declined masking", { ...own, "quorate-failover": "false" }, [wantsProgress], false],
  ["a client that has asked for masking", { token: "t", "quorate-failover": "true" }, [{}], true],
  ["Quorate's client with a token", { ...own, token: "t" }, [wantsProgress], true],
])("decides whether to leave a faulty member with %s", async (_, fields, watches, mayMove) => {
  const { member, watch } = setUp();
  await watch(fields, ...watches);
  expect(member.streams.map((stream) => stream.mayMove)).toEqual([mayMove]);
});

it("does not let plain watches hold up those that may move", async () => {
  const { member, watch } = setUp();
  for (const options of [{}, wantsProgress, {}, wantsProgress]) await watch(go, options);
  expect(member.streams.map(({ mayMove }) => mayMove)).toEqual([false, true]);
});

it("tells a Go client's watches where to resume when authentication is enabled", async () => {
  const { member, watch } = setUp();
  const calls = [await watch(go, {}, { key: "quiet" }, { key: "b" }), await watch({}, {})];
  for (const key of "ab") member.put(key, "v");
  await member.settle();
  for (const call of calls) call.take();
  member.streams[0]?.refuseCaller();
  await member.settle();
  const [ofGo, ofOther] = calls.map((call) => call.take().map((message) => WatchResponse.decode(message)));
  expect(ofGo).toMatchObject([0n, 1n].map((watchId) => ({ watchId, header: { revision: 3n }, events: [] })));
  expect([ofOther, ...calls.map(({ status }) => status?.code)]).toEqual([[], 14, 14]);
});
