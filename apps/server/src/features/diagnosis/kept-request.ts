import type { LogIndex, MemberId } from "@quorate/common";
import type { Interruption, KnownLeader } from "../../core/tracing/interruptions.js";
import type { QueueTime } from "../../core/tracing/stages.js";
import type { MemberPart } from "./entry-part.js";

/** A request that is remembered, with what is known of its way. Times are monotonic milliseconds. */
export type KeptRequest = {
  /** 32 hexadecimal digits: the member that was asked, and the request's own number there; or the trace that began with it. */
  readonly id: string;
  /** The trace of the client, or an empty text. */
  readonly clientTrace: string;
  /** The exported trace, or an empty text. */
  readonly traceId: string;
  /** As `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly tookMs: number;
  /** Milliseconds since the Unix epoch. */
  readonly startWallMs: number;
  /** The code of gRPC that it ended with. */
  readonly code: number;
  readonly hasFailed: boolean;
  /** Why, in the words that the client got. */
  readonly refusal: string;
  readonly work: Work;
  /** The calls that the member has made to itself for a lock or an election. */
  readonly steps?: readonly KeptRequest[] | undefined;
  /** Absent when it has not waited for its client's share of the member. */
  readonly queued?: QueueTime | undefined;
  /** What members did for its entry, this one first. */
  parts: readonly MemberPart[];
  /** Members that have not said what they did for it. */
  silent: readonly MemberId[];
  /** The interruptions of each member that has reported them, while the request lasted. */
  readonly interruptions: Map<MemberId, readonly Interruption[]>;
  /** The leaders that this member knew until shortly after the request. */
  leaders: readonly KnownLeader[];
};

/** What a request made the core do. */
export type Work =
  /** It was answered without the core, or by a part of it that has no stages. */
  | { readonly kind: "none" }
  | {
      readonly kind: "read";
      readonly isLinearizable: boolean;
      readonly isTxn: boolean;
      /** There is no other member whose word it could have waited for. */
      readonly isAlone: boolean;
      readonly servedMs: number | undefined;
    }
  /** `index` is that of its entry, undefined while it is not in the log as far as is known. */
  | { readonly kind: "write"; readonly serial: number; index: LogIndex | undefined };
