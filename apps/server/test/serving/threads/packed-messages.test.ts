import type { LeaseId, MemberId, Revision } from "@quorate/common";
import { type FromCore, serviceCauses, ServiceLevel, type ToCore } from "@quorate/core/contract";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ResponsePacker, readResponses } from "../../../src/serving/threads/packed-responses.js";
import { RequestPacker, RequestUnpacker } from "../../../src/serving/threads/packed-requests.js";

const serial = fc.integer({ min: 0, max: 2 ** 48 - 1 });
const bytes = fc.uint8Array({ maxLength: 300 });
const text = fc.string({ unit: "grapheme", maxLength: 40 });
const revision = fc.option(
  fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }).map((value) => value as Revision),
  {
    nil: undefined,
  },
);
const caller = fc.oneof(
  fc.record({ token: fc.option(text, { nil: undefined }), certificateName: fc.constant(undefined) }),
  fc.record({ token: fc.constant(undefined), certificateName: text }),
);
const trace = fc.option(
  fc.record({ traceId: fc.constant("a".repeat(32)), spanId: fc.constant("b".repeat(16)), traceFlags: fc.nat(255) }),
  { nil: undefined },
);
const range = fc.oneof(
  fc.record({ kind: fc.constant("key" as const), key: bytes }),
  fc.record({ kind: fc.constant("span" as const), start: bytes, end: fc.option(bytes, { nil: undefined }) }),
);
const sort = fc.record({
  order: fc.constantFrom("none", "ascend", "descend"),
  target: fc.constantFrom("key", "version", "create", "mod", "value"),
});
const flags = { keysOnly: fc.boolean(), countOnly: fc.boolean() };
const filters = { minMod: revision, maxMod: revision, minCreate: revision, maxCreate: revision };
const query = fc.record({ range, revision, limit: revision, sort, ...flags, ...filters });
const kind = <Kind extends string>(name: Kind) => fc.constant(name);

const lease = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map((id) => id as LeaseId);

const request: fc.Arbitrary<ToCore> = fc.oneof(
  fc.record({
    kind: kind("propose"),
    serial,
    caller,
    entry: bytes,
    trace,
    client: fc.option(text, { nil: undefined }),
  }),
  fc.record({ kind: kind("range"), serial, caller, query, serializable: fc.boolean(), trace }),
  fc.record({
    kind: kind("read-txn"),
    serial,
    caller,
    request: bytes,
    serializable: fc.boolean(),
    newestRevision: revision,
    trace,
  }),
  fc.record({ kind: kind("lease-renew"), serial, caller, lease }),
  fc.record({
    kind: kind("replica-changes"),
    serial,
    serializable: fc.boolean(),
    replicaState: fc.record({ file: fc.integer({ min: -1, max: 99 }), flushedRowId: serial, lastRowId: serial }),
  }),
  fc.record({ kind: kind("pull"), serial }),
  fc.record({ kind: kind("watch-drained"), stream: serial, bytes: fc.nat() }),
  fc.record({ kind: kind("watch-request"), stream: serial, request: bytes, trace }),
  fc.record({ kind: kind("login"), serial, user: text, password: text }),
);

const response: fc.Arbitrary<FromCore> = fc.oneof(
  fc.record({ kind: kind("reply"), serial, parts: fc.tuple(bytes) }),
  fc.record({ kind: kind("chunk"), serial, parts: fc.tuple(bytes), last: fc.boolean() }),
  fc.record({ kind: kind("watch"), stream: serial, parts: fc.tuple(bytes) }),
  fc.record({ kind: kind("fail"), serial, fault: fc.constant({ code: "server/empty-key" as const }) }),
  fc.record({
    kind: kind("state"),
    state: fc.record({
      leader: fc.option(
        fc.bigInt({ min: 1n, max: 2n ** 64n - 1n }).map((id) => id as MemberId),
        { nil: undefined },
      ),
      isLearner: fc.boolean(),
      isAuthEnabled: fc.boolean(),
      databaseBytes: fc.maxSafeNat(),
      quotaBytes: fc.option(fc.maxSafeNat(), { nil: undefined }),
      applyBacklog: fc.nat(),
      hasFreeSpace: fc.boolean(),
      hasMemoryPressure: fc.boolean(),
      isImpaired: fc.boolean(),
      hasMemory: fc.boolean(),
      service: fc.record({
        level: fc.constantFrom(...Object.values(ServiceLevel)),
        cause: fc.constantFrom(...serviceCauses),
        endsLeaderStreams: fc.boolean(),
      }),
    }),
  }),
);

