import { computed, signal } from "@preact/signals";
import type { AskOptions, Connection, Member } from "./connection.js";
import { needsToken, Refusal } from "./gateway.js";
import type { StatusAnswer, WireMember } from "./messages.js";
import { readAuthRevision, readHistogram, readRedundancy, readVersion } from "./metrics-text.js";

/** How a member answered at one moment: in milliseconds, or not at all. */
export type Sample = Readonly<{ atMs: number; tookMs: number | undefined }>;

/** What is known of a member. */
export type MemberHealth = Readonly<{
  member: Member;
  origin: string | undefined;
  /** Undefined if the member is silent, or has refused the request. */
  status: StatusAnswer | undefined;
  /** A refusal is a response too. */
  isAnswering: boolean;
  refusal: Refusal | undefined;
  samples: readonly Sample[];
  /** Quorate's version. etcd and Quorate 0.1.0 report none. */
  version: string | undefined;
  /** Undefined without a witness. It comes from the metrics, because only root may ask for a diagnosis. */
  isRedundant: boolean | undefined;
  authRevision: number | undefined;
  /** Mean time to each other member and back, by their ids, in milliseconds. */
  roundTripsMs: ReadonlyMap<string, number>;
}>;

const samplesMax = 120;
const statusTimeoutMs = 2000;
/** Metrics are long: they are read once in so many turns. */
const turnsPerMetrics = 4;

type Totals = ReadonlyMap<string, Readonly<{ sum: number; count: number }>>;

/** Asks all members how they are, as long as the page is open. */
export class Health {
  readonly members = signal<readonly MemberHealth[]>([]);
  /** Changes when users or roles do. It comes from the metrics, because every request of the Auth service costs a log entry. */
  readonly authRevision = computed(() => Math.max(0, ...this.members.value.map((one) => one.authRevision ?? 0)));
  readonly #connection: Connection;
  readonly #totals = new Map<string, Totals>();
  #turn = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async refresh(stop?: AbortSignal): Promise<void> {
    const connection = this.#connection;
    const options = { isPoll: true, signal: stop };
    if (connection.home.value === undefined) {
      const own = await connection.askAt<StatusAnswer>("", "maintenance/status", {}, options).catch(() => undefined);
      if (own?.header.member_id !== undefined) connection.home.value = own.header.member_id;
    }
    try {
      const { members = [] } = await connection.ask<{ members?: readonly WireMember[] }>(
        "cluster/member/list",
        // Without a leader the list of this member is better than none.
        { linearizable: false },
        options,
      );
      connection.learn(members);
    } finally {
      // If the list is not available, the members that are known must not keep their last state.
      await this.#lookAtAll(options);
    }
  }

  async #lookAtAll(options: AskOptions): Promise<void> {
    const connection = this.#connection;
    const withMetrics = this.#turn % turnsPerMetrics === 0;
    this.#turn += 1;
    const members = await Promise.all(
      connection.members.value.map((member) => this.#look(member, { ...options, withMetrics })),
    );
    if (options.signal?.aborted === true) return;
    this.members.value = members;
    for (const one of members) if (knowsLeader(one) || needsToken(one.refusal)) connection.noteRecovery(one.origin);
  }

  async #look(
    member: Member,
    { withMetrics, ...options }: AskOptions & { withMetrics: boolean },
  ): Promise<MemberHealth> {
    const origin = this.#connection.originOf(member);
    const before = this.members.value.find((one) => one.member.id === member.id);
    const startMs = performance.now();
    const ask = { ...options, timeoutMs: statusTimeoutMs };
    const response =
      origin === undefined
        ? undefined
        : await this.#connection
            .askAt<StatusAnswer>(origin, "maintenance/status", {}, ask)
            .catch((error: unknown) => (error instanceof Refusal ? error : undefined));
    const [status, refusal] = response instanceof Refusal ? [undefined, response] : [response, undefined];
    const isAnswering = response !== undefined;
    const tookMs = isAnswering ? performance.now() - startMs : undefined;
    const metrics = withMetrics && origin !== undefined && isAnswering ? await readMetrics(origin) : undefined;
    const lastRoundTrips = (response && before?.roundTripsMs) ?? new Map<string, number>();
    return {
      member,
      origin,
      status,
      isAnswering,
      refusal,
      samples: [...(before?.samples ?? []), { atMs: Date.now(), tookMs }].slice(-samplesMax),
      version: metrics === undefined ? before?.version : readVersion(metrics),
      isRedundant: metrics === undefined ? before?.isRedundant : readRedundancy(metrics),
      authRevision: metrics === undefined ? before?.authRevision : readAuthRevision(metrics),
      roundTripsMs: metrics === undefined ? lastRoundTrips : this.#roundTrips(member.id, metrics),
    };
  }

  /** The mean since the last look; since the start of the member when this is the first. */
  #roundTrips(id: string, text: string): ReadonlyMap<string, number> {
    const totals = readHistogram(text, "etcd_network_peer_round_trip_time_seconds", "To");
    const before = this.#totals.get(id);
    this.#totals.set(id, totals);
    const means = new Map<string, number>();
    for (const [to, now] of totals) {
      const last = before?.get(to);
      const isNew = last === undefined || now.count <= last.count;
      const [sum, count] = isNew ? [now.sum, now.count] : [now.sum - last.sum, now.count - last.count];
      if (count > 0) means.set(BigInt(`0x${to}`).toString(), (1000 * sum) / count);
    }
    return means;
  }
}

function readMetrics(origin: string): Promise<string | undefined> {
  return fetch(`${origin}/metrics?quorate`, { signal: AbortSignal.timeout(statusTimeoutMs) })
    .then((answer) => answer.text())
    .catch(() => undefined);
}

function knowsLeader({ status }: MemberHealth): boolean {
  return (status?.leader ?? "0") !== "0";
}

/** The member that leads, as most of those say that answer. */
export function leaderOf(members: readonly MemberHealth[]): string | undefined {
  const newest = members
    .filter(knowsLeader)
    .sort((one, other) => Number(other.status?.raftTerm ?? 0) - Number(one.status?.raftTerm ?? 0))[0];
  return newest?.status?.leader;
}
