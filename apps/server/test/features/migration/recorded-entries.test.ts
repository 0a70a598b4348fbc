import { readFileSync } from "node:fs";
import type { MemberId } from "@quorate/common";
import { readConfChange } from "@quorate/core/wire";
import { entryFromEtcd, entryToEtcd, whyFatalToEtcd } from "@quorate/datadir";
import { whyUnsafeProposal } from "@quorate/datadir/internal";
import { EntryExaminer } from "@quorate/features/migration";
import { RaftpbEntry } from "@quorate/proto";
import { decodeConfChange, type Entry, MemoryLog, RaftNode } from "@quorate/raft";
import {
  applyConfChange,
  applyRequest,
  EtcdCompatibility,
  decodeMemberChanges,
  encodeV2Attributes,
  identityOfEntry,
  viewEntry,
} from "@quorate/state-machine";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { ClusterHarness } from "../../support/cluster-harness.js";

/** These entries are small, so none takes more than one step. */
function applyAtOnce(...given: Parameters<typeof applyRequest>) {
  const outcome = applyRequest(...given);
  if ("kind" in outcome) return outcome;
  const step = outcome.next();
  return step.done === true ? step.value : expect.fail("a small entry takes several steps");
}

type Recording = Readonly<{
  ids: Record<"leader" | "follower" | "recorder", string>;
  entries: readonly {
    index: number;
    term: number;
    as: string;
    hex?: string;
    by?: string;
    decoded?: Record<string, string>;
  }[];
  login: { entry_index: number; token: string };
  snapshot: { hashkv: { hash: number; compact_revision: number; revision: number }; v2_values: Record<string, string> };
}>;

const read = (release: string): Recording =>
  JSON.parse(
    readFileSync(
      new URL(`../../../../../packages/features/test/testdata/etcd-${release}.json`, import.meta.url),
      "utf8",
    ),
  );

const entriesOf = ({ entries }: Recording): RaftpbEntry[] =>
  entries.map(({ index, term, as, hex }) => ({
    Index: BigInt(index),
    Term: BigInt(term),
    Type: as === "raftpb.ConfChange" ? 1 : 0,
    Data: hex ? Buffer.from(hex, "hex") : undefined,
  }));

/** The state of a member that has joined and has no entry yet, and a way to apply entries to it. */
async function joiner(release: string) {
  const id = 1n as MemberId;
  const harness = new ClusterHarness({ members: 1, options: { isJoining: true, initialMembers: [] } });
  onTestFinished(() => harness.dispose());
  await harness.cluster.finished(harness.cluster.start(id));
  const found = harness.member(id).state;
  const stored = { record: { etcdReleases: [release] }, save: () => {} };
  const state = { ...found, compatibility: new EtcdCompatibility(found.membership, found.mvcc, stored) };
  const confState = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const ports = { random: new SimulatedRandom(1), log: new MemoryLog({ entries: [] }) };
  const raft = new RaftNode({ id, start: { kind: "restart", hardState: undefined, confState } }, ports);
  const watch = new EntryExaminer(state, { error: (message) => expect.fail(message) });
  const apply = (entry: Entry): string => {
    const { kind, data, term } = entry;
    const index = (state.mvcc.applied.index + 1) as Entry["index"];
    expect(watch.examine(entry)).toBeUndefined();
    const context = { index, term, nowMs: 0, isAwaited: false, isReplay: false, identity: undefined };
    if (kind !== "normal")
      return applyConfChange(state, raft, readConfChange(decodeConfChange(kind, data)).change, context).kind;
    const view = viewEntry(data);
    const identity = view.authRevision === 0 ? undefined : identityOfEntry(data, view);
    const outcome = data.length === 0 ? undefined : applyAtOnce(state, data, view, { ...context, identity });
    if (outcome?.kind !== "done") state.mvcc.markApplied({ index, term });
    return outcome?.kind ?? "done";
  };
  return { state, apply, cluster: harness.cluster };
}

