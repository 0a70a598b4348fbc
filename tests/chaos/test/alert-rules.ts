import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished } from "vitest";

/** .ci/run installs it. */
export const lacksPromtool = spawnSync("promtool", ["--version"]).error !== undefined;

/** Runs tests in promtool's format against the shipped alerts. */
export function testAlertRules(tests: readonly object[], interval: string): void {
  const directory = mkdtempSync(join(tmpdir(), "quorate-alerts-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const rules = fileURLToPath(new URL("../../../contrib/prometheus/alerts.yml", import.meta.url));
  const file = join(directory, "alerts.test.yml");
  writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: interval, tests }));
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", file], { encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
}
