/** What the clients of one kind experienced, as go/client.go prints it. */
export type Summary = Readonly<
  Record<"down_s" | "failed" | "failed_reads" | "put_ms" | "get_ms" | "watch_lag_s" | "lost_leases", number> & {
    plain_watch_lag_s?: number;
  }
>;

export const kinds = ["balanced", "victim", "others", "library", "proxied", "gateway"] as const;
type Kind = (typeof kinds)[number];

export type Result = Readonly<
  { elections: number; wrong: number; diagnosis?: string } & Partial<Record<Kind, Summary>>
>;

/** Upper limits: seconds of downtime by kind, and elections. A kind has none if no server can mask the fault for it. */
type Goal = Readonly<Partial<Record<Kind | "elections", number>>>;

const everywhere = { library: 2, proxied: 2, elections: 3 };
const watchLagSecondsMax = 5;
const putMsMax = 150;
/**
 * The median time for which a put must wait on any store, in addition to `putMsMax`. In `survivor-starved`, the quorum
 * needs a member that is paused for 400 of every 500 ms, so half of the puts arrive 150 ms or more before it resumes.
 */
const unavoidablePutMs: Readonly<Record<string, number>> = { "survivor-starved": 150 };

export const goals: Readonly<Record<string, Goal>> = {
  quiet: { balanced: 0, victim: 0, others: 0, library: 0, proxied: 0, elections: 0 },
  "leader-killed": { balanced: 0.2, others: 0.2 },
  "rolling-restart": { balanced: 0, elections: 5 },
  "leader-vanishes": { others: 1 },
  "leader-isolated": { balanced: 1.5, others: 1 },
  "leader-deaf": { balanced: 1.5, others: 1 },
  "follower-isolated": { balanced: 1, others: 0 },
  "one-link-cut": { balanced: 1, victim: 3, others: 0.2 },
  "leader-lossy": { balanced: 2, others: 2 },
  "follower-lossy": { balanced: 1, others: 0 },
  "leader-delayed": { balanced: 2, others: 2 },
  "leader-mtu": { balanced: 2, others: 2 },
  "leader-starved": {},
  "follower-starved": { others: 0 },
  "survivor-starved": {},
};

/** A paused member cannot refuse requests, so these limits are the peer's downtime in the same run, plus these seconds. */
const goalsBeyondPeer: Readonly<Record<string, Goal>> = {
  "leader-starved": { balanced: 0, others: 0, library: 0, proxied: 0 },
  "follower-starved": { balanced: 0.5, library: 0.5, proxied: 0.5 },
  "survivor-starved": { balanced: 0.5, library: 0.5, proxied: 0.5 },
};

const bothLinks = (fault: string): string => `${fault} other-victim, ${fault} other-victim`;
/** What `diagnose` must say near the end of the fault, as go/diagnosis.go prints it. In other scenarios, nothing. */
const diagnoses: Readonly<Record<string, string>> = {
  "leader-killed": "member-away victim",
  "leader-vanishes": "member-away victim",
  "survivor-starved": "member-away other",
  "leader-isolated": bothLinks("cut"),
  "leader-deaf": bothLinks("cut"),
  "follower-isolated": bothLinks("cut"),
  "one-link-cut": "cut other-victim",
  "leader-lossy": bothLinks("lossy"),
  "follower-lossy": bothLinks("lossy"),
  "leader-delayed": bothLinks("slow"),
  "leader-mtu": bothLinks("drops-large-packets"),
};

/** The goals that a result misses. Without the peer's result, a downtime that is compared with it has no limit. */
export function missesOf(scenario: string, result: Result, peer?: Result): string[] {
  const goal = { ...everywhere, ...goals[scenario] };
  const isStarved = scenario.endsWith("-starved");
  const ofKind = (kind: Kind): (string | false)[] => {
    const [seen, beyondPeer] = [result[kind], goalsBeyondPeer[scenario]?.[kind]];
    if (seen === undefined) return [];
    const peerDown = peer?.[kind]?.down_s ?? Number.POSITIVE_INFINITY;
    const downMax = beyondPeer === undefined ? goal[kind] : Number((peerDown + beyondPeer).toFixed(1));
    // A starved member can still serve its own clients.
    if (downMax === undefined)
      return isStarved ? [seen.failed > 0 && `${kind}: failures`, seen.lost_leases > 0 && `${kind}: lost leases`] : [];
    return [
      seen.down_s > downMax && `${kind}: downtime`,
      seen.lost_leases > 0 && `${kind}: lost leases`,
      seen.watch_lag_s > watchLagSecondsMax && `${kind}: watch lag`,
      seen.put_ms > putMsMax + (unavoidablePutMs[scenario] ?? 0) && `${kind}: put latency`,
      (isStarved || kind === "others") && seen.failed > 0 && `${kind}: failed requests`,
      (kind === "library" || kind === "proxied") && seen.failed_reads > 0 && `${kind}: failed reads`,
    ];
  };
  const { diagnosis } = result;
  const overall = [
    diagnosis !== undefined && diagnosis !== (diagnoses[scenario] ?? "") && `diagnosed as "${diagnosis}"`,
    result.wrong > 0 && "wrong results",
    result.elections > goal.elections && "elections",
  ];
  return [...overall, ...kinds.flatMap(ofKind)].filter((miss) => miss !== false);
}

