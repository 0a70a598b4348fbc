import { type MemberId, PeerError } from "@quorate/common";
import { decodeStatement, encodeStatement, isConflict, type OriginStatement } from "@quorate/core/origin";
import { OtherMembers, PeerRequestKind } from "@quorate/core/peers";
import { HashKVRequest, HashKVResponse } from "@quorate/proto";
import { MemberCondition } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { compareData } from "../../src/origin/compare-data.js";

const restored = (digest: string, isMixed = false): OriginStatement => ({
  kind: "restored",
  snapshot: { digest, revision: 7 },
  isMixed,
  isNew: false,
});

describe("isConflict", () => {
  it.each<[string, OriginStatement, OriginStatement, boolean]>([
    ["the same snapshot", restored("a"), restored("a", true), false],
    ["other content at the same revision", restored("a"), restored("b"), true],
    ["other snapshots in a mixed cluster", restored("a", true), restored("b", true), true],
    ["a member with its earlier data", restored("a"), { kind: "log" }, true],
    [
      "an earlier restore of the same snapshot",
      { ...restored("a"), generation: "1" },
      { ...restored("a"), generation: "2" },
      true,
    ],
    ["a member that starts late", { ...restored("a"), generation: "1" }, restored("a"), false],
    ["an imported member", restored("a"), { kind: "imported" }, true],
    ["a joining member", restored("a"), { kind: "empty" }, false],
    ["a member that was upgraded after the restore", restored("a", true), { kind: "log" }, false],
    ["a member that joined an imported cluster", { kind: "imported" }, { kind: "log" }, false],
  ])("judges %s alike on both sides", (_, a, b, wanted) => {
    expect([isConflict(a, b), isConflict(b, a)]).toEqual([wanted, wanted]);
  });
});

describe("decodeStatement", () => {
  it("reads what was written, and nothing that is malformed or unknown", () => {
    expect(decodeStatement(encodeStatement(restored("ab")))).toEqual(restored("ab"));
    for (const text of [undefined, "", "7", "null", '{"kind":"later"}', '{"kind":"restored"}']) {
      expect(decodeStatement(text)).toBeUndefined();
    }
  });
});

/** A member that has applied `index` entries. Each letter of `history` is a revision, from 2 on. */
type Side = Readonly<{ index: number; history: string; compacted?: number }>;

const hashOf = ({ history }: Side, revision: number): number =>
  Number.parseInt(`1${history.slice(0, revision - 1)}`, 36);

/** @param caughtUp this member once it has applied what the peer has. */
function compare(own: Side, theirs: Side | undefined, caughtUp: Side = own) {
  let side = own;
  const peer = 2n as MemberId;
  const ask = async (_to: MemberId, request: Uint8Array): Promise<Uint8Array> => {
    if (theirs === undefined) throw new PeerError({ code: "peer/unreachable", member: peer, reason: "no link" });
    if (request[0] === PeerRequestKind.condition) return MemberCondition.encode({ appliedIndex: BigInt(theirs.index) });
    const revision = Number(HashKVRequest.decode(request.subarray(1)).revision);
    if (revision > theirs.history.length + 1) {
      throw new PeerError({ code: "peer/refused", member: peer, reason: "mvcc/future-revision" });
    }
    return HashKVResponse.encode({ hash: hashOf(theirs, revision), compactRevision: BigInt(theirs.compacted ?? -1) });
  };
  const clock = { monotonicMs: () => 0, after: (_ms: number, run: () => void) => run() };
  const mvcc = {
    get revision() {
      return side.history.length + 1;
    },
    get applied() {
      return { index: side.index };
    },
    compactedRevision: own.compacted,
    hashKv: async (revision: number) => ({ hash: hashOf(side, revision), compactRevision: side.compacted }),
  };
  const whenApplied = (index: number, _ms: number, run: (isApplied: boolean) => void): void => {
    side = caughtUp;
    run(side.index >= index);
  };
  const otherMembers = new OtherMembers({} as never, { clock, network: { ask } } as never);
  return compareData(peer, { mvcc, progress: { whenApplied }, otherMembers, clock } as never);
}

describe("compareData", () => {
  const own = { index: 9, history: "ab" };

  it.each<[string, Side | undefined, Side, string]>([
    ["the same history", own, own, "equal"],
    ["other content at the same revision", { ...own, history: "ax" }, own, "different"],
    ["an older snapshot", { ...own, history: "a" }, own, "different"],
    ["a newer snapshot", { ...own, history: "abc" }, own, "different"],
    ["another compaction", { ...own, compacted: 2 }, own, "different"],
    ["a peer that is one write ahead", { index: 10, history: "abw" }, { index: 10, history: "abw" }, "equal"],
    ["a newer snapshot under writes", { index: 10, history: "abcw" }, { index: 10, history: "abw" }, "different"],
    ["a peer that has just compacted", { index: 10, history: "ab", compacted: 2 }, own, "unknown"],
    ["a peer that lags", { index: 8, history: "a" }, own, "unknown"],
    ["a peer that this member does not catch up with", { index: 10, history: "abw" }, own, "unknown"],
    ["a peer that is down", undefined, own, "unknown"],
  ])("judges %s", async (_, theirs, caughtUp, wanted) => {
    expect(await compare(own, theirs, caughtUp)).toBe(wanted);
  });
});
