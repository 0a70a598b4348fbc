import { Access as Permission, AuthStore, SimpleTokens } from "@quorate/auth";
import { type ClusterId, type LogIndex, type MemberId, type Revision, silentLogger } from "@quorate/common";
import { Lessor } from "@quorate/lease";
import type { RangeQuery } from "@quorate/mvcc";
import { type RangeResponse, RangeStreamResponse, TxnRequest } from "@quorate/proto";
import { loadState } from "@quorate/state-machine";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it, vi } from "vitest";
import { Access } from "../../src/access/access.js";
import { ResponseHeaders } from "../../src/contract/response-headers.js";
import { ReadIndexQueue } from "../../src/lead/read-index-queue.js";
import { Reads } from "../../src/read/reads.js";
import { Flows } from "../../src/schedule/flows.js";
import { ReadSpans } from "../../src/tracing/read-spans.js";
import { buildResponses, everything, nothingHeld } from "../support/response-rig.js";

const kinds = ["range", "range-stream", "read-txn"] as const;
const valuesOf = (response?: RangeResponse) => response?.kvs.map(({ value }) => Buffer.from(value).toString());

/** The reads of a follower that has applied one entry, at revision 2. The caller ann may read all keys. */
function build(keys = 1) {
  const rig = buildResponses();
  const { mvcc, clock, responses, requests, scheduler } = rig;
  const values = rig.fill(keys);
  const auth = new AuthStore({ tokens: new SimpleTokens({}, { clock }) });
  const state = loadState({ cluster: 7n as ClusterId, member: 1n as MemberId, mvcc, lessor: new Lessor(), auth });
  for (const name of ["root", "ann"]) {
    auth.addUser(name, undefined);
    auth.addRole(name);
    auth.grantRole(name, name);
  }
  auth.grantPermission("ann", { access: Permission.read, range: everything });
  auth.enable();
  const progress = {
    halt: undefined as unknown,
    get applied() {
      return mvcc.applied;
    },
  };
  const observe = { readIndexSlow: () => {}, readIndexFailed: () => {}, rangeServed: () => {} };
  const ports = { ...rig.ports, observe, logger: silentLogger, random: new SimulatedRandom(1) };
  const contexts: Uint8Array[] = [];
  const queue = new ReadIndexQueue(
    {
      raft: { singleVoterReadIndex: undefined },
      inputQueue: { stepNow: (input) => void (input?.kind === "read-index" && contexts.push(input.context)) },
      progress,
    },
    ports,
  );
  const reads = new Reads(
    {
      ...{ state, requests, responses, scheduler, readIndexQueue: queue, progress: progress as never },
      headers: new ResponseHeaders({ state, progress }),
      access: new Access(state, () => expect.unreachable()),
      spans: new ReadSpans(ports),
      stages: { served: () => {} } as never,
      flows: new Flows(),
    },
    { limits: { requestBytesMax: 50_000 } } as never,
    ports as never,
  );
  /** Sends request 1, which reads all keys. */
  const read = (kind: (typeof kinds)[number], { serializable = false, revision = 0 } = {}): void => {
    const caller = { token: undefined, certificateName: "ann" };
    const query: RangeQuery = { range: everything, revision: (revision || undefined) as Revision | undefined };
    const common = { serial: 1, caller, serializable, trace: undefined };
    if (kind !== "read-txn") return reads.handle({ ...common, kind, query });
    const value = { key: Buffer.from("\0"), rangeEnd: Buffer.from("\0"), revision: BigInt(revision) };
    const request = TxnRequest.encode({ success: [{ request: { kind: "requestRange", value } }] } as never);
    reads.handle({ ...common, kind, request, newestRevision: query.revision });
  };
  /** The leader responds to the ReadIndex request. */
  const confirm = async (index: number): Promise<void> => {
    await clock.advance(1);
    queue.handleReadState({ context: contexts.at(-1) as Uint8Array, index: index as LogIndex });
    await clock.advance(1);
  };
  const applyNext = async (): Promise<void> => {
    rig.fill(keys, "new");
    queue.applied();
    await clock.advance(1);
  };
  const revoke = () => auth.revokeRole("ann", "ann");
  return { ...rig, values, reads, queue, progress, read, confirm, applyNext, revoke, call: rig.received(1) };
}

