import { signal } from "@preact/signals";
import type { Connection } from "./connection.js";
import { RejectionError, unimplemented } from "./gateway.js";

/** The summary of a request trace that a member has retained. Times are microseconds, as decimal strings. */
export type TraceSummary = Readonly<{
  trace_id?: string;
  id: string;
  method?: string;
  member_id?: string;
  member_name?: string;
  start_us?: string;
  duration_us?: string;
  code?: number;
  explanation?: string;
}>;

/** One span of a request trace. */
export type TraceSpan = Readonly<{
  id: string;
  parent_id?: string;
  name?: string;
  member_id?: string;
  member_name?: string;
  offset_us?: string;
  duration_us?: string;
  /** Set if the span had not ended yet. */
  open?: boolean;
  attributes?: readonly Readonly<{ name?: string; value?: string }>[];
}>;

/** A request's trace. `silent_members` are the IDs of the members that did not respond to the query for it. */
export type Trace = Readonly<{
  trace?: TraceSummary;
  spans?: readonly TraceSpan[];
  silent_members?: readonly string[];
}>;
export type Traces = Readonly<{
  traces?: readonly TraceSummary[];
  more?: boolean;
  count?: string;
  silent_members?: readonly string[];
}>;

/** A problem or notice in a diagnosis. `sentence` describes it to the user. */
export type Finding = Readonly<{
  severity?: "WARNING" | "CRITICAL";
  kind?: string;
  sentence?: string;
  advice?: string;
}>;

/** A root cause, the findings that follow from it, and the cluster's automatic reactions to it. */
export type Cause = Readonly<{ finding: Finding; symptoms?: readonly Finding[]; reactions?: readonly string[] }>;

/** The time and author that the members have recorded for a revision. */
export type RevisionMetadata = Readonly<{
  revision?: string;
  time_us?: string;
  user?: string;
  address?: string;
  program?: string;
}>;

export type TraceQuery = Readonly<{ limit: number; order: "SLOWEST" | "NEWEST"; failed?: boolean }>;

/** A member during a migration from etcd to Quorate. `hash` is the result of the last comparison of its data. */
export type MigrationMember = Readonly<{
  ID: string;
  name?: string;
  kind?: "ETCD" | "QUORATE";
  version?: string;
  hash?: "EQUAL" | "DIFFERENT";
}>;

type MigrationStatus = Readonly<{
  phase?: "MIGRATING" | "FINISHED";
  members?: readonly MigrationMember[];
  next_step?: string;
}>;

/**
 * Continuous backup at one member. A base is a full copy of the database. Only the uploader, the member that writes to
 * the backup archive, reports the fields after `error`.
 */
export type BackupState = Readonly<{
  url?: string;
  encrypted?: boolean;
  uploader?: boolean;
  max_lag_us?: string;
  error?: string;
  lag_us?: string;
  archived_revision?: string;
  archived_time_us?: string;
  base_revision?: string;
  base_time_us?: string;
  base_bytes?: string;
  base_pending?: boolean;
  gap_after_revision?: string;
  gap_before_revision?: string;
  oldest_revision?: string;
  oldest_time_us?: string;
  verified_time_us?: string;
  verification_failure?: string;
}>;

/** `source` is "cluster", "flag" or "default". */
export type ClusterSetting = Readonly<{
  name?: string;
  value?: string;
  source?: string;
  author?: string;
  changed_time_us?: string;
}>;

/**
 * One member's state in a diagnosis. `silent` marks one that did not respond. Such members and etcd
 * report no version.
 */
export type MemberCondition = Readonly<{
  member_id?: string;
  member_name?: string;
  silent?: boolean;
  leader?: boolean;
  version?: string;
  learner?: boolean;
  backup?: BackupState;
  cluster_settings?: readonly ClusterSetting[];
  witness?: Readonly<{
    url?: string;
    /** The last record that the member has read there. It names the members which have all acknowledged writes. */
    record?: object;
    problem?: string;
    /** Whether the member is a quorum by itself. */
    alone?: boolean;
    /** Why the member could not continue alone now. */
    obstacle?: string;
    /** Why its peer has not recently read back a test object that this member has stored at the witness. */
    unverified?: string;
  }>;
}>;

/** The network path between two members. If a fault has one direction, `from_id` cannot reach the other member. */
export type ClusterLink = Readonly<{
  one_id: string;
  other_id: string;
  state?: string;
  round_trip_us?: string;
  from_id?: string;
}>;

