// Compares Quorate with Go; README.md describes the options.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { report } from "@quorate/tests-harness";
import { basicRecipes, describeRecipe, makeChain, randomRecipe } from "./chains.js";
import { compare, isUnlisted, type Reference } from "./compare.js";
import { startGo } from "./go.js";
import { presentingContext } from "./other-end.js";
import { recordedFile, recordVerdicts } from "./recorded.js";
import { openRoles, refused } from "./roles.js";

const { values } = parseArgs({
  options: {
    chains: { type: "string", default: "400" },
    only: { type: "string" },
    basic: { type: "boolean" },
    "all-roles": { type: "boolean" },
    checkout: { type: "string", default: join(import.meta.dirname, "../../..") },
    baseline: { type: "string" },
    record: { type: "boolean" },
  },
});
const seed = Number(process.env.SEED ?? 1);
const directory = mkdtempSync(join(tmpdir(), "quorate-certificates-"));
const go = await startGo(directory);
const { roles, resumptions, close } = await openRoles(resolve(values.checkout), directory);
const baseline =
  values.baseline === undefined
    ? undefined
    : await openRoles(resolve(values.baseline), mkdtempSync(join(directory, "baseline-")));
const reference: Reference = (chain) => go.ask(chain);

try {
  const recording = await recordVerdicts(go.ask);
  if (values.record === true) writeFileSync(recordedFile, recording);
  report("recorded verdicts", ...(readFileSync(recordedFile, "utf8") === recording ? [] : ["they differ from Go's"]));

  const random = Array.from({ length: Number(values.chains) }, (_, index) => randomRecipe(seed, index));
  const recipes = [...(values.basic === true ? basicRecipes : []), ...random];
  const tally = new Map<string, number>();
  const only = values.only?.split(",").map(Number);
  for (const [index, recipe] of recipes.entries()) {
    if (only?.includes(index) === false) continue;
    const title = describeRecipe(recipe);
    const problems: string[] = [];
    for (const result of await compare(recipe, { roles, reference, turn: values["all-roles"] ? undefined : index })) {
      const { role, expected, outcome } = result;
      const verdicts = [expected, outcome].map((text) => (text === refused ? "refuses" : "accepts"));
      const kind = `Go ${verdicts[0]}, Quorate ${verdicts[1]}`;
      tally.set(kind, (tally.get(kind) ?? 0) + 1);
      if (isUnlisted(result)) problems.push(`${role}: Go: ${expected}; Quorate: ${outcome}`);
      else if (expected !== outcome && outcome !== refused) {
        const chain = makeChain(recipe);
        const before = await baseline?.roles.find(({ name }) => name === role)?.run(chain, presentingContext(chain));
        if (before !== undefined && before !== outcome)
          problems.push(`${role}: accepted, unlike by Go and the baseline`);
      }
    }
    report(`seed ${seed}, chain ${index} (${title})`, ...problems);
  }
  for (const [kind, handshakes] of [...tally].sort()) console.log(`${kind}: ${handshakes} handshakes`);
  console.log(`resumed sessions: ${resumptions.accepted} of accepted clients, ${resumptions.refused} of refused ones`);
} finally {
  go.stop();
  await Promise.all([close(), baseline?.close()]);
  rmSync(directory, { recursive: true });
}
