// Reports to node:test for suites that are programs: their checks share members, overlap, or depend on earlier results.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";

export const isInstalled = (program: string): boolean => spawnSync("sh", ["-c", `command -v ${program}`]).status === 0;

let lastTest: Promise<void> | undefined;

function crash(error: unknown): never {
  console.error(error);
  process.exit(1);
}

function add(name: string, skip: string | false, problems: readonly string[]): void {
  // node:test would hold such an error back until the members have ended, which they never do by themselves.
  for (const event of ["uncaughtException", "unhandledRejection"]) process.off(event, crash).on(event, crash);
  for (const problem of problems) console.log(`FAILED ${name}: ${problem}`);
  if (problems.length > 0) process.exitCode = 1;
  lastTest = test(name, { skip }, () => assert.ok(problems.length === 0, problems[0]?.split("\n")[0] ?? ""));
}

/** Reports a check that has run. It has passed if it has found no problem. */
export const report = (name: string, ...problems: string[]): void => add(name, false, problems);
export const skip = (name: string, reason = "is not installed"): void => add(name, reason, []);

/** Reports the rounds of a loop that stops after the first round with problems. */
export function reportRounds({ rounds, problems }: Readonly<{ rounds: number; problems: readonly string[] }>): void {
  for (let round = 1; round < rounds; round++) report(`round ${round}`);
  report(`round ${rounds}`, ...problems.slice(0, 50));
}

/** Runs and reports a check. A string that it returns is shown in place of its duration. @returns whether it has passed. */
export async function check(name: string, body: () => unknown): Promise<boolean> {
  const beganMs = performance.now();
  try {
    const result = await body();
    const isNote = typeof result === "string" && /^.+$/.test(result);
    report(`${name} [${isNote ? result : `${Math.round((performance.now() - beganMs) / 1000)} s`}]`);
    return true;
  } catch (error) {
    report(name, inspect(error));
    return false;
  }
}

/** Prints the summary and exits, for a suite whose sockets or child processes would keep it running. */
export async function finishChecks(): Promise<never> {
  await lastTest;
  process.emit("beforeExit", 0);
  await sleep(100); // The summary passes through streams, which need a turn of the event loop.
  process.exit();
}

/** Ends a suite that this machine cannot run, before its first check. */
export function skipSuite(name: string, reason: string): never {
  console.log(`SKIPPED ${name}: ${reason}\n0 passed, 0 failed, 1 skipped`);
  process.exit(0);
}
