import { type Clock, IdMap, type Term, type Timer } from "@quorate/common";
import { decodeConfChange, type ProposedEntry, type RaftInput, type RaftNode } from "@quorate/raft";
import { viewEntry } from "@quorate/state-machine";
import { electionTimeoutMs, type RaftOptions } from "../contract/core-options.js";
import { readConfChange } from "../wire/conf-change-id.js";

/** Further requests are not tracked, and end with their timeout. */
const trackedMax = 262_144;

/**
 * The requests that this member has sent to a leader. When an entry of a later term is applied,
 * everything that the old leader committed has been applied too. The remaining requests are almost
 * certainly lost, and fail at once. They are not proposed again, because a delayed message or an old
 * leader that is still running can yet deliver them to the new leader.
 */
export class ForwardedProposals {
  readonly #raft: Pick<RaftNode, "id" | "term" | "isLeader">;
  readonly #clock: Clock;
  readonly #transferGraceMs: number;
  readonly #lost: (serial: number) => void;
  /** The term in which each was sent, by serial. */
  readonly #sent = new IdMap<Term>();
  #appliedTerm = 0;
  /** The last term that began with a leadership transfer. */
  #transferTerm = 0;
  #timer: Timer | undefined;

  constructor(
    parts: { raft: Pick<RaftNode, "id" | "term" | "isLeader">; lost: (serial: number) => void },
    options: Pick<RaftOptions, "heartbeatMs" | "electionTicks">,
    ports: { clock: Clock },
  ) {
    this.#raft = parts.raft;
    this.#lost = parts.lost;
    this.#clock = ports.clock;
    this.#transferGraceMs = electionTimeoutMs(options);
  }

  /** Raft has accepted an input. On a follower, a proposal is now on its way to the leader. */
  stepped(input: RaftInput): void {
    if (this.#raft.isLeader || this.#sent.size >= trackedMax) return;
    if (input.kind === "propose" || input.kind === "propose-conf-change") {
      if (input.proposalId !== undefined) this.add(input.proposalId);
    } else if (input.kind === "message") {
      const { message } = input;
      if (message.kind === "propose") for (const serial of this.#ownSerials(input)) this.add(serial);
      else if (message.kind === "timeout-now") this.#transferTerm = message.term + 1;
      else if (message.kind === "vote" && message.isTransfer) this.#transferTerm = message.term;
    }
  }

  /** A proposal could not be sent and waits here, so it is safe to send to the next leader. */
  held(input: RaftInput): void {
    for (const serial of this.#ownSerials(input)) this.#sent.delete(serial);
  }

  add(serial: number): void {
    this.#sent.set(serial, this.#raft.term);
  }

  /** @returns false when it was not tracked. */
  delete(serial: number): boolean {
    return this.#sent.size > 0 && this.#sent.delete(serial);
  }

  /** Entries up to one of this term are applied. */
  applied(term: Term): void {
    if (term <= this.#appliedTerm) return;
    this.#appliedTerm = term;
    this.stop();
    if (this.#sent.size === 0) return;
    // After a transfer the old leader forwards what it has received, so those requests still succeed.
    if (term === this.#transferTerm)
      this.#timer = this.#clock.after(this.#transferGraceMs, () => this.#failBefore(term));
    else this.#failBefore(term);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #failBefore(term: Term): void {
    for (const [serial, sentIn] of this.#sent.entries()) {
      if (sentIn >= term) continue;
      this.#sent.delete(serial);
      this.#lost(serial);
    }
  }

  /** The requests in a message of this member that could not be sent, or that came back. */
  #ownSerials(input: RaftInput): number[] {
    if (input.kind !== "message" || input.message.kind !== "propose" || input.from !== this.#raft.id) return [];
    return input.message.entries.flatMap((entry) => serialOf(entry) ?? []);
  }
}

export function serialOf({ kind, data }: ProposedEntry): number | undefined {
  return kind === "normal" ? viewEntry(data).serial : readConfChange(decodeConfChange(kind, data)).id?.serial;
}
