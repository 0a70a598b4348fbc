import { isMemberSource } from "../workspace.mjs";

const owner = "packages/core/src/origin/machine.ts";

/** The usual ways to infer where a member's data came from. */
const inferences = [
  // A comparison of a term with the first one, in which no leader is elected.
  /[tT]erm\b(\([^)]*\))?( \?\? 0\))? ([<>]=?|[=!]==) [12]\b/,
  // A marker file. Whether a migration is running belongs to that feature, which reads the contents of its file.
  /\.(has|read|write|writeNow|ensure)\("(origin|logOrigin|generation|recovered)"/,
  /\.has\("migration"/,
  // The record's contents.
  /\b(de|en)codeOrigin\b|\.restoredIndex\b|\.unverified [=!]== undefined/,
];

/** One module of the core interprets the marker files and the first term of the log. */
export function checkOrigin({ tree }, report) {
  for (const [file, text] of tree) {
    if (!isMemberSource(file) || file === owner) continue;
    for (const [at, line] of text.split("\n").entries()) {
      if (inferences.some((pattern) => pattern.test(line))) report(file, at + 1, "origin", `ask ${owner}`);
    }
  }
}
