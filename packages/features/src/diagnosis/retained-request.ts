import type { LogIndex, MemberId } from "@quorate/common";
import type { Interruption, KnownLeader, QueueTime } from "@quorate/core/tracing";
import type { MemberSpans } from "./entry-spans.js";

/** A finished request that is retained for diagnosis, with its stages. Times are monotonic milliseconds. */
export type RetainedRequest = {
  /**
   * 32 hexadecimal digits: the serving member's ID and the request ID, or the ID of a trace that began with this
   * request.
   */
  readonly id: string;
  /** The ID of the client's trace, or an empty string. */
  readonly clientTrace: string;
  /** The ID of the exported trace, or an empty string. */
  readonly traceId: string;
  /** As `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly tookMs: number;
  /** Milliseconds since the Unix epoch. */
  readonly startWallMs: number;
  /** The gRPC status code. */
  readonly code: number;
  readonly hasFailed: boolean;
  /** The error message that the client received. */
  readonly rejection: string;
  readonly work: Work;
  /** The calls that the member has made to itself for a lock or an election. */
  readonly steps?: readonly RetainedRequest[] | undefined;
  /** Its time in the scheduler's queue. Absent if it was not queued. */
  readonly queued?: QueueTime | undefined;
  /** Each member's spans for the request's log entry. */
  memberSpans: readonly MemberSpans[];
  /** The members whose spans for the entry are missing. */
  silentMembers: readonly MemberId[];
  /** The interruptions (pauses, faulty links, slow disks) during the request, for each member that has reported. */
  readonly interruptions: Map<MemberId, readonly Interruption[]>;
  /** The leaders that this member knew until shortly after the request. */
  leaders: readonly KnownLeader[];
};

/** What a request made the core do, which is the part of the server that runs Raft, apply and reads. */
export type Work =
  /** The request was served without the core, or by a part of the core that records no stages. */
  | { readonly kind: "none" }
  | {
      readonly kind: "read";
      readonly isLinearizable: boolean;
      readonly isTxn: boolean;
      /** The cluster has no other member, so the read did not wait for a ReadIndex. */
      readonly isOnlyMember: boolean;
      /** When the member began to read the keys. Undefined if that was not recorded. */
      readonly servedMs: number | undefined;
    }
  /** `index` is the index of the request's entry, or undefined if no entry has been found in the log. */
  | { readonly kind: "write"; readonly serial: number; index: LogIndex | undefined };
