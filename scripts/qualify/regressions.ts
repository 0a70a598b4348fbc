// Judges the comparison with the previous release, and missed timing goals. The changelog can accept either.

/** The exit status of a benchmark whose only failures are the timing goals in `missedGoals` of its result. */
export const missedGoalsStatus = 3;

/** Samples of this build and of the previous one. Less is better. `resolution` is that of the measurement. */
export type Figure = Readonly<{ name: string; unit: string; own: number[]; previous: number[]; resolution?: number }>;

const tolerance = 0.1;

function median(samples: readonly number[]): number {
  const sorted = samples.toSorted((a, b) => a - b);
  return (Number(sorted[(sorted.length - 1) >> 1]) + Number(sorted[sorted.length >> 1])) / 2;
}

/** Twice the median deviation, so that one outlier cannot hide a regression. Of two samples it is their distance. */
const noiseOf = (samples: readonly number[]): number =>
  2 * median(samples.map((one) => Math.abs(one - median(samples))));

/** A figure without samples counts as worse. */
function isWorse({ own, previous, resolution = 0 }: Figure): boolean {
  const allowed = Math.max(tolerance * median(previous), noiseOf(own), noiseOf(previous), resolution);
  return !(median(own) - median(previous) <= allowed);
}

export function figureText({ name, unit, own, previous }: Figure): string {
  const shown = (samples: readonly number[]): number => Number(median(samples).toPrecision(3));
  return `${name}: ${shown(own)} ${unit}, previously ${shown(previous)}`;
}

/** The names in the lines "LABEL `NAME`: REASON" that the changelog has gained since `previousVersion`. */
function explained(label: string, changelog: string, previousVersion: string): string[] {
  const [notes = ""] = changelog.split(`\n## ${previousVersion} `);
  return [...notes.matchAll(new RegExp(`${label} \`([^\`]+)\`: +\\S`, "g"))].map(([, name = ""]) => name);
}

/** The goals for which the changelog since `previousVersion` has no "Missed goal `NAME`: REASON". */
export function unexplainedGoals(goals: readonly string[], changelog: string, previousVersion: string): string[] {
  const accepted = explained("Missed goal", changelog, previousVersion);
  return goals.filter((goal) => !accepted.includes(goal));
}

/** The figures that are worse, unless the changelog since `previousVersion` has "Regression in `NAME`: REASON". */
export function unexplainedRegressions(
  figures: readonly Figure[],
  changelog: string,
  previousVersion: string,
): Figure[] {
  const accepted = explained("Regression in", changelog, previousVersion);
  return figures.filter((figure) => isWorse(figure) && !accepted.includes(figure.name));
}