/** Packs of several messages each. */
const packs = <T>(message: fc.Arbitrary<T>) =>
  fc.array(fc.array(message, { minLength: 1, maxLength: 8 }), { maxLength: 4 });

describe("messages between threads", () => {
  it("keep a field of a range query that the short form does not know", () => {
    const query = {
      range: { kind: "key", key: Uint8Array.of(1) },
      sort: { order: "none", target: "key" },
      minVersion: 2,
    };
    const packer = new RequestPacker();
    packer.add({ kind: "range", serial: 1, caller: {}, query, serializable: false } as unknown as ToCore);
    const read: ToCore[] = [];
    new RequestUnpacker().read(packer.take(), (request) => read.push(request));
    expect(read).toMatchObject([{ query: { minVersion: 2 } }]);
  });

  it("say to the core what the front has said", async () => {
    await fc.assert(
      fc.property(packs(request), (all) => {
        const packer = new RequestPacker();
        const unpacker = new RequestUnpacker();
        for (const messages of all) {
          for (const message of messages) packer.add(message);
          const read: ToCore[] = [];
          unpacker.read(packer.take(), (request) => read.push(request));
          expect(read).toEqual(messages);
          expect(packer.isEmpty).toBe(true);
        }
      }),
    );
  });

  it("say to the front what the core has said", async () => {
    await fc.assert(
      fc.property(packs(response), (all) => {
        const packer = new ResponsePacker();
        for (const messages of all) {
          for (const message of messages) packer.add(message);
          const read: FromCore[] = [];
          readResponses(packer.onMessage(), (message) => read.push(message));
          expect(read).toEqual(messages);
        }
      }),
    );
  });

  it("join the parts of an answer, and carry what is larger than their usual room", () => {
    const packer = new ResponsePacker();
    const large = new Uint8Array(3_000_000).fill(7);
    packer.add({ kind: "reply", serial: 1, parts: [Uint8Array.of(1), large, Uint8Array.of(2)] });
    packer.add({ kind: "reply", serial: 2, parts: [] });
    const read: FromCore[] = [];
    readResponses(packer.onMessage(), (message) => read.push(message));
    const whole = Buffer.concat([Uint8Array.of(1), large, Uint8Array.of(2)]);
    const [first, second] = read as Extract<FromCore, { kind: "reply" }>[];
    expect([first?.parts.length, Buffer.compare(first?.parts[0] as Uint8Array, whole)]).toEqual([1, 0]);
    expect(second).toEqual({ kind: "reply", serial: 2, parts: [new Uint8Array(0)] });
  });

  it("keep the names of many clients apart", () => {
    const packer = new RequestPacker();
    const unpacker = new RequestUnpacker();
    const caller = { token: undefined, certificateName: undefined };
    const send = (client: string): string | undefined => {
      packer.add({ kind: "propose", serial: 1, caller, entry: Uint8Array.of(1), trace: undefined, client });
      let heard: ToCore | undefined;
      unpacker.read(packer.take(), (request) => {
        heard = request;
      });
      return heard?.kind === "propose" ? heard.client : undefined;
    };
    for (let count = 0; count < 10_000; count++) {
      const client = `10.0.0.${count % 5000}\nprogram`;
      expect(send(client)).toBe(client);
      expect(send("usual")).toBe("usual");
    }
  });
});
