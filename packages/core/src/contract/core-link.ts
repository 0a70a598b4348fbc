// The protocol between the API layer, which serves client sockets, and the core, which runs Raft, apply and reads.
// The API layer may run in other threads, so messages hold only plain data and encoded bytes, never a shared object.
// A request keeps that name until it is encoded for the log; from then on its bytes are called an entry.
import type { LeaseId, MemberId, Revision, SpanContext } from "@quorate/common";
import type { MirrorState, RangeQuery } from "@quorate/mvcc";
import type { Fault, MemberRequest } from "@quorate/state-machine";
import { isSameService, type ServiceStatus } from "./service-level.js";

/** A client's credentials. The core validates the token. A certificate name was verified by the TLS connection. */
export type Caller = Readonly<{
  token: string | undefined;
  certificateName: string | undefined;
  /** The member itself makes the request, to serve its own HTTP pages. It may read everything. */
  isMember?: true;
  /** The encoded `ClientConnection`. It is used for fair scheduling only, and grants no permission. */
  connection?: string | undefined;
}>;

/** A caller without credentials or a connection. */
export const anonymousCaller: Caller = { token: undefined, certificateName: undefined };
/** The caller of requests that the member makes itself. */
export const localMemberCaller: Caller = { token: undefined, certificateName: undefined, isMember: true };

/**
 * A message from the API layer to the core. `serial` pairs a response with its request, and is unique among a member's
 * requests. `stream` identifies an open watch stream.
 */
export type ToCore =
  // `trace`, wherever it occurs, is the OpenTelemetry context of the client's call.
  | ClientRequest
  /**
   * A write request, already encoded as a log entry. `client` is recorded as the author of the revisions that it makes.
   */
  | {
      kind: "propose";
      serial: number;
      caller: Caller;
      entry: Uint8Array;
      trace: SpanContext | undefined;
      client?: string | undefined;
      /** The request covers a range, revokes a lease or keeps a stored value, so its size does not predict its cost. */
      coversRange?: boolean | undefined;
    }
  /**
   * Requests the latest changes for an API thread's read replica (its own view of the store), so that the thread can
   * serve a read itself. It is rejected while authentication is enabled, because only the core knows the permissions.
   * The response consists of one byte with the length of the response header, that header, and the replica update.
   */
  | { kind: "replica-changes"; serial: number; serializable: boolean; replicaState: MirrorState }
  /** Requests a token. The response is an `AuthenticateResponse`. */
  | { kind: "login"; serial: number; caller?: Caller; user: string; password: string; trace?: SpanContext | undefined }
  /** Flow control: the core may send the next message or chunk of a streamed response. */
  | { kind: "pull"; serial: number }
  /** The API layer has ended the call itself, and expects no response. */
  | { kind: "cancel"; serial: number }
  /** The client has gone. The request fails now if that saves work, and otherwise gets its usual response. */
  | { kind: "abandon"; serial: number }
  /** The request has timed out after `waitedMs`. The core responds with an error that gives the cause. */
  | { kind: "give-up"; serial: number; waitedMs: number }
  /** A write has exceeded the quota, so the core should raise the `NOSPACE` alarm. */
  | { kind: "raise-no-space" }
  /** A sampled lock or campaign waits for the key that `revision` has created. The core knows that revision's trace. */
  | { kind: "lock-wait"; serial: number; revision: number; trace: SpanContext }
  /** That wait is over. `revision` has deleted the key, unless it is 0. */
  | { kind: "lock-wait-end"; serial: number; revision: number }
  /**
   * `reauthenticates`: if the stream is ended, its client gets a new token and resumes its watches.
   * `wantsTraces`: its client has asked for the trace contexts of its events.
   */
  | { kind: "watch-open"; stream: number; caller: Caller; reauthenticates?: boolean; wantsTraces?: boolean }
  | { kind: "watch-request"; stream: number; request: Uint8Array; trace: SpanContext | undefined }
  /** Flow control: the API layer has written this many bytes of the stream to its socket. */
  | { kind: "watch-drained"; stream: number; bytes: number }
  /**
   * Ends the stream so that its client resumes at another member, if the client has asked for that (`hasOptedIn`) or
   * expects progress notifications.
   */
  | { kind: "watch-move"; stream: number; hasOptedIn: boolean }
  | { kind: "watch-close"; stream: number };

