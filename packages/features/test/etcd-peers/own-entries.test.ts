import type { LogIndex, MemberId, Term } from "@quorate/common";
import { readConfChange, stampConfChange } from "@quorate/core/wire";
import { entryFromEtcd, entryToEtcd, whyFatalToEtcd } from "@quorate/datadir";
import { InternalRaftRequest, RaftpbConfChange, RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import { decodeConfChange, type Entry } from "@quorate/raft";
import { encodeConfChange } from "@quorate/raft/internal";
import {
  decodeMemberChanges,
  encodeEntry,
  encodeMemberChange,
  EntryField,
  type MemberChange,
} from "@quorate/state-machine";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

const seed = Number(process.env.SEED ?? 1);
const place = { index: 9 as LogIndex, term: 2 as Term };
const untranslatable = expect.objectContaining({ fault: expect.objectContaining({ code: "datadir/untranslatable" }) });

const id = fc.bigInt({ min: 1n, max: 2n ** 64n - 1n }) as fc.Arbitrary<MemberId>;
const recordOf = (isLearner: fc.Arbitrary<boolean>) =>
  fc.record({
    id,
    name: fc.string(),
    peerURLs: fc.array(fc.webUrl(), { minLength: 1 }),
    clientURLs: fc.constant([]),
    isLearner,
  });
const changes: fc.Arbitrary<MemberChange> = fc.oneof(
  fc.record({ kind: fc.constant("add" as const), record: recordOf(fc.boolean()), learnersMax: fc.nat(5) }),
  fc.record({ kind: fc.constant("update" as const), record: recordOf(fc.constant(false)) }),
  fc.record({ kind: fc.constantFrom("remove" as const, "promote" as const), id }),
);
const requestIds = fc.record({ proposer: fc.nat(0xffff), serial: fc.integer({ min: 1, max: 2 ** 48 - 1 }) });

describe("Quorate's entries that are sent to etcd", () => {
  it("keep a membership change and its request ID, with the exact member ID in etcd's context", async () => {
    await fc.assert(
      fc.property(changes, requestIds, (change, requestId) => {
        const data = encodeConfChange(stampConfChange(encodeMemberChange(change), requestId));
        const sent = entryToEtcd({ ...place, kind: "conf-change", data });
        const { nodeId, context = new Uint8Array(0) } = RaftpbConfChange.decode(sent.Data as Uint8Array);
        expect(Buffer.from(context).toString().split(",")[0]).toBe(change.kind === "remove" ? "" : `{"id":${nodeId}`);
        const back = readConfChange(decodeConfChange("conf-change", entryFromEtcd(sent).data));
        expect([back.id, decodeMemberChanges(back.change)]).toEqual([requestId, [change]]);
      }),
      { seed, numRuns: 200 },
    );
  });

  it("are rejected if they would crash etcd", () => {
    const normal = (data: Uint8Array): Entry => ({ ...place, kind: "normal", data });
    const joint = encodeConfChange({ version: 2, transition: "auto", changes: [], context: new Uint8Array(0) });
    for (const entry of [
      normal(encodeEntry(EntryField.leaseWork, new Uint8Array(0), { proposer: 1, serial: 1 })),
      normal(InternalRaftRequest.encode({ clusterVersionSet: { ver: "3.7.0" } })),
      normal(Uint8Array.of(0x22, 0x05)),
      { ...place, kind: "conf-change-v2", data: joint } as const,
    ]) {
      expect(() => entryToEtcd(entry)).toThrow(untranslatable);
    }
    expect(() => entryFromEtcd(RaftpbEntry.create({ Type: RaftpbEntryType.EntryConfChangeV2 }))).toThrow(
      untranslatable,
    );
  });

  it("are known to be fatal to 3.4 where 3.5 added them", () => {
    const fatalTo = (minor: number) =>
      Object.values(EntryField).filter((field) =>
        whyFatalToEtcd(encodeEntry(field, new Uint8Array(0), { proposer: 1, serial: 1 }), minor),
      );
    expect(fatalTo(4)).toEqual([2, 1013, 1300, 1301, 1302, 9900, 20000, 20001]);
    expect(fatalTo(7)).toEqual([2, 20000, 20001]);
  });
});
