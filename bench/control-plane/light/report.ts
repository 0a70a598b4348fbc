// The figures of `pnpm bench control-plane --scenario light`, their goals, and their section in docs/performance.md.
import { type Conditions, conditionsOf } from "../../report/runs.ts";
import { markdownTable, shown } from "../../table.mjs";

export const updatesPerSecond = 25;

export type Cost = Readonly<{ millicores: number; anonymousMiB: number }>;
/** `follower` is the mean of the two followers. */
export type ClusterCost = Readonly<{ leader: Cost; follower: Cost; updatesPerSecond: number }>;
export type SideCost = Readonly<{ loaded: ClusterCost; idle: ClusterCost }>;
export type LightSides = Readonly<{ quorate: SideCost; peer?: SideCost | undefined; floor: SideCost }>;
export type LightRun = Omit<Conditions, "peer"> & LightSides & Readonly<{ peerVersion: string; seconds: number }>;

/** The parts of a run in which each cluster is measured, as fractions of its length. */
export const windows = { loaded: [9 / 12, 1], idle: [4 / 12, 6 / 12] } as const;

/** A goal is a ratio to the peer's figure, or the largest value. */
type Figure = Readonly<{ name: string; of(side: SideCost): number; ratioMax?: number; max?: number }>;

const figures: readonly Figure[] = [
  { name: "updates a second", of: ({ loaded }) => loaded.updatesPerSecond },
  { name: "leader: millicores", of: ({ loaded }) => loaded.leader.millicores, ratioMax: 0.85 },
  { name: "follower: millicores", of: ({ loaded }) => loaded.follower.millicores, ratioMax: 1 },
  { name: "leader: anonymous MiB", of: ({ loaded }) => loaded.leader.anonymousMiB, max: 75 },
  { name: "follower: anonymous MiB", of: ({ loaded }) => loaded.follower.anonymousMiB },
  { name: "leader without requests: millicores", of: ({ idle }) => idle.leader.millicores, ratioMax: 1 },
  { name: "follower without requests: millicores", of: ({ idle }) => idle.follower.millicores },
  { name: "leader without requests: anonymous MiB", of: ({ idle }) => idle.leader.anonymousMiB },
];

function goalOf({ of, ratioMax, max }: Figure, { quorate, peer }: LightSides): string {
  if (max !== undefined) return `${max}, ${of(quorate) <= max ? "met" : "missed"}`;
  if (ratioMax === undefined || peer === undefined) return "";
  return `${ratioMax} × etcd's, ${of(quorate) <= ratioMax * of(peer) ? "met" : "missed"}`;
}

const headings = ["", "Quorate", "etcd", "bare Node"];

const cellsOf = ({ name, of }: Figure, { quorate, peer, floor }: LightSides): string[] => [
  name,
  ...[quorate, peer, floor].map((side) => (side === undefined ? "" : shown(of(side)))),
];

export function lightTable(sides: LightSides): string {
  const lines = figures.map((figure) => [...cellsOf(figure, sides), goalOf(figure, sides)]);
  return markdownTable([...headings, "goal"], lines);
}

export function lightText(run: LightRun): string {
  const during = ([from, to]: readonly [number, number]): string =>
    `from ${Math.round(from * run.seconds)} to ${Math.round(to * run.seconds)} s`;
  const lines = figures.map((figure) => cellsOf(figure, run));
  return `## Under a light load

The command is \`pnpm bench control-plane --scenario light\` (${conditionsOf({ ...run, peer: run.peerVersion })}).
Each store runs two clusters of three members, with mutual TLS and kubeadm's probes, all at the same time. The Go client sends conditional updates to the leader of one and watches them (measured ${during(windows.loaded)}); the other gets no requests (${during(windows.idle)}). Memory is the median.
"Bare Node" is three processes that only pass each write and heartbeat over TLS and sync the writes, without a protocol, a store or probes.

${markdownTable(headings, lines)}`;
}
