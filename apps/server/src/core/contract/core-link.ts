import type { LeaseId, MemberId, Revision, SpanContext } from "@quorate/common";
import type { MirrorState, RangeQuery } from "@quorate/mvcc";
import type { Fault, MemberRequest } from "@quorate/state-machine";
import { isSameService, type Service } from "./service-level.js";

/**
 * Who a client is, as far as a front can tell. The core finds out what a token is worth; a name
 * from a certificate is one that the connection has verified.
 */
export type Caller = Readonly<{
  token: string | undefined;
  certifiedName: string | undefined;
  /** The member asks itself, for its pages. It may know everything. */
  isMember?: true;
  /** The encoded `ClientConnection`. It decides whose share of the member is used, and grants nothing. */
  connection?: string | undefined;
}>;

/** Somebody without credentials or a connection. */
export const anybody: Caller = { token: undefined, certifiedName: undefined };
/** The member itself. */
export const memberItself: Caller = { token: undefined, certifiedName: undefined, isMember: true };

/**
 * What a front and the core say to each other: plain data and encoded bytes, never a shared object,
 * so that a front may live in another thread. `serial` pairs an answer with its question and is
 * unique among a member's questions; `stream` names one open stream of a front.
 */
export type ToCore =
  | ClientQuestion
  /** `client` is who asks, as `ChangeNotes` keeps it. */
  | {
      kind: "propose";
      serial: number;
      caller: Caller;
      entry: Uint8Array;
      trace: SpanContext | undefined;
      client?: string | undefined;
      /** It names a range, revokes a lease or keeps a stored value, so its size says nothing about its cost. */
      coversRange?: boolean | undefined;
    }
  /**
   * Asks what a mirror of the store has to know before it may be read for clients: a front thread reads there by itself. Refused while
   * clients need rights, of which only the core knows. The answer: a byte with the length of the header for answers, this header, and the news.
   */
  | { kind: "store-news"; serial: number; serializable: boolean; seen: MirrorState }
  /** Asks for a token. The answer is that of `Authenticate`. */
  | { kind: "login"; serial: number; caller?: Caller; user: string; password: string; trace?: SpanContext | undefined }
  /** More of a stream that the core answers piece by piece may be sent. */
  | { kind: "pull"; serial: number }
  | { kind: "cancel"; serial: number }
  /** The client has gone. If work can be saved, the request fails now; otherwise it is answered as usual. */
  | { kind: "abandon"; serial: number }
  /**
   * The caller has waited this long, in milliseconds, which is as long as it may. Answered by a
   * failure that says why.
   */
  | { kind: "give-up"; serial: number; waitedMs: number }
  | { kind: "raise-no-space" }
  /** `logsInAgain`: if the stream is ended, its client gets a new token and resumes its watches. */
  | { kind: "watch-open"; stream: number; caller: Caller; logsInAgain?: boolean }
  | { kind: "watch-request"; stream: number; request: Uint8Array; trace: SpanContext | undefined }
  /** Bytes that were sent on the stream have left the front. */
  | { kind: "watch-drained"; stream: number; bytes: number }
  /** Moves the stream to another member, if its client has asked for fault masking or it expects progress notifications. */
  | { kind: "watch-move"; stream: number; hasAsked: boolean }
  | { kind: "watch-close"; stream: number };

/**
 * What a client asks for that is not an entry of the log by itself. Each kind needs a right, which
 * `Access` knows.
 */
export type ClientQuestion = Readonly<{ serial: number; caller: Caller; trace?: SpanContext | undefined }> &
  (
    | { kind: "range"; query: RangeQuery; serializable: boolean; trace: SpanContext | undefined }
    | { kind: "range-stream"; query: RangeQuery; serializable: boolean }
    /** `newestRevision` is the newest that the ranges of a serializable one name. */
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
    /** An RPC of a feature, with its decoded request. */
    | { kind: "rpc"; path: string; request: unknown; metadata: string | undefined }
    /** `action` is a number of `DowngradeRequest_DowngradeAction`. */
    | { kind: "downgrade"; action: number; version: string }
    /** Hands leadership to another voter; answered with an empty message when that one leads. */
    | { kind: "move-leader"; to: MemberId }
    /**
     * Changes the members; answered when the change is applied here, with the encoded answer, or
     * refused. Waits as long as its caller does.
     */
    | { kind: "member-change"; request: MemberRequest }
    /** Adds a user or changes a password. Only a hash of the password leaves this member. */
    | { kind: "set-password"; change: PasswordChange }
  );

/**
 * A new user, without password when that is undefined; or another password for one who is there.
 */
export type PasswordChange =
  | { readonly kind: "add-user"; readonly user: string; readonly password: string | undefined }
  | {
      readonly kind: "change-password";
      readonly user: string;
      readonly password: string;
      /** Stored instead if `password` is empty. If both are, no password lets the user in. */
      readonly hashedPassword: string;
    };

/** What a front must know to check a request without asking. */
export type FrontState = Readonly<{
  leader: MemberId | undefined;
  isLearner: boolean;
  /** Clients have to say who they are. */
  needsCallers: boolean;
  /** Bytes of the database that count against the quota. */
  databaseBytes: number;
  quotaBytes: number | undefined;
  /** Entries committed and not yet applied. */
  applyBacklog: number;
  /** Whether this member's disk has room for more data. */
  hasRoom: boolean;
  /** Whether this member is short of memory, which lowers the shares of what clients hold. */
  hasPressure: boolean;
  /** False while this member is so close to its memory limit that it refuses writes. */
  hasMemory: boolean;
  /** This member's disk is stalled, it has stopped applying entries, or the cluster has a `CORRUPT` alarm. */
  isImpaired: boolean;
  service: Service;
}>;

/** True when the two tell a front the same. The quota never changes. */
export function isSameState(one: FrontState, other: FrontState): boolean {
  return (
    one.leader === other.leader &&
    one.isLearner === other.isLearner &&
    one.needsCallers === other.needsCallers &&
    one.databaseBytes === other.databaseBytes &&
    one.applyBacklog === other.applyBacklog &&
    isSameService(one.service, other.service) &&
    one.hasRoom === other.hasRoom &&
    one.isImpaired === other.isImpaired &&
    one.hasMemory === other.hasMemory &&
    one.hasPressure === other.hasPressure
  );
}

export type FromCore =
  /** The whole answer: one encoded response message, in parts. */
  | { kind: "reply"; serial: number; parts: readonly Uint8Array[] }
  /**
   * One message of a streamed answer; `last` ends it. The core waits for a `pull` before it sends
   * the next.
   */
  | { kind: "chunk"; serial: number; parts: readonly Uint8Array[]; last: boolean }
  /**
   * The next bytes of a large response, of which `restBytes` follow. The first piece is empty. The core
   * waits for a `pull` before it sends the next.
   */
  | { kind: "piece"; serial: number; parts: readonly Uint8Array[]; restBytes: number }
  /** Ends a request, or the watch stream with that number. */
  | { kind: "fail"; serial: number; fault: Fault }
  /** One encoded `WatchResponse`, in parts; or, with `restBytes`, the next piece of one. */
  | { kind: "watch"; stream: number; parts: readonly Uint8Array[]; restBytes?: number | undefined }
  | { kind: "state"; state: FrontState };

/** One front's line to the core. */
export interface CoreLink {
  send(message: ToCore): void;
}
