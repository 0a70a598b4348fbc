// Decides whether a quantity has stopped growing.

const growthMax = 0.1;

/**
 * Compares the last quarter of the samples with the second; the first is a warm-up. Medians ignore the rise and fall
 * between garbage collections, compactions and backups.
 * @param stepBytes growth that is allowed in any case, because the quantity changes in steps of this size.
 */
export function levelOf(samples: readonly number[], stepBytes: number) {
  const quarter = Math.floor(samples.length / 4);
  const median = (part: number[]): number => part.sort((a, b) => a - b)[part.length >> 1] ?? Number.NaN;
  const [early, late] = [median(samples.slice(quarter, 2 * quarter)), median(samples.slice(-quarter))];
  return { early, late, isLevel: late - early <= Math.max(growthMax * early, stepBytes) };
}
