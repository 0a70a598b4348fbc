// What a running member states, admits and records. A change of `decisions/` is a change of behaviour.
import { type LogIndex, type MemberId, silentLogger, type Term } from "@quorate/common";
import { LogCompaction } from "@quorate/core/snapshot";
import { emptyFiles, generation, generationFiles, originFiles, snapshot } from "@quorate/core/test/marker-contents";
import { OriginCheck } from "@quorate/features/origin";
import { emptyConfState, type Entry, MemoryLog } from "@quorate/raft";
import { expect, it } from "vitest";
import { loadOrigin } from "../../src/member/load-origin.js";
import { type Case, decisionTables } from "./support/decision-table.js";
import { brief, recordedFiles } from "./support/recorded-files.js";

const clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel: () => {} }) };
const ports = { clock, logger: silentLogger, fatal: (error: Error) => expect.fail(error.message) };
const settle = () => new Promise(setImmediate);

/** Entries 1 to 3 add the members, 4 is the first leader's, and 5 is the first request. */
const entries = [1, 2, 3, 4, 5, 6].map((index): Entry => {
  const data = new Uint8Array(index > 4 ? [index] : []);
  return { index: index as LogIndex, term: (index > 3 ? 2 : 1) as Term, kind: "normal", data };
});

/** The log holds the entries after `base` up to `last`. `commit` is the commit index at the start. */
const logs = {
  joining: { base: 0, last: 0, applied: 0, commit: 0 },
  bootstrapping: { base: 0, last: 0, applied: 0, commit: 3 },
  "term-1": { base: 0, last: 3, applied: 3, commit: 3 },
  elected: { base: 0, last: 5, applied: 4, commit: 3 },
  request: { base: 0, last: 6, applied: 6, commit: 3 },
  replaying: { base: 0, last: 6, applied: 3, commit: 6 },
  "snapshot-1": { base: 3, last: 3, applied: 3, commit: 3 },
  "snapshot-1+request": { base: 3, last: 6, applied: 6, commit: 3 },
  compacted: { base: 5, last: 6, applied: 6, commit: 6 },
};

/** The member itself has the ID 1. */
const memberships: Record<string, Record<"listed" | "started" | "removed", readonly bigint[]>> = {
  "three-unstarted": { listed: [1n, 2n, 3n], started: [], removed: [] },
  "three-started": { listed: [1n, 2n, 3n], started: [1n, 2n, 3n], removed: [] },
  "only-self-started": { listed: [1n, 2n, 3n], started: [1n], removed: [] },
  alone: { listed: [1n], started: [1n], removed: [] },
  "left-alone": { listed: [1n], started: [1n], removed: [2n] },
};

const directories = {
  origin: originFiles,
  generation: generationFiles,
  recovered: emptyFiles,
  migration: { none: undefined, running: "running", finished: "finished" },
  log: logs,
  members: memberships,
};

async function runningMember({ log: shape, members, ...contents }: Case<typeof directories>) {
  const { files, changes } = recordedFiles(import.meta.filename, contents);
  const endings: string[] = [];
  const fatal = (error: Error): void => void endings.push(error.message);
  const recovered = { state: "", entries } as never;
  const origin = await loadOrigin(
    { log: recovered, snapshotRecord: undefined },
    { files, logger: silentLogger, fatal },
  );
  changes.length = 0;
  const log = new MemoryLog({ entries: entries.slice(0, shape.last) });
  if (shape.base > 0) log.compact(shape.base as LogIndex);
  const list = members.listed.map((id) => {
    return { id, name: "", peerURLs: [], isLearner: false, clientURLs: members.started.includes(id) ? ["url"] : [] };
  });
  const membership = {
    list: () => list,
    known: () => list,
    get: (id: bigint) => list.find((member) => member.id === id),
    shouldDisconnect: (id: bigint) => members.removed.includes(id),
  };
  const applied = entries[shape.applied - 1] ?? { index: 0, term: 0 };
  const mvcc = {
    applied,
    durable: applied,
    checkpoint: async () => {},
    bucket: () => new Map(members.removed.map((id) => [`${id}`, ""])),
  };
  const isMigrating = contents.migration === "running";
  const compatibility = { isMigrating, mayRaiseCorruptAlarm: !isMigrating, etcdReleases: [] };
  const state = { member: 1n, cluster: 5n, membership, mvcc, compatibility, alarms: { list: () => [] } };
  const raft = { status: () => ({ commit: shape.commit }), confState: emptyConfState };
  const otherMembers = { ids: members.listed.slice(1), requestAll: async () => [] };
  const parts = { state, log, raft, files, origin, otherMembers };
  const origins = new OriginCheck(parts as never, { name: "m1" }, ports);
  /** @returns the changes of files since the last call. */
  const changed = async (): Promise<string> => {
    await settle();
    return changes.splice(0).join("; ") || "nothing";
  };
  return { ...parts, origins, changed, ending: () => endings[0]?.split(" ")[0] };
}