/** Only a miss of time can be accepted for a release. Lost leases, failed requests, elections and wrong results cannot. */
export const isTimingGoal = (miss: string): boolean => /: (downtime|watch lag|put latency)$/.test(miss);

const surviving = 3;
/**
 * Of two members with a witness. The victim may be the member that continues, if it still reaches the witness and the clients.
 * `survivor` is therefore the limit for the clients of either member.
 */
export const witnessGoals: Readonly<Record<string, Goal & { survivor?: number; failed?: number }>> = {
  quiet: { balanced: 0, victim: 0, others: 0, elections: 0 },
  "witness-lost": { balanced: 0, victim: 0, others: 0, elections: 0 },
  "leader-killed": { balanced: surviving, others: surviving },
  "follower-killed": { balanced: surviving, others: surviving },
  "rolling-restart": { balanced: surviving, failed: 0, elections: 5 },
  "leader-vanishes": { others: surviving },
  "follower-vanishes": { others: surviving },
  "one-link-cut": { balanced: surviving, survivor: surviving },
  "leader-deaf": { balanced: surviving, survivor: surviving },
  "follower-deaf": { balanced: surviving, survivor: surviving },
  "leader-lossy": { balanced: surviving, survivor: surviving },
  "leader-delayed": { balanced: surviving, survivor: surviving },
  "leader-mtu": { balanced: surviving, survivor: surviving },
  "leader-starved": { others: surviving },
  "follower-starved": { others: surviving },
};

/** The clients of the member that has served better. */
export function survivorOf({ victim, others }: Result): Summary | undefined {
  return victim !== undefined && others !== undefined && victim.down_s < others.down_s ? victim : others;
}

/** The goals that a result of two members with a witness misses. */
export function witnessMissesOf(scenario: string, result: Result): string[] {
  const goal = { ...everywhere, library: surviving, proxied: surviving, ...witnessGoals[scenario] };
  const all = { ...result, survivor: survivorOf(result) };
  const ofKind = (kind: Kind | "survivor"): (string | false)[] => {
    const [seen, downMax] = [all[kind], goal[kind]];
    if (seen === undefined || downMax === undefined) return [];
    return [
      seen.down_s > downMax && `${kind}: downtime`,
      seen.lost_leases > 0 && `${kind}: lost leases`,
      seen.watch_lag_s > watchLagSecondsMax && `${kind}: watch lag`,
      (downMax === 0 || goal.failed === 0) && seen.failed > 0 && `${kind}: failed requests`,
    ];
  };
  const overall = [result.wrong > 0 && "wrong results", result.elections > goal.elections && "elections"];
  return [...overall, ...[...kinds, "survivor" as const].flatMap(ofKind)].filter((miss) => miss !== false);
}

/** The median of each figure, or the worse of the middle two. Wrong results are summed, so that none is hidden. */
export function medianOf(runs: readonly Result[]): Result {
  const median = (all: number[]): number => all.sort((a, b) => a - b)[all.length >> 1] ?? 0;
  const summaries = kinds.flatMap((kind) => {
    const all = runs.flatMap((run) => run[kind] ?? []);
    if (all[0] === undefined) return [];
    const names = Object.keys(all[0]) as (keyof Summary)[];
    return [[kind, Object.fromEntries(names.map((name) => [name, median(all.map((one) => one[name] ?? 0))]))]];
  });
  const distinct = new Set(runs.flatMap(({ diagnosis }) => diagnosis ?? []));
  return {
    ...(distinct.size > 0 && { diagnosis: [...distinct].join(" or ") }),
    elections: median(runs.map(({ elections }) => elections)),
    wrong: runs.reduce((sum, { wrong }) => sum + wrong, 0),
    ...Object.fromEntries(summaries),
  };
}
