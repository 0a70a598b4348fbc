import { FakeStream } from "@quorate/api/test/fake-call";
import { type Event, type WatchCreateRequest, WatchRequest, WatchResponse } from "@quorate/proto";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { toLatin1 } from "../../src/proxy/keys/key-span.js";
import { hasReliableProgress } from "../../src/proxy/members/progress-trust.js";
import { LatestHeader } from "../../src/proxy/members/latest-header.js";
import type { ClientBehavior } from "../../src/proxy/watch/client-behavior.js";
import { ClientStream } from "../../src/proxy/watch/client-stream.js";
import { CatchUpPool } from "../../src/proxy/watch/catch-up-pool.js";
import { SharedWatches } from "../../src/proxy/watch/shared-watches.js";
import { WatchingMember } from "./watching-member.js";

/** A member, and clients that watch it through shared watches. */
function setUp() {
  const clock = new SimulatedClock();
  const member = new WatchingMember();
  const coalescingStats = { events: 0 };
  const decode = (bytes: Uint8Array) => WatchResponse.decode(bytes);
  const ports = { clock, open: member.open, decode, trustsProgress: () => !member.isHasty, coalescingStats };
  const catchUpPool = new CatchUpPool(ports);
  const watches = new SharedWatches({ ...ports, catchUpPool, needsLeader: false });
  const home = {
    join: watches.join.bind(watches),
    create: watches.create.bind(watches),
    leave: watches.leave.bind(watches),
    resume: catchUpPool.resume.bind(catchUpPool),
    requestProgress: watches.requestProgress.bind(watches),
    removeClient: watches.removeClient.bind(watches),
  };
  const seen = new LatestHeader();
  const connect = (habits: Partial<ClientBehavior> = {}) =>
    new Client(
      (call) =>
        new ClientStream(call, { failover: "if-expecting-progress", logsInLater: false, ...habits }, home, seen),
    );
  return { clock, member, watches, shared: coalescingStats, connect };
}

class Client {
  readonly call = new FakeStream("/etcdserverpb.Watch/Watch", "bidi");
  readonly #stream: ClientStream;

  constructor(open: (call: FakeStream) => ClientStream) {
    this.#stream = open(this.call);
  }

  watch(key: string, more: Partial<WatchCreateRequest> = {}): void {
    this.#say({ kind: "createRequest", value: { ...blank, key: Buffer.from(key), ...more } });
  }

  cancel(watchId: bigint): void {
    this.#say({ kind: "cancelRequest", value: { watchId } });
  }

  askProgress(): void {
    this.#say({ kind: "progressRequest", value: {} });
  }

  /** The store's revision when the last watcher was created. */
  createdAt = 0n;

  /** What has come since the last time, without headers and defaults. */
  heard(): string[] {
    return this.call.take().map((bytes) => {
      const response = WatchResponse.decode(bytes);
      const { watchId, created, canceled, compactRevision, cancelReason, events, header } = response;
      if (created) this.createdAt = header?.revision ?? 0n;
      const said = [
        created ? "created" : "",
        canceled ? "canceled" : "",
        cancelReason,
        compactRevision > 0n ? `compacted ${compactRevision}` : "",
        ...events.map(({ kv }) => Buffer.from(kv?.value ?? []).toString()),
      ];
      return `${watchId}: ${said.filter((word) => word !== "").join(" ") || "progress"}`;
    });
  }

  #say(requestUnion: WatchRequest["requestUnion"]): void {
    this.#stream.handleRequest(WatchRequest.decode(WatchRequest.encode({ requestUnion })));
  }
}

const none = new Uint8Array();
const blank: WatchCreateRequest = {
  ...{ key: none, rangeEnd: none, startRevision: 0n, progressNotify: false },
  ...{ filters: [], prevKv: false, watchId: 0n, fragment: false },
};