describe.each(kinds)("a %s", (kind) => {
  it("is served without a ReadIndex if it is serializable", () => {
    const { read, call, held } = build();
    read(kind, { serializable: true, revision: 2 });
    expect([call.outcome, String(call.messages), held()]).toEqual(["done", expect.stringMatching("old"), nothingHeld]);
  });

  it.each([
    ["is linearizable", {}],
    ["names a revision that is not applied here yet", { serializable: true, revision: 3 }],
  ])("waits until the ReadIndex is applied if it %s", async (_, options) => {
    const { read, confirm, applyNext, call, clock } = build();
    read(kind, options);
    await confirm(2);
    expect(call.outcome).toBeUndefined();
    await applyNext();
    await clock.advance(2000);
    expect([call.outcome, String(call.messages)]).toEqual(["done", expect.stringMatching("new k000")]);
  });

  it("of a future revision fails after a second without a leader, if it is serializable", async () => {
    const { read, call, clock, queue, held } = build();
    read(kind, { serializable: true, revision: 3 });
    await clock.advance(999);
    expect(call.outcome).toBeUndefined();
    await clock.advance(2);
    expect([call.outcome, queue.size, held()]).toEqual(["mvcc/future-revision", 0, nothingHeld]);
  });

  it("is denied if the permission is revoked while it waits for the ReadIndex", async () => {
    const { read, confirm, revoke, call } = build();
    read(kind);
    revoke();
    await confirm(1);
    expect(call).toEqual({ outcome: "auth/permission-denied", messages: [] });
  });

  it("sends nothing more if the permission is revoked while it reads many keys", async () => {
    const { read, revoke, call, clock, readToEnd, held } = build(100);
    const isStream = kind === "range-stream";
    read(kind, { serializable: true });
    if (isStream) await clock.runUntil(() => call.messages.length > 0);
    revoke();
    await readToEnd(1);
    expect([call.outcome, call.messages.length]).toEqual(
      isStream ? ["auth/permission-denied", 1] : ["auth/old-revision", 0],
    );
    expect(held()).toEqual(nothingHeld);
  });
});

describe("a read that waits for a ReadIndex", () => {
  it.each([
    ["cancel", undefined],
    ["timeOut", "server/timed-out"],
  ] as const)("leaves the queue at %s, and is never served", async (end, outcome) => {
    const { read, reads, queue, clock, confirm, call } = build();
    read("range");
    await clock.advance(1);
    expect([reads[end](1), reads[end](1), queue.size]).toEqual([true, false, 0]);
    await confirm(1);
    expect(call).toEqual({ outcome, messages: [] });
  });

  it("fails once at a leader change, also if it names a future revision", async () => {
    const { read, queue, clock, call } = build();
    read("range", { serializable: true, revision: 3 });
    await clock.advance(1);
    queue.leaderChanged();
    await clock.advance(2000);
    expect(call.outcome).toBe("server/leader-changed");
  });

  it("is rejected if 100,000 others wait", () => {
    const { read, queue, call } = build();
    vi.spyOn(queue, "size", "get").mockReturnValue(100_000);
    read("range");
    expect(call.outcome).toBe("server/too-many-requests");
  });

  it("is rejected if the member has found its data corrupt meanwhile", async () => {
    const { read, progress, confirm, call } = build();
    read("range");
    progress.halt = { rejectsReads: true, fault: { code: "server/corrupt" } };
    await confirm(1);
    expect(call.outcome).toBe("server/corrupt");
  });
});

describe("a range stream", () => {
  it("sends growing chunks of one revision, with the header and the count only in the last", async () => {
    const { read, clock, call, fill, readToEnd, values, held } = build(150);
    read("range-stream", { serializable: true });
    await clock.runUntil(() => call.messages.length > 0);
    fill(200, "new");
    const chunks = (await readToEnd(1)).messages.map((bytes) => RangeStreamResponse.decode(bytes).rangeResponse);
    expect(chunks.flatMap(valuesOf)).toEqual(values);
    expect(chunks.map((chunk) => [chunk?.kvs.length, chunk?.header?.revision, chunk?.count])).toEqual([
      ...[10, 20, 40, 40].map((keys) => [keys, undefined, 0n]),
      [40, 2n, 150n],
    ]);
    expect(held()).toEqual(nothingHeld);
  });

  it("releases its memory and snapshot when it is cancelled", async () => {
    const { read, clock, call, requests, held } = build(100);
    read("range-stream", { serializable: true });
    await clock.runUntil(() => call.messages.length > 0);
    expect(held()).toEqual({ bytes: expect.toSatisfy((bytes) => bytes > 0), fileUses: ["reader"] });
    requests.cancel(1);
    expect(held()).toEqual(nothingHeld);
  });
});
