import { plant } from "./faults.ts";
import { breachOf, packageOf, type SafetyRule, safetyRules, testFileOf } from "./safety-rules.ts";
import type { Workspace } from "./workspace.ts";

/** Without the heavy and long files, so a rule whose test is one of those is reported as not caught. */
function quickTests(directory: string, rules: readonly SafetyRule[]): string {
  const files = [...new Set(rules.map(testFileOf))].join(" ");
  return `cd ${directory} && QUORATE_HEAVY=skip vitest run --bail=1 --maxWorkers=1 --testTimeout=120000 ${files}`;
}

/**
 * Plants a breach of each safety rule, and expects its test to fail.
 * @param only the numbers of the rules, separated by commas.
 * @returns whether every breach was caught.
 */
export async function ruleBreaches(workspace: Workspace, only: string | undefined): Promise<boolean> {
  const chosen = safetyRules.filter((_, index) => only?.split(",").includes(String(index + 1)) ?? true);
  if (chosen.length === 0) throw new Error(`--only takes numbers from 1 to ${safetyRules.length}`);
  let caught = 0;
  for (const [directory, rules] of Map.groupBy(chosen, packageOf)) {
    // A test that fails without a breach would seem to catch every breach.
    await workspace.run(quickTests(directory, rules));
    for (const rule of rules) {
      const source = workspace.read([rule.file]).get(rule.file) ?? "";
      workspace.write(rule.file, plant(source, breachOf(rule, source)));
      const output = await workspace.failureOf(quickTests(directory, [rule]));
      await workspace.run("git checkout --quiet .");
      // A file that does not load fails without the name of a test.
      const failedTest = /^ FAIL .*?\.test\.ts > (.*)/m.exec(output ?? "")?.[1];
      if (failedTest !== undefined) caught += 1;
      console.log(`${safetyRules.indexOf(rule) + 1}. ${rule.rule}`);
      console.log(failedTest === undefined ? `   NOT CAUGHT by ${testFileOf(rule)}` : `   caught by: ${failedTest}`);
    }
  }
  console.log(`${caught} passed, ${chosen.length - caught} failed`);
  return caught === chosen.length;
}