describe("SharedWatches", () => {
  it("has a member serve one watcher for all that want the same", async () => {
    const { member, connect, shared, watches } = setUp();
    const clients = [connect(), connect(), connect()];
    for (const client of clients) client.watch("a");
    await member.settle();
    expect(member.watcherCount).toBe(1);
    member.put("a", "one");
    await member.settle();
    for (const client of clients) expect(client.heard()).toEqual(["0: created", "0: one"]);
    expect({ ...shared, spared: watches.coalescedWatchers }).toEqual({ events: 2, spared: 2 });
  });

  it("tells nobody of what was written before the watch", async () => {
    const { member, connect } = setUp();
    const [first, second] = [connect(), connect()];
    first.watch("a");
    await member.settle();
    member.put("a", "early");
    second.watch("a");
    await member.settle();
    member.put("a", "late");
    await member.settle();
    expect(first.heard()).toEqual(["0: created", "0: early", "0: late"]);
    expect(second.heard()).toEqual(["0: created", "0: late"]);
    expect(member.watcherCount).toBe(1);
  });

  it("reads the past beside the others, and then hears what they hear", async () => {
    const { member, connect } = setUp();
    for (const value of ["1", "2", "3", "4", "5"]) member.put("a", value);
    const [late, now] = [connect(), connect()];
    now.watch("a");
    late.watch("a", { startRevision: 3n });
    await member.settle();
    member.put("a", "6");
    await member.settle();
    expect(late.heard()).toEqual(["0: created", "0: 2 3 4", "0: 5", "0: 6"]);
    expect(now.heard()).toEqual(["0: created", "0: 6"]);
    expect(member.watcherCount).toBe(1);
  });

  it("says that the past is compacted, and keeps the id until the client gives it back", async () => {
    const { member, connect } = setUp();
    for (const value of ["1", "2", "3"]) member.put("a", value);
    member.compacted = 4n;
    const client = connect();
    client.watch("a", { startRevision: 2n, watchId: 7n });
    await member.settle();
    expect(client.heard()).toEqual(["7: created", "7: canceled compacted 4"]);
    client.watch("a", { watchId: 7n });
    client.askProgress();
    await member.settle();
    expect(client.heard()).toEqual(["-1: created canceled mvcc: duplicate watch ID provided on the WatchStream"]);
    client.cancel(7n);
    client.watch("a", { watchId: 7n });
    client.askProgress();
    await member.settle();
    expect(client.heard()).toEqual(["7: canceled", "7: created", "-1: progress"]);
  });

  it("answers in the order of the requests", async () => {
    const { member, connect } = setUp();
    const client = connect();
    client.watch("a");
    client.cancel(0n);
    client.watch("b", { startRevision: -1n });
    client.watch("a");
    client.askProgress();
    await member.settle();
    const heard = ["0: created", "0: canceled", "-1: created canceled compacted", "1: created", "-1: progress"];
    expect(client.heard()).toEqual(heard);
  });

  it("leaves out what a filter drops, for its watcher alone", async () => {
    const { member, connect } = setUp();
    const client = connect();
    client.watch("a", { filters: [0] });
    client.watch("a");
    await member.settle();
    member.put("a", "1");
    await member.settle();
    expect(client.heard()).toEqual(["0: created", "1: created", "1: 1"]);
    expect(member.watcherCount).toBe(1);
  });

  it("goes on where it was when the stream to the member breaks", async () => {
    const { member, connect } = setUp();
    const client = connect();
    client.watch("a");
    await member.settle();
    member.put("a", "1");
    for (const stream of member.streams) stream.break();
    await member.settle();
    expect(client.heard()).toEqual(["0: created", "0: 1"]);
  });

  it("keeps nothing at the member when its clients have gone", async () => {
    const { member, connect, watches } = setUp();
    const clients = [connect(), connect()];
    for (const client of clients) client.watch("a");
    await member.settle();
    for (const client of clients) client.call.cancel();
    await member.settle();
    expect([member.watcherCount, watches.isEmpty]).toEqual([0, true]);
  });

  it("ends the streams that may move, and no others, when no member serves them for too long", async () => {
    const { member, connect, clock } = setUp();
    const [client, plain] = [connect(), connect()];
    client.watch("a", { progressNotify: true });
    plain.watch("a");
    await member.settle();
    const [stream] = member.streams;
    stream?.break();
    expect(client.call.status).toBeUndefined();
    await clock.advance(11_000);
    stream?.break();
    expect([client.call.status, plain.call.status]).toEqual([{ code: 14, message: "gone" }, undefined]);
  });

  it("may move only while the stream of every client may", async () => {
    const { member, connect, watches } = setUp();
    const [asking, expecting, withToken] = [connect({ failover: "always" }), connect(), connect({ failover: "never" })];
    const steps: [() => void, boolean][] = [
      [() => asking.watch("a"), true],
      [() => expecting.watch("a", { progressNotify: true }), true],
      [() => expecting.watch("b"), false],
      [() => expecting.askProgress(), true],
      [() => withToken.watch("a", { progressNotify: true }), false],
    ];
    for (const [step, mayMove] of steps) {
      step();
      expect(watches.mayMove).toBe(mayMove);
      await member.settle();
      expect(watches.mayMove).toBe(mayMove);
    }
  });
});

