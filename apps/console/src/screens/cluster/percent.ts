/** A percentage with one decimal. It is rounded down, so that 100 is shown only once the whole is reached. */
export function percentOf(part: number, whole: number): number {
  return Math.floor((1000 * part) / whole) / 10;
}