export type LeaderChange = Readonly<{
  term: string;
  leader_id: string;
  previous_id: string;
  time_us?: string;
  reason?: string;
}>;

type Diagnosis = Readonly<{
  header?: Readonly<{ cluster_id?: string }>;
  findings?: readonly Finding[];
  /** `risk` says in one sentence what one more failure would cost. */
  analysis?: Readonly<{ causes?: readonly Cause[]; risk?: string }>;
  members?: readonly MemberCondition[];
  network?: Readonly<{ links?: readonly ClusterLink[]; leader_changes?: readonly LeaderChange[] }>;
}>;

const diagnosisPath = "/quorate/v1/diagnosis";
/** The timeout for querying a member that its peer could not reach. It is short because that member is often down. */
const peerViewTimeoutMs = 4000;
const diagnosisTimeoutMs = 10_000;

/** The client of Quorate's diagnostics API, which etcd members do not have. */
export class DiagnosticsClient {
  readonly isAvailable = signal(false);
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Detects whether the member has this API. A permission error counts as available, and the screens report it. */
  async detect(): Promise<void> {
    try {
      await this.#connection.call("/quorate/v1/traces", { limit: "1", local: true });
      this.isAvailable.value = true;
    } catch (error) {
      if (!(error instanceof RejectionError)) throw error;
      this.isAvailable.value = error.code !== unimplemented;
    }
  }

  traces(wanted: TraceQuery, stop: AbortSignal): Promise<Traces> {
    return this.#connection.call("/quorate/v1/traces", wanted, { signal: stop });
  }

  trace(id: string, stop: AbortSignal): Promise<Trace> {
    // `exported_names` asks for the span names that are exported to OpenTelemetry.
    return this.#connection.call("/quorate/v1/trace", { id, exported_names: true }, { signal: stop });
  }

  /** Fetches the time and author of revisions. Unknown revisions are omitted, and a rejected request yields none. */
  async changes(revisions: readonly string[]): Promise<readonly RevisionMetadata[]> {
    try {
      const response = await this.#connection.call<{ changes?: RevisionMetadata[] }>("/quorate/v1/changes", {
        revisions,
      });
      return response.changes ?? [];
    } catch (error) {
      if (error instanceof RejectionError) return [];
      throw error;
    }
  }

  /** The migration status, with the result of the last hash comparison. Empty if the member lacks this service. */
  async migration(stop: AbortSignal): Promise<MigrationStatus> {
    try {
      const options = { signal: stop, timeoutMs: diagnosisTimeoutMs, isPoll: true };
      return await this.#connection.call("/quorate/v1/migration/status", {}, options);
    } catch (error) {
      if (error instanceof RejectionError && error.code === unimplemented) return {};
      throw error;
    }
  }

  /**
   * Fetches a diagnosis. Peers that the member cannot reach are queried directly, and the member with the most complete
   * view then analyzes all reports.
   */
  async diagnosis(stop: AbortSignal): Promise<Diagnosis> {
    const connection = this.#connection;
    const first = await connection.call<Diagnosis>(diagnosisPath, {}, { signal: stop, timeoutMs: diagnosisTimeoutMs });
    const own = { origin: connection.origin.value, diagnosis: first, responding: respondingMembersOf(first) };
    // Asks one member for a diagnosis. The result is a list of one view, or empty if the response is unusable.
    const viewAt = async (origin: string, request: unknown) => {
      const options = { signal: stop, timeoutMs: peerViewTimeoutMs, isPoll: true };
      const diagnosis = await connection
        .callAt<Diagnosis>(origin, diagnosisPath, request, options)
        .catch(() => undefined);
      const isUsable = diagnosis !== undefined && diagnosis.header?.cluster_id === first.header?.cluster_id;
      return isUsable ? [{ origin, diagnosis, responding: respondingMembersOf(diagnosis) }] : [];
    };
    const origins = connection.members.value
      .filter(({ id }) => first.members?.some(({ member_id, silent }) => member_id === id && silent === true))
      .flatMap((member) => connection.originOf(member) ?? []);
    const views = [own, ...(await Promise.all(origins.map((origin) => viewAt(origin, {})))).flat()];
    if (views.length === 1) return first;
    const best = views.reduce((a, b) => (b.responding.length > a.responding.length ? b : a));
    const [merged = best] = await viewAt(best.origin, {
      relayed: { members: views.flatMap(({ responding }) => responding) },
    });
    return merged.diagnosis;
  }
}

function respondingMembersOf({ members = [] }: Diagnosis): readonly MemberCondition[] {
  return members.filter(({ silent }) => silent !== true);
}
