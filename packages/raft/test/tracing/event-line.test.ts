import { expect, it } from "vitest";
import type { RaftEvent } from "../../src/index.js";
import { lineOf } from "../../src/tracing/event-line.js";
import { buildConfState, id } from "../support/small-cluster.js";

const [leader, candidate, peer] = [id(0xa1), id(0xb2), id(0xc3)];
const vote = { candidate, isPreVote: true };
const confState = buildConfState({ voters: [leader, candidate], learners: [peer, id(16)] });

/** An event without its term, and its line without the term. Operators search logs and traces for these words. */
const cases: Record<RaftEvent["kind"], [event: object, line: string][]> = {
  "became-follower": [
    [{ leader }, "info: became follower; raft.leader=a1"],
    [{ leader: undefined }, "info: became follower"],
  ],
  "became-pre-candidate": [[{}, "info: started pre-vote campaign; reason=no-leader-contact"]],
  "became-candidate": [
    [{ isTransfer: false }, "info: started campaign; reason=no-leader-contact"],
    [{ isTransfer: true }, "info: started campaign; reason=leadership-transfer"],
  ],
  "became-leader": [[{}, "info: became leader"]],
  "leader-changed": [[{ leader }, "debug: known leader changed; raft.leader=a1"]],
  "campaign-skipped": [
    [{ reason: "not-promotable" }, "debug: skipped campaign; reason=not-promotable"],
    [{ reason: "stalled" }, "info: skipped campaign; reason=stalled"],
  ],
  "vote-answered": [
    [{ ...vote, isGranted: true }, "info: granted vote; raft.candidate=b2; raft.pre_vote=true"],
    [
      { ...vote, refusal: "log-behind" },
      "info: refused vote; raft.candidate=b2; raft.pre_vote=true; reason=log-behind",
    ],
  ],
  "vote-counted": [
    [{ from: peer, isPreVote: false, isGranted: true }, "info: received vote; raft.peer=c3; raft.pre_vote=false"],
    [{ from: peer, isPreVote: true }, "info: received vote refusal; raft.peer=c3; raft.pre_vote=true"],
  ],
  "vote-ignored": [
    [
      { candidate, requestTerm: 9 },
      "info: ignored vote request; raft.candidate=b2; raft.request_term=9; reason=leader-active",
    ],
  ],
  "quorum-lost": [[{}, "warn: lost quorum, stepping down; reason=no-quorum-contact-within-election-timeout"]],
  "leader-forgotten": [[{ leader }, "info: forgot leader; raft.leader=a1"]],
  "commit-advanced": [[{ commit: 5, by: peer }, "debug: advanced commit index; raft.index=5; raft.quorum.member=c3"]],
  "entries-replaced": [[{ from: 5 }, "info: replaced uncommitted entries; raft.index=5; reason=conflict-with-leader"]],
  "append-rejected": [
    [{ peer, rejected: 5, hint: 2 }, "debug: peer rejected entries; raft.peer=c3; raft.index=5; raft.hint=2"],
  ],
  "peer-changed": [[{ peer, state: "probe" }, "debug: changed replication state; raft.peer=c3; raft.state=probe"]],
  "snapshot-sent": [[{ peer, index: 5 }, "info: peer needs snapshot; raft.peer=c3; raft.index=5"]],
  "snapshot-restored": [[{ index: 5 }, "info: accepted snapshot; raft.index=5"]],
  "snapshot-ignored": [[{ index: 5, reason: "old" }, "info: ignored snapshot; raft.index=5; reason=old"]],
  "configuration-changed": [[{ confState }, "info: switched configuration; raft.voters=a1,b2; raft.learners=c3,10"]],
  "conf-change-refused": [
    [{ index: 5, reason: "not joint" }, "info: refused configuration change; raft.index=5; reason=not joint"],
  ],
  "auto-leave-proposed": [[{ index: 5 }, "info: proposed to leave joint configuration; raft.index=5"]],
  "transfer-started": [[{ to: peer }, "info: started leadership transfer; raft.peer=c3"]],
  "transfer-ended": [
    [{ to: peer, reason: "timed-out" }, "info: ended leadership transfer; raft.peer=c3; reason=timed-out"],
  ],
};

it.each(Object.entries(cases))("describes the event %s", (kind, variants) => {
  for (const [event, expected] of variants) {
    const { level, message, fields } = lineOf({ kind, ...event } as RaftEvent);
    const pairs = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
    expect([`${level}: ${message}`, ...pairs].join("; ")).toBe(expected);
    expect(lineOf({ kind, term: 7, ...event } as RaftEvent).fields).toStrictEqual({ "raft.term": 7, ...fields });
  }
});

it("stops at an unknown event", () => {
  expect(() => lineOf({ kind: "other" } as never)).toThrow("unknown event of raft");
});
