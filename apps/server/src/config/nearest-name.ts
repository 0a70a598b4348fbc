import { distance } from "fastest-levenshtein";

/** A name at a larger edit distance is not suggested. */
const mistakesMax = 2;

/** Suggests the known name that is closest to a mistyped one. Undefined if none is close. */
export function nearestName<Name extends string>(typed: string, names: readonly Name[]): Name | undefined {
  const plain = typed.toLowerCase().replaceAll("_", "-");
  let best: { name: Name; mistakes: number } | undefined;
  for (const name of names) {
    const mistakes = distance(plain, name);
    if (mistakes <= mistakesMax && mistakes < (best?.mistakes ?? Number.POSITIVE_INFINITY)) best = { name, mistakes };
  }
  return best?.name;
}
