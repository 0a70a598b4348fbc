// What a member concludes from its data directory before it runs. A change of `decisions/` is a change of behaviour.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type LogIndex,
  type MemberId,
  type PeerReceiver,
  RealClock,
  silentLogger,
  silentMeter,
  type Term,
} from "@quorate/common";
import type { OriginChecker } from "@quorate/common/internal";
import {
  emptyFiles,
  generation,
  generationFiles,
  logOriginFiles,
  originFiles,
  snapshot,
} from "@quorate/core/test/marker-contents";
import { buildOwnDatabase, encodeMark, type LogMark } from "@quorate/datadir";
import { confStateOf, encodeOrigin } from "@quorate/datadir/internal";
import { Metadata } from "@quorate/proto";
import { encodeEntry, encodeHardState } from "@quorate/raft";
import { openWal } from "@quorate/wal";
import { RealDisk } from "@quorate/wal/internal";
import { afterAll, beforeAll, expect, it } from "vitest";
import { loadOrigin } from "../../src/member/load-origin.js";
import { askPeers } from "../../src/lifecycle/start/ask-peers.js";
import { inspectLog, isRestored } from "../../src/lifecycle/start/inspect.js";
import { PeerRepair } from "../../src/lifecycle/start/peer-repair.js";
import { decisionTables } from "./support/decision-table.js";
import { brief, recordedFiles } from "./support/recorded-files.js";

const root = mkdtempSync(join(tmpdir(), "origin-"));
const ports = { logger: silentLogger, clock: new RealClock(), logDisk: new RealDisk(), fatal: () => {} };
const membersOf = (isNamed: boolean) =>
  [1n, 2n, 3n].map((id) => {
    const names = { name: isNamed ? `m${id}` : "", peerURLs: [`http://m${id}`], clientURLs: [] };
    return { id: id as MemberId, isLearner: false, ...names };
  });
const markAt = (index: number, term: number): LogMark => ({
  index: index as LogIndex,
  term: term as Term,
  confState: confStateOf(membersOf(true)),
});

const stores = {
  "before-election": { applied: markAt(3, 1), isNamed: false, hasData: false },
  "restored-empty": { applied: markAt(3, 1), isNamed: true, hasData: false },
  restored: { applied: markAt(3, 1), isNamed: true, hasData: true },
  "has-run": { applied: markAt(9, 2), isNamed: true, hasData: true },
};
const logs = {
  "no-entries": { mark: undefined, terms: [] },
  "term-1": { mark: undefined, terms: [1, 1, 1] },
  "term-2": { mark: undefined, terms: [1, 1, 1, 2] },
  "snapshot-1": { mark: markAt(3, 1), terms: [] },
  "snapshot-1+term-1": { mark: markAt(3, 1), terms: [1] },
  "snapshot-1+term-2": { mark: markAt(3, 1), terms: [2] },
  "snapshot-2": { mark: markAt(9, 2), terms: [] },
  "snapshot-2+term-2": { mark: markAt(9, 2), terms: [2] },
};
const pathsOf = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, join(root, name)]));
const databases = pathsOf(["none", "corrupt", ...Object.keys(stores)]);

beforeAll(async () => {
  writeFileSync(join(root, "corrupt"), "not a database");
  for (const [name, { applied, isNamed, hasData }] of Object.entries(stores)) {
    const membership = { members: membersOf(isNamed), removed: [] };
    const options = { applied, membership, bumpRevision: hasData ? 5 : undefined };
    buildOwnDatabase({ names: [], entries: () => [] }, { from: name, to: join(root, name) }, options);
  }
  for (const [name, { mark, terms }] of Object.entries(logs)) {
    const metadata = Metadata.encode({ NodeID: 1n, ClusterID: 5n });
    const walPorts = { ...ports, disk: ports.logDisk, meter: silentMeter };
    const { wal } = await openWal(
      { directory: join(root, name), metadata, lock: false, segmentBytesMax: 65_536 },
      walPorts,
    );
    const entries = terms.map((term, at) => {
      const index = ((mark?.index ?? 0) + 1 + at) as LogIndex;
      return { index, data: encodeEntry({ index, term: term as Term, kind: "normal", data: new Uint8Array(0) }) };
    });
    const state = encodeHardState({ term: 2 as Term, vote: undefined, commit: mark?.index ?? (0 as LogIndex) });
    await new Promise<void>((done) => {
      wal.append({ reset: mark && encodeMark(mark), entries, state, mustSync: true }, done);
    });
    await wal.close();
  }
});
afterAll(() => rmSync(root, { recursive: true }));

