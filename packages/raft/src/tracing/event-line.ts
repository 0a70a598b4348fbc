import type { MemberId } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import type { RaftEvent } from "../raft-event.js";

type Fields = Readonly<Record<string, string | number | boolean | undefined>>;

/** The description of an event, for a log line or a span event. */
export type EventLine = Readonly<{ level: "debug" | "info" | "warn"; message: string; fields: Fields }>;

const hex = (member: MemberId | undefined): string | undefined => member?.toString(16);

/** Describes every kind of event; a new kind does not compile until it has a line. */
export function lineOf(event: RaftEvent): EventLine {
  const line = (level: EventLine["level"], message: string, fields: Fields = {}): EventLine => {
    const all = Object.entries({ "raft.term": "term" in event ? event.term : undefined, ...fields });
    return { level, message, fields: Object.fromEntries(all.filter(([, value]) => value !== undefined)) };
  };
  switch (event.kind) {
    case "became-follower":
      return line("info", "became follower", { "raft.leader": hex(event.leader) });
    case "became-pre-candidate":
      return line("info", "started pre-vote campaign", { reason: "no-leader-contact" });
    case "became-candidate":
      return line("info", "started campaign", {
        reason: event.isTransfer ? "leadership-transfer" : "no-leader-contact",
      });
    case "became-leader":
      return line("info", "became leader");
    case "leader-changed":
      return line("debug", "known leader changed", { "raft.leader": hex(event.leader) });
    case "campaign-skipped":
      // A learner skips every campaign for as long as it has no leader.
      return line(event.reason === "not-promotable" ? "debug" : "info", "skipped campaign", { reason: event.reason });
    case "vote-answered":
      return line("info", event.isGranted ? "granted vote" : "refused vote", {
        "raft.candidate": hex(event.candidate),
        "raft.pre_vote": event.isPreVote,
        reason: event.refusal,
      });
    case "vote-counted":
      return line("info", event.isGranted ? "received vote" : "received vote refusal", {
        "raft.peer": hex(event.from),
        "raft.pre_vote": event.isPreVote,
      });
    case "vote-ignored":
      return line("info", "ignored vote request", {
        "raft.candidate": hex(event.candidate),
        "raft.request_term": event.requestTerm,
        reason: "leader-active",
      });
    case "quorum-lost":
      return line("warn", "lost quorum, stepping down", { reason: "no-quorum-contact-within-election-timeout" });
    case "leader-forgotten":
      return line("info", "forgot leader", { "raft.leader": hex(event.leader) });
    case "commit-advanced":
      return line("debug", "advanced commit index", {
        "raft.index": event.commit,
        "raft.quorum.member": hex(event.by),
      });
    case "entries-replaced":
      return line("info", "replaced uncommitted entries", { "raft.index": event.from, reason: "conflict-with-leader" });
    case "append-rejected":
      return line("debug", "peer rejected entries", {
        "raft.peer": hex(event.peer),
        "raft.index": event.rejected,
        "raft.hint": event.hint,
      });
    case "peer-changed":
      return line("debug", "changed replication state", { "raft.peer": hex(event.peer), "raft.state": event.state });
    case "snapshot-sent":
      return line("info", "peer needs snapshot", { "raft.peer": hex(event.peer), "raft.index": event.index });
    case "snapshot-restored":
      return line("info", "accepted snapshot", { "raft.index": event.index });
    case "snapshot-ignored":
      return line("info", "ignored snapshot", { "raft.index": event.index, reason: event.reason });
    case "configuration-changed":
      return line("info", "switched configuration", {
        "raft.voters": event.confState.voters.map(hex).join(),
        "raft.learners": event.confState.learners.map(hex).join(),
      });
    case "conf-change-refused":
      return line("info", "refused configuration change", { "raft.index": event.index, reason: event.reason });
    case "auto-leave-proposed":
      return line("info", "proposed to leave joint configuration", { "raft.index": event.index });
    case "transfer-started":
      return line("info", "started leadership transfer", { "raft.peer": hex(event.to) });
    case "transfer-ended":
      return line("info", "ended leadership transfer", { "raft.peer": hex(event.to), reason: event.reason });
    default:
      return assertNever(event, "event of raft");
  }
}