/** The fields of a claim that describe the data. */
function dataOf(claim: string): string {
  const { started, unstarted, known, isFresh, ...data } = JSON.parse(claim);
  return brief(JSON.stringify(data));
}

it("states and records its origin as recorded", { timeout: 120_000 }, async () => {
  const tables = await decisionTables(directories, async (given) => {
    const { origins, changed } = await runningMember(given);
    origins.applied();
    const afterApply = await changed();
    const claim = origins.claim();
    const { started, unstarted, known, isFresh } = JSON.parse(claim);
    let isServing = false;
    void origins.whenVerified(Promise.resolve()).then(() => {
      isServing = true;
    });
    const afterCatchingUp = await changed();
    origins.stop();
    return {
      "changes of files after apply": afterApply,
      "claim about the data": dataOf(claim),
      "claim about the members": brief(JSON.stringify({ started, unstarted, known })),
      "claims a fresh log": String(isFresh),
      "serves without a word from its peers": String(isServing),
      "changes of files after it has caught up": afterCatchingUp,
      "claim after the stop": dataOf(origins.claim()),
    };
  });
  await expect(tables).toMatchFileSnapshot("decisions/claim.txt");
});

const all = ["1", "2", "3"];
const fresh = { isFresh: true, started: [], unstarted: all, known: all };
const running = { isFresh: false, started: all, unstarted: [], known: all };
const claims = {
  none: undefined,
  empty: { kind: "empty", ...fresh },
  "log-fresh": { kind: "log", ...fresh },
  "log-without-generation": { kind: "log", ...running },
  "log-same": { kind: "log", generation, ...running },
  "log-other": { kind: "log", generation: "222222222222", ...running, started: ["2"], unstarted: ["1", "3"] },
  imported: { kind: "imported", ...running },
  "restored-fresh": { kind: "restored", snapshot, isNew: true, ...fresh },
  "restored-same": { kind: "restored", snapshot, generation, ...running },
  "restored-again": { kind: "restored", snapshot, generation: "222222222222", ...running, started: ["2"] },
  "restored-mixed": { kind: "restored", snapshot, isMixed: true, ...running },
  "other-snapshot": { kind: "restored", snapshot: { digest: "bbbb", revision: 9 }, ...running },
};

const verdicts = {
  "refuse-data": /different data/,
  "refuse-branch": /never added/,
  "refuse-for-now": /applied their logs/,
  "refuse-lost-log": /its log is new/,
};

it("judges a peer's call as recorded", { timeout: 600_000 }, async () => {
  const tables = await decisionTables({ ...directories, claim: claims }, async ({ claim, ...given }) => {
    const { origins, changed, ending } = await runningMember(given);
    const rejection = origins.refusal(2n as MemberId, JSON.stringify(claim));
    origins.applied();
    const verdict = Object.entries(verdicts).find(([, words]) => words.test(rejection ?? ""))?.[0];
    return {
      "verdict on member 2": ending() ?? verdict ?? rejection ?? "no objection",
      "changes of files by the call and the next apply": await changed(),
    };
  });
  await expect(tables).toMatchFileSnapshot("decisions/call.txt");
});

it("compacts the log as recorded", async () => {
  const inputs = {
    origin: originFiles,
    generation: generationFiles,
    log: logs,
    at: { stop: true, "snapshot-count": false },
  };
  const tables = await decisionTables(inputs, async ({ at: isStop, ...given }) => {
    const plain = {
      recovered: undefined,
      migration: undefined,
      members: { listed: [1n, 2n, 3n], started: [1n, 2n, 3n], removed: [] },
    };
    const member = await runningMember({ ...given, ...plain });
    let isRecorded = false;
    const saveSnapshot = (_: unknown, done: () => void): void => {
      isRecorded = true;
      done();
    };
    const wal = { stats: () => ({}), saveSnapshot };
    const parts = {
      ...member,
      wal,
      snapshotRecordIndex: given.log.base,
      compacted: member.log,
      catchUp: { release: () => {} },
    };
    const compaction = new LogCompaction(parts as never, { snapshotCount: 1, catchUpEntries: 1 }, ports);
    member.origins.applied();
    if (isStop) await compaction.drain();
    else compaction.applied(given.log.applied as LogIndex);
    await settle();
    return { "records a snapshot in the log": String(isRecorded) };
  });
  await expect(tables).toMatchFileSnapshot("decisions/compaction.txt");
});
