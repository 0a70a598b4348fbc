import type { EndedCall, Readiness, RequestStages } from "@quorate/api/grpc";
import type { MemberId } from "@quorate/common";
import type { ApiThreadSlot } from "@quorate/core/wire";
import type { AuditEvent } from "@quorate/features/audit";
import type { LoadPeriod } from "@quorate/features/usage";
import type { MirrorPlace } from "@quorate/mvcc";
import type { LineFacts } from "@quorate/telemetry";
import type { MetricIncrements } from "@quorate/telemetry/internal";
import type { RoomSize } from "@quorate/transport";
import type { HttpInfo } from "@quorate/transport/internal";
import type { ClientObservation } from "../../certificates/recent-clients.js";
import type { ProcessSettings } from "../../config/cluster-settings.js";
import type { Config, ListenerPlan } from "../../config/config.js";
import type { StartFailure } from "../../failure/start-failure.js";
import type { ClientLoad } from "../../metrics/collect-traffic.js";
import type { ThreadWaitsMessage } from "./thread-waits.js";

/** The `workerData` of an API thread. */
export type ApiThreadData = Readonly<{
  config: Config;
  /** The listeners that it shares with the other API threads. */
  plans: readonly ListenerPlan[];
  /** The limit on client connections, which all threads share. */
  connectionLimit: RoomSize;
  /** The thread's index and the number of threads, which keep its request IDs distinct from theirs. */
  threadSlot: ApiThreadSlot;
  /** The origin of the main thread's monotonic clock. */
  clockOriginMs: number;
}>;

/** A thread's counters since its start. */
export type ThreadTotals = Readonly<{
  /** The time for which its event loop was busy. */
  activeSeconds: number;
  /** The ranges that it has served from its read replica. */
  ownReads: number;
}>;

/** An HTTP request that is not an RPC. The main thread handles it. */
export type PageRequest = Readonly<{
  url: string;
  method: string;
  headers: readonly (readonly [string, string])[];
  info: HttpInfo;
}>;

export type PageResponse =
  | Readonly<{
      kind: "page";
      status: number;
      headers: readonly (readonly [string, string])[];
      body: Uint8Array | undefined;
    }>
  | Readonly<{ kind: "failed"; reason: string }>;

/** Messages from the main thread to an API thread. An `ArrayBuffer` is a batch of the core's responses. */
export type ToApiThread =
  | ArrayBuffer
  | ThreadWaitsMessage
  /**
   * The member is open, and the thread can connect to its core. `store` says where its read replica finds the database.
   */
  | { kind: "join"; member: MemberId; startMs: number; store: MirrorPlace }
  | { kind: "open"; readiness: Readiness }
  /** Starts or stops turning clients away, so that they use other members. */
  | { kind: "divert"; isDiverted: boolean }
  | { kind: "collect-garbage"; scope: "all" | "all-and-shrink" }
  /** The memory budget has changed. */
  | { kind: "resized"; memory: Config["memory"] }
  /** Cluster settings have changed. */
  | { kind: "settings"; settings: ProcessSettings }
  /** Asks for the thread's metrics, which it sends as "counted". */
  | { kind: "count" }
  | { kind: "page"; id: number; response: PageResponse }
  /** How long each stage of a call took, in response to the thread's "stages" message with this `id`. */
  | { kind: "stages"; id: number; stages: RequestStages }
  | { kind: "end-streams" }
  | { kind: "stop"; graceMs: number };

/** Messages from an API thread to the main thread. An `ArrayBuffer` is a batch of requests to the core. */
export type FromApiThread =
  | ArrayBuffer
  | ThreadWaitsMessage
  | { kind: "listening"; failure: StartFailure | undefined }
  /** A formatted line for the log, and its metadata. */
  | { kind: "line"; line: string; facts: LineFacts | undefined }
  /** The metric increments since the last report, the current load, and the totals since the thread's start. */
  | { kind: "counted"; counts: MetricIncrements; load: ClientLoad; totals: ThreadTotals }
  | { kind: "page"; id: number; request: PageRequest }
  /** The client has cancelled the page request. */
  | { kind: "page-gone"; id: number }
  /** A finished call whose trace may be worth retaining. */
  | { kind: "ended"; call: EndedCall }
  /** Asks how long each stage of a call took, for a client that wants to know. */
  | { kind: "stages"; id: number; call: EndedCall }
  /** The reads that the thread has served itself. */
  | { kind: "load"; period: LoadPeriod }
  | { kind: "client-certificate"; observation: ClientObservation }
  | { kind: "audit"; events: readonly AuditEvent[] }
  | { kind: "stopped" };
