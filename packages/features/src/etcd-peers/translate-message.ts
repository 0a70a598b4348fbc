import type { LogIndex, MemberId, Term } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { entryFromEtcd, entryToEtcd } from "@quorate/datadir";
import { RaftpbEntry, type RaftpbMessage, RaftpbMessageType as Type } from "@quorate/proto";
import type { Entry, EntryId, Envelope, ProposedEntry, RaftMessage } from "@quorate/raft";

/** The largest accepted term or index. The gap to 2^53 keeps the arithmetic on them exact. */
const counterMax = 2n ** 52n;
const transferContext = "CampaignTransfer";
const unassignedEntryId = { index: 0 as LogIndex, term: 0 as Term };

/** Translates ReadIndex contexts between Quorate's Raft and etcd's. */
export interface ReadContextMapper {
  /** Returns a number for the context of a leader's heartbeat. `echo` returns the context for that number. */
  remember(context: Uint8Array): number;
  echo(read: number): Uint8Array | undefined;
  /** Returns the context with which to request a read index from etcd. `original` reverses it. */
  unique(context: Uint8Array): Uint8Array;
  original(context: Uint8Array): Uint8Array;
}

/**
 * A Raft message as etcd reads it. Proposals, reads and transfers carry no term: an etcd follower
 * panics when it has to forward one that does.
 * @throws DatadirError for an entry that would be fatal to etcd.
 */
export function messageToEtcd({ from, to, message }: Envelope, contexts: ReadContextMapper): Partial<RaftpbMessage> {
  if (message.kind === "propose") {
    return { from, to, type: Type.MsgProp, entries: message.entries.map(proposedToEtcd) };
  }
  if (message.kind === "read-index") {
    return { from, to, type: Type.MsgReadIndex, entries: [contextToEntry(contexts.unique(message.context))] };
  }
  if (message.kind === "transfer") return { from: message.transferee, to, type: Type.MsgTransferLeader };
  const common = { from, to, term: BigInt(message.term) };
  switch (message.kind) {
    case "append": {
      const entries = message.entries.map(entryToEtcd);
      return {
        ...common,
        type: Type.MsgApp,
        ...entryIdToEtcd(message.previous),
        entries,
        commit: BigInt(message.commit),
      };
    }
    case "append-response": {
      const response = { ...common, type: Type.MsgAppResp, index: BigInt(message.index) };
      if (message.rejection === undefined) return response;
      const { hint, hintTerm = 0 } = message.rejection;
      return { ...response, reject: true, rejectHint: BigInt(hint), logTerm: BigInt(hintTerm) };
    }
    case "vote": {
      const context = message.isTransfer ? Buffer.from(transferContext) : undefined;
      return { ...common, type: Type.MsgVote, ...entryIdToEtcd(message.last), context };
    }
    case "pre-vote":
      return { ...common, type: Type.MsgPreVote, ...entryIdToEtcd(message.last) };
    case "vote-response":
      return { ...common, type: Type.MsgVoteResp, reject: !message.isGranted };
    case "pre-vote-response":
      return { ...common, type: Type.MsgPreVoteResp, reject: !message.isGranted };
    case "heartbeat": {
      // `read` is the number by which a leader matches heartbeat responses to ReadIndex requests.
      const context = message.read === undefined ? undefined : readToEtcd(message.read);
      return { ...common, type: Type.MsgHeartbeat, commit: BigInt(message.commit), context };
    }
    case "heartbeat-response": {
      const context = message.read === undefined ? undefined : contexts.echo(message.read);
      return { ...common, type: Type.MsgHeartbeatResp, context };
    }
    case "timeout-now":
      return { ...common, type: Type.MsgTimeoutNow };
    case "read-index-response":
      return {
        ...common,
        type: Type.MsgReadIndexResp,
        index: BigInt(message.index),
        entries: [contextToEntry(message.context)],
      };
    case "snapshot":
      throw new Error("a snapshot travels with its file");
    default:
      return assertNever(message, "message");
  }
}

/**
 * A message of etcd as Quorate's Raft takes it.
 * @param currentTerm stands in for the term of a transfer request that has none.
 * @throws an Error that says what is wrong with it.
 */
