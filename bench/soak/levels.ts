// Decides whether a quantity has stopped growing.

const growthMax = 0.1;

/**
 * Compares the last quarter of the samples with the second; the first is a warm-up. Their tenth percentiles are what
 * remains after garbage collections, compactions and the pruning of backups.
 * @param stepBytes growth that is allowed in any case, because the quantity changes in steps of this size.
 */
export function levelOf(samples: readonly number[], stepBytes: number) {
  const quarter = Math.floor(samples.length / 4);
  const floor = (part: number[]): number => part.sort((a, b) => a - b)[Math.floor(part.length / 10)] ?? Number.NaN;
  const [early, late] = [floor(samples.slice(quarter, 2 * quarter)), floor(samples.slice(-quarter))];
  return { early, late, isLevel: late - early <= Math.max(growthMax * early, stepBytes) };
}
