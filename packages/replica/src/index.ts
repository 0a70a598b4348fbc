export type { Codec } from "./codec.js";
// A `Machine` is the user's state machine, which saves its state as one value or as a stream of records.
export type { Machine, StreamingMachine, ValueMachine } from "./machine.js";
export { openReplica } from "./open-replica.js";
export type { ReplicaOptions, RequestOptions } from "./options.js";
export type { ReplicaPorts } from "./ports.js";
export { recoverReplica } from "./recover-replica.js";
export type { Member, MemberStatus, Replica, ReplicaEvents, ReplicaStatus } from "./replica.js";
// `Outcome` says whether a failed request took effect, and `ReplicaFault` holds the details of a `ReplicaError`.
export { type Outcome, ReplicaError, type ReplicaErrorCode, type ReplicaFault } from "./replica-error.js";
export { peerIdOf } from "./member-list.js";
