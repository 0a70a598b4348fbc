import { computed, signal } from "@preact/signals";
import type { RequestOptions, Connection, Member } from "./connection.js";
import { needsToken, RejectionError } from "./gateway.js";
import type { StatusResponse, WireMember } from "./messages.js";
import { readAuthRevision, readHistogram, readRedundancy, readVersion } from "./metrics-text.js";

/** One latency measurement of a member. `tookMs` is undefined if it did not respond. */
export type Sample = Readonly<{ atMs: number; tookMs: number | undefined }>;

/** The latest status and metrics of a member. */
export type MemberHealth = Readonly<{
  member: Member;
  origin: string | undefined;
  /** Undefined if the member did not respond, or rejected the request. */
  status: StatusResponse | undefined;
  /** Whether the member has responded, even if with an error. */
  isResponding: boolean;
  rejection: RejectionError | undefined;
  samples: readonly Sample[];
  /** Quorate's version. etcd reports none. */
  version: string | undefined;
  /**
   * Whether a two-voter cluster with a witness would survive the loss of either member. Undefined without a witness.
   * The value comes from the metrics, because only root may request a diagnosis.
   */
  isRedundant: boolean | undefined;
  authRevision: number | undefined;
  /** The mean round-trip time to each peer, by member ID. */
  roundTripsMs: ReadonlyMap<string, number>;
}>;

const samplesMax = 120;
const statusTimeoutMs = 2000;
/** The metrics are large, so they are fetched only once in this many polls. */
const pollsPerMetrics = 4;

/** The cumulative sum, in seconds, and count of one member's round trips, by the peer's hexadecimal ID. */
type Totals = ReadonlyMap<string, Readonly<{ sum: number; count: number }>>;

/** Polls the status and metrics of all members while the page is open. */
export class Health {
  readonly members = signal<readonly MemberHealth[]>([]);
  /** Changes when users or roles do. It comes from the metrics, because every request of the Auth service costs a log entry. */
  readonly authRevision = computed(() => Math.max(0, ...this.members.value.map((one) => one.authRevision ?? 0)));
  readonly #connection: Connection;
  readonly #totals = new Map<string, Totals>();
  #pollCount = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async refresh(stop?: AbortSignal): Promise<void> {
    const connection = this.#connection;
    const options = { isPoll: true, signal: stop };
    if (connection.servingMemberId.value === undefined) {
      const own = await connection.callAt<StatusResponse>("", "maintenance/status", {}, options).catch(() => undefined);
      if (own?.header.member_id !== undefined) connection.servingMemberId.value = own.header.member_id;
    }
    try {
      const { members = [] } = await connection.call<{ members?: readonly WireMember[] }>(
        "cluster/member/list",
        // A serializable read works without a leader.
        { linearizable: false },
        options,
      );
      connection.setMembers(members);
    } finally {
      // Poll the known members even if the list is unavailable, so that their state does not go stale.
      await this.#pollAll(options);
    }
  }

  async #pollAll(options: RequestOptions): Promise<void> {
    const connection = this.#connection;
    const withMetrics = this.#pollCount % pollsPerMetrics === 0;
    this.#pollCount += 1;
    const members = await Promise.all(
      connection.members.value.map((member) => this.#pollMember(member, { ...options, withMetrics })),
    );
    if (options.signal?.aborted === true) return;
    this.members.value = members;
    for (const one of members) if (knowsLeader(one) || needsToken(one.rejection)) connection.recordRecovery(one.origin);
  }

  async #pollMember(
    member: Member,
    { withMetrics, ...options }: RequestOptions & { withMetrics: boolean },
  ): Promise<MemberHealth> {
    const origin = this.#connection.originOf(member);
    const before = this.members.value.find((one) => one.member.id === member.id);
    const startMs = performance.now();
    const statusOptions = { ...options, timeoutMs: statusTimeoutMs };
    const response =
      origin === undefined
        ? undefined
        : await this.#connection
            .callAt<StatusResponse>(origin, "maintenance/status", {}, statusOptions)
            .catch((error: unknown) => (error instanceof RejectionError ? error : undefined));
    const [status, rejection] = response instanceof RejectionError ? [undefined, response] : [response, undefined];
    const isResponding = response !== undefined;
    const tookMs = isResponding ? performance.now() - startMs : undefined;
    const metrics = withMetrics && origin !== undefined && isResponding ? await readMetrics(origin) : undefined;
    const lastRoundTrips = (response && before?.roundTripsMs) ?? new Map<string, number>();
    return {
      member,
      origin,
      status,
      isResponding,
      rejection,
      samples: [...(before?.samples ?? []), { atMs: Date.now(), tookMs }].slice(-samplesMax),
      version: metrics === undefined ? before?.version : readVersion(metrics),
      isRedundant: metrics === undefined ? before?.isRedundant : readRedundancy(metrics),
      authRevision: metrics === undefined ? before?.authRevision : readAuthRevision(metrics),
      roundTripsMs: metrics === undefined ? lastRoundTrips : this.#roundTrips(member.id, metrics),
    };
  }

  /** The mean round-trip times since the previous poll or, on the first poll, since the member started. */
  #roundTrips(id: string, text: string): ReadonlyMap<string, number> {
    const totals = readHistogram(text, "etcd_network_peer_round_trip_time_seconds", "To");
    const before = this.#totals.get(id);
    this.#totals.set(id, totals);
    const means = new Map<string, number>();
    for (const [to, now] of totals) {
      const last = before?.get(to);
      // Without further round trips since the last poll, or after a restart, use the totals instead of their increase.
      const isNew = last === undefined || now.count <= last.count;
      const [sum, count] = isNew ? [now.sum, now.count] : [now.sum - last.sum, now.count - last.count];
      if (count > 0) means.set(BigInt(`0x${to}`).toString(), (1000 * sum) / count);
    }
    return means;
  }
}

function readMetrics(origin: string): Promise<string | undefined> {
  return fetch(`${origin}/metrics?quorate`, { signal: AbortSignal.timeout(statusTimeoutMs) })
    .then((response) => response.text())
    .catch(() => undefined);
}

function knowsLeader({ status }: MemberHealth): boolean {
  return (status?.leader ?? "0") !== "0";
}

/** The active alarms according to the members' status, as one text that is empty if there is none. */
export function alarmsOf(members: readonly MemberHealth[]): string {
  const errors = new Set(members.flatMap(({ status }) => status?.errors ?? []));
  return [...errors]
    .filter((error) => error.includes("alarm:"))
    .sort()
    .join();
}

/** The leader according to the responding member with the highest term. */
export function leaderOf(members: readonly MemberHealth[]): string | undefined {
  const newest = members
    .filter(knowsLeader)
    .sort((one, other) => Number(other.status?.raftTerm ?? 0) - Number(one.status?.raftTerm ?? 0))[0];
  return newest?.status?.leader;
}
