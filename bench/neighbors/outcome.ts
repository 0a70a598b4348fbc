// The results of the scenarios, and their table.
import { markdownTable, shown } from "../table.mjs";

type Requests = Readonly<{ count: number; failed: number; p99Ms: number; lastError?: string }>;

export type Victim = Readonly<{
  reads: Requests;
  writes: Requests;
  events: Requests;
  missingEvents: number;
  isLeaseKept: boolean;
  /** By how much the Raft term rose. */
  elections: number;
}>;

export type Noise = Readonly<{ seconds: number; requests: Requests }>;

/** `named` is what `diagnose` mentions of the noisy client. The peer has no such command, and no `refusals`. */
export type Outcome =
  | Readonly<{ victim: Victim; noise: Noise | undefined; named: readonly string[] | undefined; refusals?: number }>
  | Readonly<{ error: string }>;

export type Comparison = Readonly<{ id: string; title: string; quorate: Outcome; peer: Outcome | undefined }>;

/** Everything that happened to the victim besides latency. */
export function harmOf(outcome: Outcome): string[] {
  if ("error" in outcome) return [`not measured: ${outcome.error}`];
  const { reads, writes, missingEvents, isLeaseKept, elections } = outcome.victim;
  const failed = reads.failed + writes.failed;
  return [
    failed > 0 && `${failed} of ${reads.count + writes.count} failed`,
    missingEvents > 0 && `events missing: ${missingEvents}`,
    !isLeaseKept && "lease lost",
    elections > 0 && `elections: ${elections}`,
    (outcome.refusals ?? 0) > 0 && `refusals: ${outcome.refusals}`,
  ].filter((text) => text !== false);
}

export const p99MsOf = ({ reads, writes }: Victim): number => Math.max(reads.p99Ms, writes.p99Ms);

function cellsOf(outcome: Outcome): string[] {
  const harm = harmOf(outcome).join(", ") || "none";
  if ("error" in outcome) return ["-", harm, "-"];
  const { victim, noise } = outcome;
  return [shown(p99MsOf(victim)), harm, noise ? throughputOf(noise) : "-"];
}

function throughputOf({ seconds, requests: { count, failed } }: Noise): string {
  return `${shown((count - failed) / seconds)}${failed > 0 ? ` (${failed} failed)` : ""}`;
}

/** With a peer, a cell is "Quorate / peer". */
export function neighborsTable(comparisons: readonly Comparison[]): string {
  const lines = comparisons.map(({ title, quorate, peer }) => [
    title,
    ...cellsOf(quorate).map((own, column) => (peer ? `${own} / ${cellsOf(peer)[column]}` : own)),
    "error" in quorate ? "-" : quorate.named?.join(", ") || "neither",
  ]);
  const head = [
    "the noisy client",
    "victim's p99, ms",
    "failures, lost lease, elections, refusals",
    "noisy requests/s",
    "`diagnose` names client, prefix",
  ];
  const harmColumn = 2;
  if (!lines.every((line) => line[harmColumn] === "none / none")) return markdownTable(head, lines);
  const withoutHarm = (line: readonly string[]): string[] => line.toSpliced(harmColumn, 1);
  const table = markdownTable(withoutHarm(head), lines.map(withoutHarm));
  return `${table}\n\nNo run of either store had a failure, a lost lease, an election or a refusal.`;
}
