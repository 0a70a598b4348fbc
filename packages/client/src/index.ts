// The public API of the package.
export { type Access, Auth, type RolePermission } from "./admin/auth.js";
export { Cluster, type ClusterMember, type Membership } from "./admin/cluster.js";
export {
  type Alarm,
  type AlarmKind,
  type EndpointHealth,
  type KeysHash,
  Maintenance,
  type MemberStatus,
} from "./admin/maintenance.js";
export type { SnapshotChunk } from "./admin/snapshot.js";
export type { CallOptions, StreamOptions, WriteRetry } from "./call-options.js";
export { Client, type ClientOptions, type ClientPorts, createClient } from "./client.js";
export { ClientError, type ErrorCode, type LocalCode } from "./client-error.js";
export type { ClientEvents, ClientLogger } from "./client-events.js";
export type { Backoff, Clock } from "./clock.js";
export { type Bytes, bytes, type Codec, json, prefixed, text } from "./codec.js";
export { Election } from "./concurrency/election.js";
export type { Leadership, LeadOptions } from "./concurrency/leadership.js";
export { Lock, type LockOptions } from "./concurrency/lock.js";
// STM is software transactional memory, which `Client.transact` provides.
export type { StmOptions } from "./concurrency/stm.js";
export type { StmView } from "./concurrency/stm-view.js";
export type { EndpointState } from "./endpoint-set.js";
export type { KeepAlivePings, Pem, TlsOptions } from "./grpc/channel-options.js";
// A `Relation` is the operator of a transaction's comparison.
export { type Comparison, Comparisons, type Relation } from "./kv/comparison.js";
export type { Codecs, Entry } from "./kv/entry.js";
export type { Header } from "./kv/header.js";
export { Keyspace } from "./kv/keyspace.js";
export {
  type DeleteOptions,
  type DeleteResult,
  type Operation,
  Operations,
  type PutOptions,
  type PutResult,
  type ReadOptions,
  type ReadResult,
} from "./kv/operation.js";
export type { Page, PageOptions } from "./kv/pages.js";
// `nested` makes a transaction an operation of another.
export { nested, type ResultsOf, type Txn, type TxnResult } from "./kv/txn.js";
export { HeldLease } from "./lease/held-lease.js";
export { type GrantedLease, type GrantOptions, type HoldOptions, Leases, type LeaseState } from "./lease/leases.js";
export { LiveView, type ViewEvents, type ViewOptions } from "./live/live-view.js";
export { type RegisterOptions, Registration, type RegistrationEvents } from "./live/registration.js";
export type { ViewChange } from "./live/view-items.js";
export type { PersistentStream, PersistentStreamHooks } from "./persistent-stream.js";
// An `Effect` says whether a method only reads or may write, which decides when it is retried.
export type { Effect } from "./method-effects.js";
export { type Rpc, rpcs, type StreamRpc, streamRpcs } from "./rpc.js";
export type { KnownServerCode, StatusServerCode } from "./server-errors.js";
// A `Span` is a range of keys, which the four functions beside it create.
export { between, everything, from, prefix, Span } from "./span.js";
export type { Credentials } from "./token-source.js";
export { Watch, type WatchBatch, type WatchOptions } from "./watch/watch.js";
export type { OnBadValue, WatchEvent } from "./watch/watch-event.js";
