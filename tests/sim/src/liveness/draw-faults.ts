import type { MemberId } from "@quorate/common";
import type { LinkFault, SimulatedRandom } from "@quorate/testkit";

export type Roles = Readonly<{ leader: MemberId; voters: readonly MemberId[]; learners: readonly MemberId[] }>;
/** `reset` loses frames at once, as a broken connection does. */
export type FaultyLink = Readonly<{ from: MemberId; to: MemberId; fault: LinkFault | "reset" }>;
export type MemberFault = "stalled" | "full" | "paused" | "killed" | "power-loss";
export type Faults = Readonly<{
  /** A quorum of voters. They and the links between them have no fault. */
  healthy: readonly MemberId[];
  links: readonly FaultyLink[];
  members: ReadonlyMap<MemberId, MemberFault>;
}>;

/** Spares a bare quorum, mostly one without the leader, and draws a state for everything else. */
export function drawFaults({ leader, voters, learners }: Roles, random: SimulatedRandom): Faults {
  let healthy = random.chance(0.4) ? voters.filter((id) => id !== leader) : voters;
  while (healthy.length - 1 > voters.length / 2) healthy = healthy.toSpliced(random.integer(0, healthy.length - 1), 1);
  const all = [...voters, ...learners];
  const members = new Map<MemberId, MemberFault>();
  const links = new Map<string, FaultyLink>();
  for (const member of all.filter((id) => !healthy.includes(id))) {
    if (random.chance(0.3)) {
      members.set(member, random.pick(["stalled", "full", "paused", "killed", "power-loss"] as const));
      if (random.chance(0.7)) continue;
    }
    const peers = all.filter((id) => id !== member);
    for (const link of drawLinks(member, peers, random)) links.set(`${link.from}>${link.to}`, link);
  }
  return { healthy, links: [...links.values()], members };
}

/** One link, all links alike, or each in its own way. */
export function drawLinks(member: MemberId, peers: readonly MemberId[], random: SimulatedRandom): FaultyLink[] {
  const draw = () => ({ fault: drawLinkFault(random), way: random.pick(["both", "both", "in", "out"] as const) });
  const common = random.chance(0.6) ? draw() : undefined;
  return (random.chance(0.25) ? [random.pick(peers)] : peers).flatMap((peer) => {
    const { fault, way } = common ?? draw();
    const inbound = { from: peer, to: member, fault };
    const outbound = { from: member, to: peer, fault };
    return { both: [inbound, outbound], in: [inbound], out: [outbound] }[way];
  });
}

function drawLinkFault(random: SimulatedRandom): FaultyLink["fault"] {
  return random.pick<FaultyLink["fault"]>([
    "reset",
    "reset",
    { isCut: true },
    { isCut: true },
    { delayMs: random.pick([50, 200, 600]) },
    { lossChance: random.pick([0.02, 0.15, 0.4]) },
    { frameBytesMax: 1400, hasUrgentLane: random.chance(0.5) },
    { bytesPerSecond: random.pick([5000, 50_000]), hasUrgentLane: random.chance(0.5) },
    { isCut: true, flap: { faultyMs: random.pick([300, 1500]), healthyMs: random.pick([500, 2000]) } },
  ]);
}

export function describeFaults({ healthy, links, members }: Faults): string {
  return [
    `healthy: ${healthy}`,
    ...Array.from(members, ([member, fault]) => `${member} ${fault}`),
    ...links.map(({ from, to, fault }) => `${from}>${to} ${JSON.stringify(fault).replaceAll('"', "")}`),
  ].join("; ");
}
