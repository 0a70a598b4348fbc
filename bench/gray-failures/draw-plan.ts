// The faults and the clients of one seed of the random mode. Members are named by their place; the leader is the first.
import { SimulatedRandom } from "@quorate/testkit";

type LinkFault = Readonly<{ loss?: number; delayMs?: number; largestPacket?: number; bytesPerSecond?: number }>;
type MemberFault = Readonly<{ place: number; isKilled?: true; runsMs?: number; pausesMs?: number }>;
type Faults = Readonly<{ links: (LinkFault & { from: number; to: number })[]; members: MemberFault[] }>;

export type ClientKind = Readonly<{
  library: "go" | "node" | "http";
  /** nginx gives each attempt a new connection. `haproxy-http` and etcd's `grpc-proxy` merge their clients' calls. */
  route: "direct" | "haproxy-tcp" | "haproxy-http" | "nginx" | "grpc-proxy";
  endpoints: readonly number[];
  /** 0: none. */
  timeoutMs: number;
  everyMs: number;
  /** The following are for the Go client. */
  attempts?: number;
  watch?: "none" | "busy" | "quiet";
  requiresLeader?: boolean;
  holdsLock?: boolean;
  wantsProgress?: boolean;
}>;

export type Plan = Faults & Readonly<{ hasAuth: boolean; compactsInMs: number; clients: readonly ClientKind[] }>;

const clientCount = 10;
/** Longer than any fault. */
const frozenMs = 3_600_000;

export function drawPlan(seed: number, members: number): Plan {
  const random = new SimulatedRandom(seed);
  const victim = random.pick([0, 1]);
  // A second fault may leave no quorum.
  const places = random.chance(0.3) ? [victim, (victim + random.integer(1, members - 1)) % members] : [victim];
  const faults = places.map((place) => drawFault(place, members, random));
  const hasAuth = random.chance(0.25);
  return {
    hasAuth,
    links: faults.flatMap((fault) => fault.links),
    members: faults.flatMap((fault) => fault.members),
    clients: Array.from({ length: clientCount }, (_, at) => {
      // Only the Go client logs in again by itself. Each client in Node is a process, so there is one at most.
      const library = hasAuth || at > 2 ? "go" : at === 0 ? "node" : "http";
      const drawn = drawClient(library, random.chance(0.7) ? victim : random.integer(0, members - 1), members, random);
      const kind = { ...drawn, wantsProgress: library === "go" && at % 2 === 0 };
      // With several floods, two cores would be the worst fault.
      return at === clientCount - 1 ? { ...kind, everyMs: random.pick([20, 50, 250]) } : kind;
    }),
    compactsInMs: random.pick([0, 1200, 7000]),
  };
}

function drawFault(place: number, members: number, random: SimulatedRandom): Faults {
  if (random.chance(0.3)) {
    const runsMs = random.pick([10, 70, 200]);
    const starved = { runsMs, pausesMs: runsMs * random.pick([2, 5, 9]) };
    const fault = random.pick([{ isKilled: true }, { pausesMs: frozenMs }, starved, starved] as const);
    return { links: [], members: [{ place, ...fault }] };
  }
  const fault = random.pick<LinkFault>([
    { loss: 1 },
    { loss: 1 },
    { loss: random.pick([0.02, 0.15]) },
    { delayMs: random.pick([125, 200]) },
    { delayMs: random.pick([200, 600]) },
    { largestPacket: 1400 },
    { bytesPerSecond: random.pick([20_000, 100_000]) },
  ]);
  const others = Array.from({ length: members - 1 }, (_, step) => (place + 1 + step) % members);
  const way = random.pick(["both", "both", "both", "in", "out"] as const);
  const links = (random.chance(0.2) ? [random.pick(others)] : others).flatMap((other) => [
    ...(way === "out" ? [] : [{ from: other, to: place, ...fault }]),
    ...(way === "in" ? [] : [{ from: place, to: other, ...fault }]),
  ]);
  return { links, members: [] };
}

function drawClient(
  library: ClientKind["library"],
  first: number,
  members: number,
  random: SimulatedRandom,
): ClientKind {
  const routes = ["direct", "direct", "haproxy-tcp", "haproxy-http", "nginx"] as const;
  const common: ClientKind = {
    library,
    route: random.pick(library === "http" ? routes : [...routes, "grpc-proxy" as const]),
    endpoints: Array.from({ length: random.pick([1, 1, 2, members]) }, (_, step) => (first + step) % members),
    timeoutMs: random.pick([0, 100, 500, 2000, 5000, 5000, 60_000]),
    everyMs: random.pick([100, 250, 250, 1000, 1000, 1000, 3000, 10_000]),
  };
  if (library !== "go") return common;
  return {
    ...common,
    attempts: random.pick([100, 100, 25]),
    watch: random.pick(["none", "busy", "quiet", "quiet"] as const),
    requiresLeader: random.chance(0.25),
    holdsLock: random.chance(0.5),
  };
}
