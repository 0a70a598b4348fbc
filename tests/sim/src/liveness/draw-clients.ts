import type { SimulatedRandom } from "@quorate/testkit";

/**
 * How a client reaches the members.
 * - `direct`: one connection to each endpoint.
 * - `balancer`: one connection, through a TCP balancer, to the first endpoint that runs.
 * - `splitting`: a proxy that gives each attempt a new connection, as nginx does.
 * - `resetting`: the same, and it gives each attempt its own timeout.
 * - `merging`: a proxy that sends the requests of all such clients over one connection.
 */
export type Route = "direct" | "balancer" | "splitting" | "resetting" | "merging";

export type ClientKind = Readonly<{
  library: "go" | "plain";
  /** Places among the voters. The leader is the first. */
  endpoints: readonly number[];
  route: Route;
  timeoutMs: number | undefined;
  everyMs: number;
  /** Only the Go client watches. A quiet key leaves its watch behind the compactions. */
  watch: "none" | "busy" | "quiet";
  /** The rest concerns only the Go client, too. A fixed token is used for the watch alone. */
  credentials: "certificate" | "password" | "fixed-token";
  attempts: number;
  requiresLeader: boolean;
  holdsLock: boolean;
  wantsProgress: boolean;
}>;

export function drawClient(
  voters: number,
  random: SimulatedRandom,
  { mayFlood, wantsProgress }: { mayFlood: boolean; wantsProgress: boolean },
): ClientKind {
  const first = random.integer(0, voters - 1);
  const library = random.pick(["go", "go", "plain"] as const);
  const isGo = library === "go";
  return {
    library,
    endpoints: Array.from({ length: random.pick([1, 1, 2, voters]) }, (_, at) => (first + at) % voters),
    route: random.pick(["direct", "direct", "balancer", "splitting", "resetting", "merging"] as const),
    timeoutMs: random.pick([undefined, 100, 500, 2000, 5000, 60_000]),
    everyMs: random.pick(mayFlood ? [20, 50, 250, 250] : [100, 250, 1000, 1000, 1000, 3000, 10_000]),
    watch: isGo ? random.pick(["none", "busy", "quiet"] as const) : "none",
    credentials: isGo
      ? random.pick(["certificate", "certificate", "password", "password", "fixed-token"] as const)
      : "certificate",
    attempts: isGo ? random.pick([100, 100, 50]) : 1,
    requiresLeader: isGo && random.chance(0.25),
    holdsLock: isGo && random.chance(0.5),
    wantsProgress: isGo && wantsProgress,
  };
}

export function mayMoveWatch({ wantsProgress, credentials }: ClientKind): boolean {
  return wantsProgress && credentials === "certificate";
}
