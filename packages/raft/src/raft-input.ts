import type { LogIndex, MemberId, Term } from "@quorate/common";
import type { ConfChange } from "./conf-change.js";
import type { EntryId, ProposedEntry } from "./entry.js";
import type { RaftMessage } from "./message.js";

/** The inputs of `RaftNode.step`. To "step" an input is to pass it there, which the driver (the node's caller) does. */
export type RaftInput =
  /** Advances the logical clock, in which all timeouts are measured. */
  | { kind: "tick" }
  /** Proposes an entry. If this member rejects it, the rejection contains `proposalId`. */
  | { kind: "propose"; data: Uint8Array; proposalId?: number | undefined }
  /** Like several "propose" inputs, but with one message per follower. Each is accepted or rejected separately. */
  | { kind: "propose-batch"; proposals: readonly Readonly<{ data: Uint8Array; proposalId?: number | undefined }>[] }
  | { kind: "propose-conf-change"; change: ConfChange; proposalId?: number | undefined }
  /** Requests a read index. The result is a `ReadState` with the same context. The request can be lost, so retry it. */
  | { kind: "read-index"; context: Uint8Array }
  /**
   * Stepped periodically. If a quorum-only read (one that only the fastest followers were asked to confirm) has been
   * waiting since the previous such input, all members are asked to confirm it.
   */
  | { kind: "confirm-reads" }
  | { kind: "message"; from: MemberId; message: RaftMessage }
  | Persisted
  /** Every committed entry up to `index` has been applied. */
  | { kind: "applied"; index: LogIndex }
  /** A committed conf change is being applied. Step it before "applied", or omit it to ignore the change. */
  | { kind: "conf-change-applied"; change: ConfChange }
  /**
   * Reports that the driver cannot persist or apply, or has recovered. A stalled member does not campaign unless it is
   * the only voter. With `canPersist`, it campaigns once no other member has won an election in time.
   */
  | { kind: "stalled"; isStalled: boolean; canPersist?: boolean | undefined }
  /** Campaign now, whatever the timeout. With `skipsPreVote`, the new term begins at once. */
  | { kind: "campaign"; skipsPreVote?: boolean | undefined }
  /**
   * The leader of `term`, or its candidate whose own vote is stored, becomes a quorum by itself. This is safe only if
   * it has every committed entry, and no other member can be elected without its vote. It ends with the leadership,
   * with "stop-acting-alone", or when the member's own removal or a third voter enters the log.
   */
  | { kind: "act-alone"; term: Term }
  | { kind: "stop-acting-alone" }
  /** Hand leadership over to `to`. */
  | { kind: "transfer"; to: MemberId }
  /** A leader becomes a follower in its term, as it does when it has lost its quorum. */
  | { kind: "step-down" }
  /** A follower that has reason to believe its leader gone may vote for another at once. */
  | { kind: "forget-leader" }
  /** The last message to `peer` may be lost. */
  | { kind: "unreachable"; peer: MemberId }
  /** `CompactedEntries` has finished loading entries for `peer`, or has found that they are gone. */
  | { kind: "entries-loaded"; peer: MemberId }
  /**
   * The outcome of sending a snapshot to `peer`. `index` is set if the driver sent another snapshot than the requested
   * one.
   */
  | { kind: "snapshot-status"; peer: MemberId; isDelivered: boolean; index?: LogIndex | undefined };

/**
 * The write of a `PersistRequest`, and of all before it, is durable. The driver steps the request's own `done`.
 *
 * `upTo` is valid only while the term is still `issuedInTerm`, because of this ABA problem:
 * 1. This member writes entry (index 5, term 2).
 * 2. A leader of term 3 overwrites the entry. That write is queued.
 * 3. A leader of term 4 restores (index 5, term 2). That write is queued too.
 * 4. Write 1 completes and is mistaken for write 3. A read from storage could then return the entry of write 2.
 */
export type Persisted = Readonly<{
  kind: "persisted";
  issuedInTerm: Term;
  /** The last entry of the log when the request was made. Absent when nothing waited for storage. */
  upTo: EntryId | undefined;
  /** The index of the snapshot that the request held. */
  snapshot: LogIndex | undefined;
  /** This member's own votes and acknowledgements, which count now that they are durable. */
  own: readonly OwnPromise[];
}>;

/**
 * A vote or acknowledgement that a member addresses to itself. `after` is the number of `sendAfterPersist` messages
 * before it.
 */
export type OwnPromise =
  | Readonly<{ kind: "append"; term: Term; index: LogIndex; after: number }>
  | Readonly<{ kind: "vote"; term: Term; after: number }>
  | Readonly<{ kind: "pre-vote"; term: Term; after: number }>;

/** Proposed entries, and the member that forwarded them. `from` is absent for a local proposal. */
export type Proposal = Readonly<{ entries: readonly ProposedEntry[]; from: MemberId | undefined }>;