export function messageFromEtcd(etcdValue: RaftpbMessage, contexts: ReadContextMapper, currentTerm: Term): RaftMessage {
  const { type, entries, context, reject = false } = etcdValue;
  const term = toSafeNumber<Term>(etcdValue.term);
  const index = toSafeNumber<LogIndex>(etcdValue.index);
  const commit = toSafeNumber<LogIndex>(etcdValue.commit);
  const entryId = { index, term: toSafeNumber<Term>(etcdValue.logTerm) };
  switch (type) {
    case Type.MsgProp:
      if (entries.length === 0) throw new Error("a proposal has no entries");
      return { kind: "propose", entries: entries.map(proposedFromEtcd) };
    case Type.MsgReadIndex:
      return { kind: "read-index", context: contextFromEntries(entries) };
    case Type.MsgTransferLeader:
      return {
        kind: "transfer",
        term: term === 0 ? currentTerm : term,
        transferee: (etcdValue.from ?? 0n) as MemberId,
      };
  }
  if (term === 0) throw new Error(`a message of type ${type ?? 0} has no term`);
  switch (type) {
    case Type.MsgApp:
      return { kind: "append", term, previous: entryId, entries: entriesFromEtcd(entries, entryId, term), commit };
    case Type.MsgAppResp: {
      const rejection = { hint: toSafeNumber<LogIndex>(etcdValue.rejectHint), hintTerm: entryId.term || undefined };
      return { kind: "append-response", term, index, rejection: reject ? rejection : undefined };
    }
    case Type.MsgVote:
      return {
        kind: "vote",
        term,
        last: entryId,
        isTransfer: Buffer.from(context ?? []).toString() === transferContext,
      };
    case Type.MsgPreVote:
      return { kind: "pre-vote", term, last: entryId };
    case Type.MsgVoteResp:
      return { kind: "vote-response", term, isGranted: !reject };
    case Type.MsgPreVoteResp:
      return { kind: "pre-vote-response", term, isGranted: !reject };
    case Type.MsgHeartbeat:
      return { kind: "heartbeat", term, commit, read: context?.length ? contexts.remember(context) : undefined };
    case Type.MsgHeartbeatResp:
      return { kind: "heartbeat-response", term, read: readFromEtcd(context) };
    case Type.MsgTimeoutNow:
      return { kind: "timeout-now", term };
    case Type.MsgReadIndexResp:
      return { kind: "read-index-response", term, index, context: contexts.original(contextFromEntries(entries)) };
    default:
      throw new Error(`a message of type ${type ?? 0} is not expected here`);
  }
}

function toSafeNumber<T extends number>(value: bigint = 0n): T {
  if (value < 0n || value > counterMax) throw new Error(`the term or index ${value} is out of range`);
  return Number(value) as T;
}

function entryIdToEtcd({ index, term }: EntryId): Partial<RaftpbMessage> {
  return { index: BigInt(index), logTerm: BigInt(term) };
}

/** Raft relies on indexes without gaps, and on terms that never fall and never pass the leader's. */
function entriesFromEtcd(entries: readonly RaftpbEntry[], previous: EntryId, leaderTerm: Term): Entry[] {
  let before = previous;
  return entries.map((etcdValue) => {
    const entry = entryFromEtcd(etcdValue);
    const isInOrder = entry.index === before.index + 1 && entry.term >= Math.max(before.term, 1);
    if (!isInOrder || entry.term > leaderTerm) throw new Error(`entry ${entry.index} is out of order`);
    before = entry;
    return entry;
  });
}

function proposedToEtcd({ kind, data }: ProposedEntry): RaftpbEntry {
  return entryToEtcd({ ...unassignedEntryId, kind, data });
}

function proposedFromEtcd(entry: RaftpbEntry): ProposedEntry {
  const { kind, data } = entryFromEtcd(entry);
  return { kind, data };
}

function contextToEntry(context: Uint8Array): RaftpbEntry {
  return RaftpbEntry.create({ Data: context });
}

/** Read contexts wait in queues that are bounded by count, so each one's size needs a bound too. */
const contextBytesMax = 256;

function contextFromEntries(entries: readonly RaftpbEntry[]): Uint8Array {
  const context = entries.length === 1 ? entries[0]?.Data : undefined;
  if (!context?.length || context.length > contextBytesMax) throw new Error("a read has no valid context");
  return context.slice();
}

/** `read` is the number by which Quorate's leader matches heartbeat responses to ReadIndex requests. */
function readToEtcd(read: number): Uint8Array {
  const context = Buffer.alloc(8);
  context.writeBigUInt64BE(BigInt(read));
  return context;
}

function readFromEtcd(context: Uint8Array | undefined): number | undefined {
  return context?.length === 8 ? toSafeNumber(Buffer.from(context).readBigUInt64BE()) || undefined : undefined;
}
