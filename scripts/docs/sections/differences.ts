import type { Sections } from "../markdown.ts";
import type { Repository } from "../repository.ts";

const sourcePath = "tests/compat/differences.md";

/** The list that the compatibility tests read, without its introduction, case names and notes on the tests. */
export function differenceSections(repository: Repository): Sections {
  const list = /^## .*(?=^## Notes on the test cases$)/ms.exec(repository.read(sourcePath))?.[0];
  if (list === undefined) throw new Error(`${sourcePath} lacks its last section, "Notes on the test cases"`);
  const differences = list
    .replaceAll(/^- `(?:own|api|http|ctl)\/[^`]+`: /gm, "- ")
    .replaceAll("](../../docs/", "](../")
    .trim();
  return { differences };
}