const failure = (error: unknown): string => `throws ${(error as { fault: { code: string } }).fault.code}`;
const markers = { origin: originFiles, logOrigin: logOriginFiles, generation: generationFiles, recovered: emptyFiles };

it("opens a directory as recorded", { timeout: 120_000 }, async () => {
  const inputs = {
    ...markers,
    migration: emptyFiles,
    hardState: { no: undefined, yes: "" },
    log: logs,
    database: databases,
  };
  const tables = await decisionTables(
    inputs,
    async ({ hardState, log: { mark: snapshotRecord, terms }, database, ...contents }) => {
      const { files, changes } = recordedFiles(database, contents);
      const log = { state: hardState, entries: terms } as never;
      const origin = await loadOrigin({ log, snapshotRecord }, { ...ports, files }).then(
        ({ found }) => brief(encodeOrigin(found)),
        failure,
      );
      const written = changes.map((change) => change.replace(`=${origin}`, (text) => (origin === "none" ? text : "")));
      return { origin, "changes of files; a file without a value gets the origin": written.join("; ") || "nothing" };
    },
  );
  await expect(tables).toMatchFileSnapshot("decisions/open.txt");
});

const claims = {
  none: undefined,
  empty: { kind: "empty" },
  log: { kind: "log" },
  "log-same": { kind: "log", generation },
  "log-other": { kind: "log", generation: "222222222222" },
  imported: { kind: "imported" },
  restored: { kind: "restored", snapshot },
  "restored-again": { kind: "restored", snapshot, generation: "222222222222" },
  "other-snapshot": { kind: "restored", snapshot: { digest: "bbbb", revision: 9 } },
};

it("asks its peers as recorded", { timeout: 120_000 }, async () => {
  const inputs = {
    origin: originFiles,
    logOrigin: logOriginFiles,
    log: pathsOf(Object.keys(logs)),
    database: databases,
  };
  const tables = await decisionTables(inputs, async ({ log, database, ...contents }) => {
    const given = { ...ports, ...recordedFiles(database, contents) };
    const settings = { walDirectory: log, databasePath: database, initialMembers: membersOf(true) };
    const responses: Record<string, string> = {};
    for (const name of ["log", "restored", "other-snapshot"] as const) {
      const claim = { ...claims[name], isFresh: false, started: ["1", "2"] };
      const histories = { publish: () => {}, fetch: async () => ({ cluster: "5", claim }) };
      const host = { histories, identify: async () => ({ settings: {} }) };
      const response = askPeers(settings as never, given as never, host as never, { waits: false });
      responses[`peers that have seen it run, and claim "${name}"`] = await response.catch(failure);
    }
    return { "is an unused restore": String(isRestored(settings, given)), ...responses };
  });
  await expect(tables).toMatchFileSnapshot("decisions/ask.txt");
});

it("chooses the sources of a repair as recorded", { timeout: 120_000 }, async () => {
  const inputs = { ...markers, database: pathsOf(["none", "corrupt"]) };
  const tables = await decisionTables(inputs, async ({ database, ...contents }) => {
    const given = { ...ports, ...recordedFiles(database, contents) };
    const settings = { walDirectory: join(root, "snapshot-2"), databasePath: database, initialMembers: [] };
    const sources = inspectLog(settings, given);
    const repair = new PeerRepair(settings as never, given as never, { ...sources, reason: "", givesUp: true });
    // The repair ends as soon as it has shown how it judges callers.
    const receive = (receiver: PeerReceiver): never => {
      throw receiver.origins;
    };
    const judge = (await repair.run({ receive } as never).catch((thrown: unknown) => thrown)) as OriginChecker;
    const refused = Object.entries(claims).filter(([, claim]) => judge.refusal(2n as MemberId, JSON.stringify(claim)));
    return {
      "only listed members are sources": String(sources.isComplete),
      claim: brief(judge.claim()),
      "refused callers": refused.map(([name]) => name).join(", "),
    };
  });
  await expect(tables).toMatchFileSnapshot("decisions/repair.txt");
});
