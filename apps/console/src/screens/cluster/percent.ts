/** A share in percent with one decimal, rounded down so that 100 means reached. */
export function percentOf(part: number, whole: number): number {
  return Math.floor((1000 * part) / whole) / 10;
}
