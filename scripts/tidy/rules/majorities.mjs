import { isMemberSource } from "../workspace.mjs";

const owner = "packages/core/src/contract/quorum.ts";

/** The usual ways to write "more than half of the members". */
const majorities = [
  /(\.length|\.size|[vV]oters|[mM]embers|[cC]opies)\)? \/ 2\b/,
  /(\.length|\.size|[vV]oters|[mM]embers|[cC]opies) >> 1\) \+ 1\b/,
  /(\b2 \* .*|\* 2) [<>]=? [\w.#()]*(\.length|\.size|[vV]oters|[mM]embers|[cC]opies)\b/,
];

/** One module of the core says who is a quorum, and which copies outvote the others. */
export function checkMajorities({ tree }, report) {
  for (const [file, text] of tree) {
    if (!isMemberSource(file) || file === owner) continue;
    for (const [at, line] of text.split("\n").entries()) {
      if (majorities.some((pattern) => pattern.test(line))) report(file, at + 1, "majority", `ask ${owner}`);
    }
  }
}
