export type { Codec } from "./codec.js";
export type { Machine, StreamingMachine, ValueMachine } from "./machine.js";
export { openReplica } from "./open-replica.js";
export type { ReplicaOptions, RequestOptions } from "./options.js";
export type { ReplicaPorts } from "./ports.js";
export { recoverReplica } from "./recover-replica.js";
export type { Member, MemberStatus, Replica, ReplicaEvents, ReplicaStatus } from "./replica.js";
export { type Outcome, ReplicaError, type ReplicaErrorCode, type ReplicaFault } from "./replica-error.js";
export { peerIdOf } from "./member-list.js";
