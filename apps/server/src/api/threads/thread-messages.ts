import type { MemberId } from "@quorate/common";
import type { MirrorPlace } from "@quorate/mvcc";
import type { LineFacts } from "@quorate/telemetry";
import type { Counts } from "@quorate/telemetry/internal";
import type { RoomSize } from "@quorate/transport";
import type { HttpInfo } from "@quorate/transport/internal";
import type { ClientSighting } from "../../certificates/recent-clients.js";
import type { Config, ListenerPlan } from "../../config/config.js";
import type { EndedCall, RequestStages } from "../grpc/call-recorder.js";
import type { FrontPlace } from "../../core/wire/request-ids.js";
import type { StartFailure } from "../../failure/start-failure.js";
import type { Period } from "../../features/usage/load-period.js";
import type { Readiness } from "../grpc/health-service.js";
import type { ClientLoad } from "../../metrics/collect-traffic.js";

/** What a front thread starts with. */
export type FrontThreadData = Readonly<{
  config: Config;
  /** Ports that it shares with the other front threads. */
  plans: readonly ListenerPlan[];
  /** For connections of clients, with all threads. */
  room: RoomSize;
  place: FrontPlace;
  /** Where the clock of the main thread begins. */
  clockOriginMs: number;
}>;

/** What a thread has done since it began. */
export type ThreadTotals = Readonly<{
  /** Time in which it was not waiting for anything. */
  activeSeconds: number;
  /** Ranges that it has answered by itself. */
  ownReads: number;
}>;

/** An HTTP request that is no call of a method: the main thread answers it. */
export type PageRequest = Readonly<{
  url: string;
  method: string;
  headers: readonly (readonly [string, string])[];
  info: HttpInfo;
}>;

export type PageAnswer =
  | Readonly<{
      kind: "page";
      status: number;
      headers: readonly (readonly [string, string])[];
      body: Uint8Array | undefined;
    }>
  | Readonly<{ kind: "failed"; reason: string }>;

/**
 * What the main thread tells a front thread. Answers of the core come as `ArrayBuffer`, all of one
 * turn in one.
 */
export type ToFrontThread =
  | ArrayBuffer
  /** The member is there. */
  | { kind: "join"; member: MemberId; startMs: number; store: MirrorPlace }
  | { kind: "open"; readiness: Readiness }
  | { kind: "divert"; isDiverted: boolean }
  | { kind: "collect-garbage"; scope: "all" | "all-and-shrink" }
  | { kind: "resized"; memory: Config["memory"] }
  | { kind: "count" }
  | { kind: "page"; id: number; answer: PageAnswer }
  | { kind: "stages"; id: number; stages: RequestStages }
  | { kind: "end-streams" }
  | { kind: "stop"; graceMs: number };

/** What a front thread tells the main thread. Questions to the core come as `ArrayBuffer`. */
export type FromFrontThread =
  | ArrayBuffer
  | { kind: "listening"; failure: StartFailure | undefined }
  /** A line for the log. */
  | { kind: "line"; line: string; facts: LineFacts | undefined }
  /**
   * What was counted since the last time, what is open now, and totals since the thread began.
   */
  | { kind: "counted"; counts: Counts; load: ClientLoad; totals: ThreadTotals }
  | { kind: "page"; id: number; request: PageRequest }
  /** Nobody waits for the page any more. */
  | { kind: "page-gone"; id: number }
  /** A call that may be worth remembering. */
  | { kind: "ended"; call: EndedCall }
  | { kind: "stages"; id: number; call: EndedCall }
  /** The reads that the thread has served itself. */
  | { kind: "load"; period: Period }
  | { kind: "client-certificate"; sighting: ClientSighting }
  | { kind: "stopped" };
