// A broken invariant stops the process, and its message is all that an operator has to go by.
import { expect, it } from "vitest";
import { restoreConfiguration } from "../src/change-configuration.js";
import { EntryWindow } from "../src/entry-window.js";
import { encodeHardState, encodeMessage, MemoryLog, type RaftMessage, RaftNode } from "../src/index.js";
import { Inflights } from "../src/inflights.js";
import { Progress } from "../src/progress.js";
import { RaftLog } from "../src/raft-log.js";
import { at, buildEntries, buildEntry, buildMember, bytes, id, term } from "./support/small-cluster.js";
import { buildLeader, receive, three } from "./support/test-leader.js";

const limits = { messagesMax: 1, bytesMax: 100 };
const logOptions = { applyingBytesMax: 1000, mayApplyUnstable: false };
const emptySnapshot = { index: at(0), term: term(0), confState: three, data: bytes("") };
const storedLog = () => new MemoryLog({ entries: buildEntries([1, 1, 1]) });
const peers = [{ member: id(1), context: bytes("") }];
const found = (initialMembers: typeof peers, log: MemoryLog) =>
  new RaftNode(
    { id: id(1), start: { kind: "bootstrap", peers: initialMembers } },
    { random: { integer: () => 10 }, log },
  );

/** Three entries, of which two are committed and one is applied. */
function buildLog(): RaftLog {
  const log = new RaftLog(storedLog(), logOptions);
  log.commitTo(at(2));
  log.confirmApplied(at(1));
  return log;
}

function followerReceives(message: object): void {
  const hardState = { term: term(2), vote: undefined, commit: at(2) };
  const follower = buildMember(id(2), three, { entries: buildEntries([1, 1, 1]), hardState });
  receive(follower, 1, { term: term(2), ...message } as RaftMessage);
}

it.each<[string, () => unknown]>([
  ["a cluster is founded on an empty store", () => found(peers, storedLog())],
  ["a cluster has a founder", () => found([], new MemoryLog())],
  ["a restored configuration equals the stored one", () => restoreConfiguration({ ...three, autoLeave: true })],
  ["a restored configuration equals the stored one", () => restoreConfiguration({ ...three, learners: [id(1)] })],
  ["a restored configuration equals the stored one", () => restoreConfiguration({ ...three, learnersNext: [id(4)] })],
  [
    "a stored configuration can be reached by changes",
    () => restoreConfiguration({ ...three, voters: [], learners: [id(1)] }),
  ],
  ["entries of a log have consecutive indexes", () => new MemoryLog({ entries: [buildEntry({ index: at(2) })] })],
  ["a slice lies within the run of entries", () => new EntryWindow(at(5)).slice(at(4), at(5))],
  ["a slice lies within the run of entries", () => new EntryWindow(at(5)).slice(at(5), at(6))],
  ["stored entries have no gap", () => storedLog().append([buildEntry({ index: at(5) })])],
  ["only stored entries are compacted", () => storedLog().compact(at(4))],
  ["committed entries are never overwritten", () => buildLog().append([buildEntry({ index: at(2) })])],
  ["the commit index does not pass the end of the log", () => buildLog().commitTo(at(4))],
  ["only committed entries are applied", () => buildLog().confirmApplied(at(3))],
  ["the applied index never goes back", () => buildLog().confirmApplied(at(0))],
  ["a snapshot covers at least one entry", () => buildLog().restore(emptySnapshot)],
  [
    "the term of the last entry is known",
    () => new RaftLog(Object.assign(storedLog(), { term: () => undefined }), logOptions).lastId,
  ],
  [
    "a leader never contradicts committed entries",
    () => {
      const entries = [buildEntry({ index: at(2), term: term(2) })];
      followerReceives({ kind: "append", previous: { index: at(2), term: term(1) }, entries, commit: at(2) });
    },
  ],
  ["a proposal has at least one entry", () => receive(buildLeader([1]), 2, { kind: "propose", entries: [] })],
  [
    "a snapshot to send is not empty",
    () => {
      const leader = buildLeader([1, 1]);
      leader.log.compact(at(1));
      const rejection = { hint: at(0), hintTerm: undefined };
      receive(leader, 2, { kind: "append-response", term: term(2), index: at(2), rejection });
    },
  ],
  [
    "nothing with entries is sent while the window is full",
    () => {
      const inflights = new Inflights(limits);
      for (const last of [1, 2]) inflights.add(at(last), 1);
    },
  ],
  [
    "no appends go out while a snapshot is on its way",
    () => {
      const progress = new Progress({ match: at(0), next: at(1), isActive: true }, limits);
      progress.becomeSnapshot(at(5));
      progress.recordSentAppend({ entries: 0, bytes: 0, commit: at(0) });
    },
  ],
  [
    "entries are stored before a foretold commit applies them",
    () => buildMember(id(1), three, { mayApplyUnstable: true }).node.foretellCommits(true),
  ],
  ...[-1, 0.5].map((commit): [string, () => unknown] => [
    "counters are safe integers, not negative",
    () => encodeHardState({ term: term(1), vote: undefined, commit: at(commit) }),
  ]),
  ["reads are numbered from 1", () => encodeMessage({ kind: "heartbeat-response", term: term(1), read: 0 })],
  ['unknown message {"kind":"other"}', () => encodeMessage({ kind: "other" } as never)],
  ['unknown message {"term":2,"kind":"other"}', () => followerReceives({ kind: "other" })],
  ['unknown input {"kind":"other"}', () => buildLeader([1]).node.step({ kind: "other" } as never)],
  [
    'unknown promise {"kind":"other"}',
    () => buildLeader([1]).node.step({ kind: "persisted", own: [{ kind: "other" }] } as never),
  ],
])("stops at the broken invariant '%s' (%#)", (invariant, breakIt) => {
  expect(breakIt).toThrow(`broken invariant: ${invariant}`);
});
