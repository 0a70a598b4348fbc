import type { Repository } from "./repository.ts";

/** A manual stays readable only if a new page displaces old text. Words are counted as by `wc -w`. */
export const wordsMax = 83_000;

/** One line if the pages under docs/ are too long together, including their generated parts. */
export function lengthProblems({ paths, read }: Repository): string[] {
  const pages = paths.filter((path) => path.startsWith("docs/") && path.endsWith(".md"));
  const words = pages.flatMap((path) => read(path).match(/\S+/g) ?? []).length;
  return words > wordsMax
    ? [`docs: ${words} words, and the limit is ${wordsMax}; remove what is outdated or is said twice`]
    : [];
}