/** A client request that is not itself a log entry. `Access` defines the permission that each kind needs. */
export type ClientRequest = Readonly<{ serial: number; caller: Caller; trace?: SpanContext | undefined }> &
  (
    | { kind: "range"; query: RangeQuery; serializable: boolean; trace: SpanContext | undefined }
    | { kind: "range-stream"; query: RangeQuery; serializable: boolean }
    /** `newestRevision` is the highest revision that the ranges of a serializable transaction specify. */
    | {
        kind: "read-txn";
        request: Uint8Array;
        serializable: boolean;
        newestRevision: Revision | undefined;
        trace: SpanContext | undefined;
      }
    | { kind: "lease-renew"; lease: LeaseId }
    | { kind: "lease-time-to-live"; lease: LeaseId; keys: boolean }
    | { kind: "lease-list" }
    | { kind: "member-list"; linearizable: boolean }
    /** An RPC of a feature (a module on top of the core, such as maintenance), with its decoded request. */
    | { kind: "rpc"; path: string; request: unknown; metadata: string | undefined }
    /** `action` is a number of `DowngradeRequest_DowngradeAction`. */
    | { kind: "downgrade"; action: number; version: string }
    /** Transfers the leadership to another voter. The response is empty, and is sent once that voter leads. */
    | { kind: "move-leader"; to: MemberId }
    /**
     * Changes the membership. Unless it is rejected, the response is sent when this member has applied the change. The
     * request has no timeout other than its caller's.
     */
    | { kind: "member-change"; request: MemberRequest }
    /** Adds a user or changes a password. Only a hash of the password leaves this member. */
    | { kind: "set-password"; change: PasswordChange }
  );

/** Adds a user, who has no password if `password` is undefined, or changes the password of an existing user. */
export type PasswordChange =
  | { readonly kind: "add-user"; readonly user: string; readonly password: string | undefined }
  | {
      readonly kind: "change-password";
      readonly user: string;
      readonly password: string;
      /** Stored instead if `password` is empty. If both are empty, no password authenticates the user. */
      readonly hashedPassword: string;
    };

/** The part of the core's state that the API layer needs to validate a request without calling the core. */
export type ApiState = Readonly<{
  leader: MemberId | undefined;
  isLearner: boolean;
  /** Authentication is enabled, so requests must carry credentials. */
  isAuthEnabled: boolean;
  /** Bytes of the database that count against the quota. */
  databaseBytes: number;
  quotaBytes: number | undefined;
  /** Entries committed and not yet applied. */
  applyBacklog: number;
  /** Whether this member's disk has free space for more data. */
  hasFreeSpace: boolean;
  /** Whether this member is short of memory, which lowers the limits on memory that clients may hold. */
  hasMemoryPressure: boolean;
  /** False while this member is so close to its memory limit that it rejects writes. */
  hasMemory: boolean;
  /** This member's disk is stalled, it has stopped applying entries, or the cluster has a `CORRUPT` alarm. */
  isImpaired: boolean;
  /** Whether this member serves clients, or rejects them so that they move to a healthier member. */
  service: ServiceStatus;
}>;

/** Compares all fields except the quota, which never changes. */
export function isSameState(one: ApiState, other: ApiState): boolean {
  return (
    one.leader === other.leader &&
    one.isLearner === other.isLearner &&
    one.isAuthEnabled === other.isAuthEnabled &&
    one.databaseBytes === other.databaseBytes &&
    one.quotaBytes === other.quotaBytes &&
    one.applyBacklog === other.applyBacklog &&
    isSameService(one.service, other.service) &&
    one.hasFreeSpace === other.hasFreeSpace &&
    one.isImpaired === other.isImpaired &&
    one.hasMemory === other.hasMemory &&
    one.hasMemoryPressure === other.hasMemoryPressure
  );
}

/** A message from the core to the API layer. `parts` are byte buffers that form one message when concatenated. */
export type FromCore =
  /** A complete encoded response. */
  | { kind: "reply"; serial: number; parts: readonly Uint8Array[] }
  /** One message of a server stream, which `last` ends. The core waits for a `pull` before it sends the next. */
  | { kind: "chunk"; serial: number; parts: readonly Uint8Array[]; last: boolean }
  /**
   * The next chunk of one large response, of which `remainingBytes` follow. The first chunk is empty. The core waits for a
   * `pull` before it sends the next.
   */
  | { kind: "response-part"; serial: number; parts: readonly Uint8Array[]; remainingBytes: number }
  /** Ends a request, or the watch stream with that number, with an error. */
  | { kind: "fail"; serial: number; fault: Fault }
  /** One encoded `WatchResponse` or, with `remainingBytes`, the next chunk of one. */
  | { kind: "watch"; stream: number; parts: readonly Uint8Array[]; remainingBytes?: number | undefined }
  | { kind: "state"; state: ApiState };

/** The API layer's channel to the core. */
export interface CoreLink {
  send(message: ToCore): void;
}
