// Tells growth from fluctuation in a series of checkpoints with equally many repetitions between them.
import type { Holding } from "./heap-census.ts";

/** A rise of at most `noise` between two checkpoints does not count. */
export type Gauge = Readonly<{ value: number; noise: number }>;

export type Checkpoint = Readonly<{
  holders: ReadonlyMap<string, Holding>;
  gauges: ReadonlyMap<string, Gauge>;
}>;

/** `added` is in bytes for a holder, and otherwise in the gauge's unit. */
export type Growth = Readonly<{ name: string; isHolder: boolean; added: number; series: readonly number[] }>;

const risesOf = (series: readonly number[]): number[] => series.slice(1).map((value, at) => value - Number(series[at]));
const alwaysRises = (series: readonly number[]): boolean => risesOf(series).every((rise) => rise > 0);
const netOf = (series: readonly number[]): number => Number(series.at(-1)) - Number(series[0]);

/** V8 enlarges a full array by half and doubles a map. A buffer that follows its largest use rises by less. */
const stepMin = 1.4;

/** A collection of numbers has no references, but its capacity grows at least whenever the rounds have doubled. */
function growsInSteps(bytes: readonly number[]): boolean {
  const atHalfTheRounds = (at: number): number => Number(bytes[Math.floor((at + 1) / 2) - 1]);
  return risesOf(bytes).every((rise, at) => rise >= 0 && Number(bytes[at + 1]) > stepMin * atHalfTheRounds(at + 1));
}

/** What has grown in every round. With few rounds, that includes some fluctuations. */
export function findGrowth(checkpoints: readonly Checkpoint[]): Growth[] {
  const last = checkpoints.at(-1);
  if (last === undefined || checkpoints.length < 2) return [];
  const found: Growth[] = [];
  for (const name of last.holders.keys()) {
    const references = checkpoints.map(({ holders }) => holders.get(name)?.references ?? 0);
    const bytes = checkpoints.map(({ holders }) => holders.get(name)?.bytes ?? 0);
    const hasMoreEntries = alwaysRises(references);
    if (hasMoreEntries || alwaysRises(bytes) || growsInSteps(bytes))
      found.push({ name, isHolder: true, added: netOf(bytes), series: hasMoreEntries ? references : bytes });
  }
  for (const [name, { noise }] of last.gauges) {
    const series = checkpoints.map(({ gauges }) => gauges.get(name)?.value ?? 0);
    const rises = risesOf(series);
    const pauses = rises.filter((rise) => rise <= noise).length;
    // A total falls by megabytes when a thread ends, which must not hide its growth in the other rounds.
    const pausesMax = noise > 0 && rises.length > 1 ? 1 : 0;
    if (pauses <= pausesMax) found.push({ name, isHolder: false, added: netOf(series), series });
  }
  return found;
}
