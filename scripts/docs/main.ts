// `write` fills the generated sections of docs/reference and contributing/ from the built code.
// `check` fails when one of them is stale, when the list of spans is, when a link is broken, or when the manual is too long.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { lengthProblems } from "./length.ts";
import { brokenLinks } from "./links.ts";
import { fillSections, type Sections } from "./markdown.ts";
import { openRepository } from "./repository.ts";
import { apiSections } from "./sections/api.ts";
import { cliSections } from "./sections/cli.ts";
import { differenceSections } from "./sections/differences.ts";
import { flagSections } from "./sections/flags.ts";
import { metricSections } from "./sections/metrics.ts";
import { safetyRuleSections } from "./sections/safety-rules.ts";
import { probeSections } from "./sections/probes.ts";
import { suiteListSections, suiteSections } from "./sections/suites.ts";
import { spanListProblems } from "./span-names.ts";

const [, , mode] = process.argv;
if (mode !== "write" && mode !== "check") {
  console.error("usage: pnpm docs:reference, or pnpm docs:check");
  process.exit(2);
}

const root = join(import.meta.dirname, "../..");
const repository = openRepository(root);
const pages: Readonly<Record<string, Sections>> = {
  "CONTRIBUTING.md": suiteSections(),
  "docs/reference/api.md": apiSections(repository),
  "docs/reference/cli.md": cliSections(),
  "docs/reference/differences.md": differenceSections(repository),
  "docs/reference/flags.md": flagSections(),
  "docs/reference/metrics.md": metricSections(repository),
  "docs/reference/probes-and-alerts.md": probeSections(),
  "contributing/safety-rules.md": safetyRuleSections(repository),
  "contributing/suites.md": suiteListSections(),
};

const problems = spanListProblems(repository, "docs/reference/spans.md");
for (const [path, sections] of Object.entries(pages)) {
  const current = repository.read(path);
  const wanted = fillSections(path, current, sections);
  if (wanted === current) continue;
  if (mode === "check") problems.push(`${path}: stale; run pnpm build && pnpm docs:reference`);
  else {
    writeFileSync(join(root, path), wanted);
    console.log(`wrote ${path}`);
  }
}
if (mode === "check") problems.push(...brokenLinks(repository), ...lengthProblems(repository));

for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
else if (mode === "check") console.log("The reference is current and no link is broken.");
