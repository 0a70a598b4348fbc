import type { LogIndex, MemberId, Term } from "@quorate/common";
import type { Snapshot } from "./conf-change.js";
import type { Entry, EntryId, ProposedEntry } from "./entry.js";

/**
 * The messages between members. `term` is the sender's term, except that pre-votes carry the term of the planned
 * election.
 * @see Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm, figure 2; thesis sections 3.10 (transfer), 4.2
 * (learners), 6.4 (reads), 9.6 (pre-vote).
 */
export type RaftMessage =
  /** Entries that follow `previous`. Without entries it tells the commit index. */
  | { kind: "append"; term: Term; previous: EntryId; entries: readonly Entry[]; commit: LogIndex }
  /** If accepted, `index` is the last matching entry. If rejected, it is the `previous.index` that did not match. */
  | { kind: "append-response"; term: Term; index: LogIndex; rejection: AppendRejection | undefined }
  | { kind: "vote"; term: Term; last: EntryId; isTransfer: boolean }
  | { kind: "pre-vote"; term: Term; last: EntryId }
  | { kind: "vote-response"; term: Term; isGranted: boolean }
  | { kind: "pre-vote-response"; term: Term; isGranted: boolean }
  | { kind: "snapshot"; term: Term; snapshot: Snapshot }
  /** `read` is the sequence number of the newest unconfirmed ReadIndex request, counted from 1 in each term. */
  | { kind: "heartbeat"; term: Term; commit: LogIndex; read: number | undefined }
  | { kind: "heartbeat-response"; term: Term; read: number | undefined }
  /** The leader asks the receiver to campaign at once. */
  | { kind: "timeout-now"; term: Term }
  /** A follower asks the leader to hand over to `transferee`. */
  | { kind: "transfer"; term: Term; transferee: MemberId }
  | { kind: "propose"; entries: readonly ProposedEntry[] }
  /**
   * `askedIn` is the requester's term when it sent the request. It had not voted in a later term by then, so the
   * request confirms the leader of that term just as a heartbeat response would. The codec omits this field; a driver
   * may transmit it separately or drop it.
   */
  | { kind: "read-index"; context: Uint8Array; askedIn?: Term | undefined }
  | { kind: "read-index-response"; term: Term; index: LogIndex; context: Uint8Array };

/**
 * A hint where the logs may match: the follower's last entry whose term is not above that of the rejected `previous`.
 */
export type AppendRejection = Readonly<{ hint: LogIndex; hintTerm: Term | undefined }>;

/** A message on its way. `from` of a forwarded proposal or read is the member it began at. */
export type Envelope = Readonly<{ from: MemberId; to: MemberId; message: RaftMessage }>;