describe.each(["3.4.23", "3.5.33", "3.6.14", "3.7.1"])("the recorded log of etcd %s", (release) => {
  const recording = read(release);
  const minor = Number(release.split(".")[1]);

  it("is translated back to the same bytes, and is accepted as proposals", () => {
    for (const entry of entriesOf(recording)) {
      const own = entryFromEtcd(entry);
      expect(RaftpbEntry.encode(entryToEtcd(own))).toEqual(RaftpbEntry.encode(entry));
      if (own.kind === "normal") expect(whyUnsafeProposal(own.data, minor)).toBeUndefined();
    }
  });

  it("gives etcd's hash, token, members and version", async () => {
    const { state, apply, cluster } = await joiner(release);
    const entries = entriesOf(recording).map(entryFromEtcd);
    for (const entry of entries.slice(0, -5)) {
      apply(entry);
      if (entry.index !== recording.login.entry_index) continue;
      expect(state.auth.identify(recording.login.token)?.user).toBe("root");
      expect(recording.login.token.endsWith(`.${entry.index - state.compatibility.tokenIndexOffset}`)).toBe(true);
    }
    const { hashkv, v2_values: values } = recording.snapshot;
    expect(await cluster.finished(state.mvcc.hashKv(undefined))).toMatchObject({
      hash: hashkv.hash,
      compactRevision: hashkv.compact_revision,
      hashRevision: hashkv.revision,
    });
    expect(state.membership.clusterVersion).toBe(values["/0/version"]);
    expect(state.membership.list()).toHaveLength(3);
    for (const { id, ...member } of state.membership.list()) {
      const part = (name: string): object => JSON.parse(values[`/0/members/${id.toString(16)}/${name}`] ?? "");
      expect(member).toEqual({ isLearner: false, ...part("attributes"), ...part("raftAttributes") });
    }
    expect(state.lessor.records()).toMatchObject([{ id: 7n, remainingTtlSeconds: 300 }]);
    expect(entries.slice(-5).map(apply)).toEqual(["done", "refused", "done", "done", "done"]);
  });

  it("has its second learner refused", async () => {
    const { apply } = await joiner(release);
    const entries = entriesOf(recording).map(entryFromEtcd);
    for (const entry of entries.slice(0, 8)) apply(entry);
    expect(apply(entries.at(-2) as Entry)).toBe("refused");
  });
});

describe("a member's attributes for etcd 3.4", () => {
  it("are the bytes that etcd writes, and are fatal to 3.7 only", () => {
    const recorded = read("3.4.23").entries.find(({ decoded, by }) => decoded?.Path?.endsWith("/attributes") && !by);
    const { ID = "", Path = "", Val = "" } = recorded?.decoded ?? {};
    const id = { proposer: Number(BigInt(ID) >> 48n), serial: Number(BigInt.asUintN(48, BigInt(ID))) };
    const entry = encodeV2Attributes(BigInt(`0x${Path.split("/")[3]}`) as MemberId, JSON.parse(Val), id);
    expect(Buffer.from(entry).toString("hex")).toBe(recorded?.hex);
    expect([4, 5, 6, 7].filter((minor) => whyFatalToEtcd(entry, minor) !== undefined)).toEqual([7]);
  });
});

describe("corrupted recorded entries", () => {
  const seed = Number(process.env.SEED ?? 1);

  it(`are refused with an error, or can be read and applied (SEED=${seed})`, async () => {
    const random = new SimulatedRandom(seed);
    const { state } = await joiner("3.7.1");
    const samples = ["3.4.23", "3.7.1"].flatMap((release) => entriesOf(read(release))).filter(({ Data }) => Data);
    const counts = { accepted: 0, refused: 0 };
    for (let run = 0; run < 10_000; run++) {
      const sample = samples[random.integer(0, samples.length - 1)] as RaftpbEntry;
      const bytes = [...(sample.Data ?? [])];
      for (let edits = random.integer(1, 3); edits > 0; edits--) {
        const inserted = Array.from({ length: random.integer(0, 1) }, () => random.integer(0, 255));
        bytes.splice(random.integer(0, bytes.length), inserted.length || random.integer(0, 2), ...inserted);
      }
      const Data = Uint8Array.from(bytes);
      let entry: Entry;
      try {
        entry = entryFromEtcd({ ...sample, Data });
      } catch (error) {
        expect(error).toMatchObject({ fault: { code: "datadir/untranslatable" } });
        counts.refused++;
        continue;
      }
      if (entry.kind === "normal" && whyUnsafeProposal(Data) !== undefined) {
        counts.refused++;
        continue;
      }
      counts.accepted++;
      expect(Buffer.compare(entryToEtcd(entry).Data ?? new Uint8Array(0), Data)).toBe(0);
      if (entry.kind !== "normal") decodeMemberChanges(readConfChange(decodeConfChange(entry.kind, entry.data)).change);
      // Plain passwords are left out: each would take a round of bcrypt.
      else if (Data.length > 0 && viewEntry(Data).field < 1100) {
        const place = { index: (state.mvcc.applied.index + 1) as Entry["index"], term: 1 as Entry["term"] };
        const context = { ...place, nowMs: 0, isAwaited: false, isReplay: false, identity: undefined };
        if (applyAtOnce(state, Data, viewEntry(Data), context).kind === "refused") state.mvcc.markApplied(place);
      }
    }
    expect(Math.min(counts.accepted, counts.refused)).toBeGreaterThan(500);
  });
});