describe("a client of shared watches", () => {
  // Whatever happens, each watcher hears of each event from its beginning on once, and in order.
  for (let seed = 1; seed <= (process.env.QUORATE_TESTS === "quick" ? 12 : 100); seed += 1) {
    it(`misses nothing and hears nothing twice (seed ${seed})`, async () => {
      const random = new SimulatedRandom(seed);
      const { member, connect, clock } = setUp();
      member.isHasty = seed % 4 === 0;
      const watchers: { client: Client; key: string; from: bigint; heard: string[] }[] = [];
      const read = (): void => {
        for (const { client, heard } of watchers) heard.push(...client.heard());
      };
      for (let step = 0; step < 150; step += 1) {
        const key = ["a", "b"][random.integer(0, 1)] as string;
        const stream = member.streams[random.integer(0, member.streams.length)];
        const one = watchers[random.integer(0, watchers.length)];
        switch (random.integer(0, 9)) {
          case 0: {
            if (watchers.length === 8) break;
            const from = random.integer(0, 2) === 0 ? 0n : BigInt(random.integer(1, Number(member.revision) + 3));
            const client = connect();
            if (random.integer(0, 2) === 0) client.call.room = 60;
            client.watch(key, { startRevision: from });
            watchers.push({ client, key, from, heard: [] });
            break;
          }
          case 1:
            if (random.integer(0, 3) === 0) stream?.break();
            break;
          case 2:
            one?.client.call.drain();
            break;
          case 3:
            await clock.advance(100);
            break;
          case 4:
          case 5:
          case 6:
            member.put(key, String(member.revision + 1n));
            break;
          default:
            stream?.step();
        }
        read();
      }
      for (let round = 0; round < 20; round += 1) {
        await member.settle();
        read();
        for (const { client } of watchers) client.call.drain();
        await clock.advance(1_000);
      }
      for (const { client, key, from, heard } of watchers) {
        const first = from === 0n ? client.createdAt + 1n : from;
        const isMeant = ({ kv }: Event) => (kv?.modRevision ?? 0n) >= first && toLatin1(kv?.key ?? none) === key;
        const events = member.events.filter(isMeant);
        const wanted = events.map(({ kv }) => `${Buffer.from(kv?.value ?? [])}`);
        const got = heard.flatMap((line) => line.slice("0: ".length).split(" ")).filter((word) => /^\d/.test(word));
        expect(got).toEqual(wanted);
      }
      if (!member.isHasty) expect(member.watcherCount).toBeLessThanOrEqual(2);
    });
  }
});

describe("hasReliableProgress", () => {
  it("knows the versions of etcd that do", () => {
    const right = ["3.4.25", "3.5.8", "3.6.0", "3.7.1", "3.10.0"];
    const wrong = ["3.3.27", "3.4.23", "3.5.7", ""];
    expect([...right, ...wrong].filter(hasReliableProgress)).toEqual(right);
  });
});
