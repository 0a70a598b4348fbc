// The proxy stays up while its cluster is restored. The client library and the proxy's watch service are the real ones.
import { setImmediate } from "node:timers/promises";
import { FakeStream } from "@quorate/api/test/fake-call";
import { createClient, type PersistentStreamHooks } from "@quorate/client";
import type { Transport } from "@quorate/client/internal";
import { RangeResponse, WatchResponse } from "@quorate/proto";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { type GrpcServices, Metadata } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { LatestHeader } from "../../src/proxy/members/latest-header.js";
import type { MemberPool } from "../../src/proxy/members/member-pool.js";
import { WatchService } from "../../src/proxy/watch/watch-service.js";
import { encodeRequest, pathOf } from "../support/method-codec.js";
import { WatchingMember } from "./watching-member.js";

function setUp() {
  const [member, clock] = [new WatchingMember(), new SimulatedClock()];
  const keepStream = (_path: string, _metadata: unknown, hooks: PersistentStreamHooks) => member.open(hooks);
  const status = { header: { memberId: 2n }, version: "3.7.1" };
  const pool = { endpoints: () => [{ url: "member" }], call: async () => status };
  const members = { latestHeader: new LatestHeader(), keepStream, client: pool } as unknown as MemberPool;
  let serve = (_call: FakeStream): void => {};
  const bidi = (_path: string, handler: typeof serve) => {
    serve = handler;
  };
  new WatchService({ members, clock, namespace: undefined }).register({ bidi } as unknown as GrpcServices);
  const open = (fields: Iterable<[string, string]>) => {
    const call = new FakeStream(pathOf("Watch/Watch"), "bidi", { metadata: new Metadata([...fields]) });
    serve(call);
    return call;
  };
  /** Each passes on what the proxy has sent on one stream. */
  const links = new Set<() => void>();
  const latest = () => member.events.findLast(({ kv }) => `${kv?.key}` === "a")?.kv;
  const transport: Transport = {
    async unary(path) {
      if (!path.endsWith("/Range")) return { kind: "failed", failure: { status: 12, message: "", wasSent: true } };
      const header = { clusterId: 1n, memberId: 2n, revision: member.revision, raftTerm: 2n };
      const kvs = [latest()].filter((kv) => kv !== undefined);
      return { kind: "answer", message: RangeResponse.encode({ header, kvs }) };
    },
    bidi(_path, { metadata }, handlers) {
      const call = open(metadata);
      const link = () => {
        for (const message of call.take()) handlers.onMessage(message);
        if (call.status !== undefined && links.delete(link))
          handlers.onEnd({ status: call.status.code, message: call.status.message, wasSent: true });
      };
      links.add(link);
      const send = (message: Uint8Array) => queueMicrotask(() => call.receive(message));
      return { send, cancel: () => call.cancel(), pause() {}, resume() {}, endSending() {} };
    },
    serverStream: () => expect.unreachable(),
    close() {},
  };
  const connect = () => {
    const ports = { clock: { nowMs: () => clock.monotonicMs(), after: clock.after.bind(clock) }, random: () => 0.5 };
    const client = createClient({ endpoints: "http://proxy:1" }, { ...ports, transport: () => transport });
    onTestFinished(() => client.close());
    return client;
  };
  /** Each round carries messages one way, and takes 200 ms. */
  const run = async (rounds: number) => {
    for (let round = 0; round < rounds; round += 1) {
      await member.settle();
      for (const link of [...links]) link();
      await setImmediate();
      clock.advance(200);
    }
  };
  const restore = (revision: bigint) => {
    member.events.length = Number(revision) - 1;
    member.revision = revision;
    for (const stream of [...member.streams]) stream.break();
  };
  return { member, open, connect, run, restore, stored: () => latest()?.value.toString() };
}

const firstSeed = Number(process.env.SEED ?? 1);
const seeds = Array.from({ length: Number(process.env.RUNS ?? 10) }, (_, run) => firstSeed + run);

it.each(seeds)("lets views follow the restored cluster, with SEED=%i", async (seed) => {
  const { member, connect, run, restore, stored } = setUp();
  const random = new SimulatedRandom(seed);
  const opening = [];
  let serial = 0;
  const write = () => {
    for (let count = random.integer(0, 6); count > 0; count -= 1) member.put(random.pick(["a", "b"]), `${++serial}`);
  };
  for (let step = 0; step < 8; step += 1) {
    if (step % 3 === 0) opening.push(connect().text.view("a"));
    write();
    await run(random.pick([0, 1, 2, 3, 25]));
    restore(BigInt(random.integer(1, Number(member.revision))));
    write(); // This can take the revision past the one that the views have.
    await run(random.pick([0, 1, 2, 3]));
    if (random.chance(0.5) && step < 7) continue;
    await run(25);
    for (const view of await Promise.all(opening)) expect([view.isConnected, view.get("a")]).toEqual([true, stored()]);
  }
});

it("resumes other watches, and gives a new one all events although an old one waits for a later revision", async () => {
  const { member, open, run, restore } = setUp();
  const watch = () => {
    const call = open([["quorate-failover", "true"]]);
    call.receive(encodeRequest("Watch/Watch", { requestUnion: { kind: "createRequest", value: { key: "a" } } }));
    return call;
  };
  const old = watch();
  await run(1);
  for (const value of "12345") member.put("b", value);
  await run(30); // Progress responses advance the idle watcher.
  restore(2n);
  const fresh = watch();
  await run(1);
  member.put("a", "restored");
  await run(1);
  const events = fresh.take().flatMap((message) => WatchResponse.decode(message).events);
  expect([old.status, events.map(({ kv }) => kv?.modRevision)]).toEqual([undefined, [3n]]);
});
