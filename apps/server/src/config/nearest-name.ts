/** A name at a larger edit distance is not suggested. */
const mistakesMax = 2;

/** Suggests the known name that is closest to a mistyped one. Undefined if none is close. */
export function nearestName<Name extends string>(typed: string, names: readonly Name[]): Name | undefined {
  const plain = typed.toLowerCase().replaceAll("_", "-");
  let best: { name: Name; mistakes: number } | undefined;
  for (const name of names) {
    const mistakes = mistakesBetween(plain, name);
    if (mistakes <= mistakesMax && mistakes < (best?.mistakes ?? Number.POSITIVE_INFINITY)) best = { name, mistakes };
  }
  return best?.name;
}

/**
 * The number of insertions, deletions and substitutions that turn one string into the other.
 * @see V. Levenshtein, Binary codes capable of correcting deletions, insertions and reversals, 1966.
 */
function mistakesBetween(a: string, b: string): number {
  let above = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let row = 1; row <= a.length; row++) {
    const line = [row];
    for (let column = 1; column <= b.length; column++) {
      const exchanged = (above[column - 1] ?? 0) + (a[row - 1] === b[column - 1] ? 0 : 1);
      line.push(Math.min(exchanged, (above[column] ?? 0) + 1, (line[column - 1] ?? 0) + 1));
    }
    above = line;
  }
  return above[b.length] ?? 0;
}
