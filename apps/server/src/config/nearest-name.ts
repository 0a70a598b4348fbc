import { distance } from "fastest-levenshtein";

/** A name at a larger edit distance is not suggested. */
const distanceMax = 2;

/** Suggests the known name that is closest to a mistyped one. Undefined if none is close. */
export function nearestName<Name extends string>(typed: string, names: readonly Name[]): Name | undefined {
  const normalized = typed.toLowerCase().replaceAll("_", "-");
  let best: { name: Name; distance: number } | undefined;
  for (const name of names) {
    const mistakes = distance(normalized, name);
    if (mistakes <= distanceMax && mistakes < (best?.distance ?? Number.POSITIVE_INFINITY))
      best = { name, distance: mistakes };
  }
  return best?.name;
}
