import { basename } from "node:path";
import { breachOf, packageOf, safetyRules, testFileOf } from "../../testing/measure/safety-rules.ts";
import { code, type Sections, table } from "../markdown.ts";
import type { Repository } from "../repository.ts";

/** @throws if a rule's breach can no longer be planted. */
export function safetyRuleSections(repository: Repository): Sections {
  const rows = safetyRules.map((rule, index) => {
    breachOf(rule, repository.read(rule.file));
    const test = `${packageOf(rule)}/${testFileOf(rule)}`;
    return [
      String(index + 1),
      rule.rule,
      `[${code(rule.file.replace(/^\w+\/([\w-]+)\/src\//, "$1/"))}](../${rule.file})`,
      `[${code(basename(test))}](../${test})`,
    ];
  });
  return { rules: table(["", "rule", "enforced in", "tested in"], rows) };
}
