export { decodeConfChange } from "./codec/conf-change-codec.js";
export {
  decodeEntry,
  decodeHardState,
  decodeSnapshotMetadata,
  encodeEntry,
  encodeHardState,
  encodeSnapshotMetadata,
} from "./codec/entry-codec.js";
export { decodeMessage, encodeMessage } from "./codec/message-codec.js";
export {
  type ConfChange,
  type ConfChangeTransition,
  type ConfState,
  emptyConfState,
  type MemberChange,
  type Snapshot,
  type SnapshotMetadata,
} from "./conf-change.js";
export type { Entry, EntryId, EntryKind, HardState, ProposedEntry } from "./entry.js";
export type { CompactedEntries, RaftLogSource } from "./log-source.js";
export { MemoryLog, type MemoryLogOptions } from "./memory-log.js";
export type { AppendRejection, Envelope, RaftMessage } from "./message.js";
export {
  type ConfChangeRefusal,
  type InvalidConfChange,
  type ProposalDropReason,
  RaftError,
  type RaftFault,
} from "./raft-error.js";
export type { RaftEvent } from "./raft-event.js";
// `Persisted` is the input that reports a completed write. An `OwnPromise` is this member's own vote or append
// acknowledgement, which counts only after that write.
export type { OwnPromise, Persisted, RaftInput } from "./raft-input.js";
export { RaftNode } from "./raft-node.js";
export type { RaftOptions, RaftPorts, RaftStart } from "./raft-options.js";
export { RaftEventLog } from "./tracing/event-log.js";
export { RaftSpans } from "./tracing/raft-spans.js";
export type { RaftStatus } from "./raft-status.js";
export type { PersistRequest, ReadState, Ready, RoleKind, SoftState } from "./ready.js";
