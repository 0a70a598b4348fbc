import type { MemberId, SpanContext, Term, Tracer } from "@quorate/common";
import type { Span } from "@quorate/common/internal";
import type { RaftEvent } from "../raft-event.js";
import { lineOf } from "./event-line.js";

/** One `raft.election` span from a member's first campaign until it knows a leader, with the events between them. */
export class ElectionSpans {
  /** The last election that this member has won. */
  lastWon: Readonly<{ term: Term; context: SpanContext }> | undefined;
  readonly #tracer: Tracer;
  readonly #id: MemberId;
  #span: Span | undefined;
  #lastLeader: MemberId | undefined;
  #campaigns = 0;
  #isAfterPreVote = false;

  constructor(tracer: Tracer, id: MemberId) {
    this.#tracer = tracer;
    this.#id = id;
  }

  recordEvent(event: RaftEvent): void {
    if (event.kind === "became-pre-candidate" || event.kind === "became-candidate") {
      this.#span ??= this.#start(event);
      // A pre-vote and the vote that follows it are one campaign.
      if (event.kind === "became-pre-candidate" || !this.#isAfterPreVote) this.#campaigns++;
      this.#isAfterPreVote = event.kind === "became-pre-candidate";
    }
    if (event.kind === "leader-changed") this.#lastLeader = event.leader ?? this.#lastLeader;
    if (this.#span === undefined) return;
    if (event.kind !== "leader-changed" || event.leader === undefined) {
      const { message, fields } = lineOf(event);
      this.#span.addEvent(message, fields);
      return;
    }
    this.#span.setAttributes({ "raft.term": event.term, "raft.leader": event.leader.toString(16) });
    if (event.leader === this.#id) this.lastWon = { term: event.term, context: this.#span.spanContext() };
    this.end(event.leader === this.#id ? "won" : "lost");
  }

  end(outcome: "won" | "lost" | "stopped"): void {
    this.#span?.setAttributes({ "raft.election.outcome": outcome, "raft.election.campaigns": this.#campaigns }).end();
    this.#span = undefined;
    this.#campaigns = 0;
    this.#isAfterPreVote = false;
  }

  #start(event: RaftEvent): Span {
    const attributes = {
      "raft.member": this.#id.toString(16),
      "raft.election.reason": lineOf(event).fields.reason,
      ...(this.#lastLeader !== undefined && { "raft.leader.old": this.#lastLeader.toString(16) }),
    };
    return this.#tracer.startSpan("raft.election", { root: true, attributes });
  }
}
