// The runner of all soak tests. A workload brings its cluster, its steps and its checks.
import { parseArgs } from "node:util";
import { check } from "./checks.js";

export type SoakStep = readonly [name: string, run: () => Promise<unknown>];

/** Reads the command line. An option whose default is a number must be one. Exits with 2 otherwise. */
export function soakOptions<T extends Record<string, number | string>>(defaults: T): T {
  const options = Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: "string" } as const]));
  const given = Object.entries(parseArgs({ options }).values).map(([name, text]) => {
    if (typeof defaults[name] === "string") return [name, text];
    if (/^\d+(\.\d+)?$/.test(String(text))) return [name, Number(text)];
    console.error(`--${name} must be a number of at least 0, not "${text}"`);
    return process.exit(2);
  });
  return { ...defaults, ...Object.fromEntries(given) };
}

/**
 * Runs all steps once, and again until `minutes` have passed. Each step and the `verify` after it are one check.
 * @returns the name of the step that has failed and ended the run, if any.
 */
export async function runSoak(
  steps: readonly SoakStep[],
  { minutes = 0, verify }: Readonly<{ minutes?: number; verify: () => Promise<void> }>,
): Promise<string | undefined> {
  const endMs = performance.now() + minutes * 60_000;
  do {
    for (const [name, run] of steps) if (!(await check(name, () => run().then(verify)))) return name;
  } while (performance.now() < endMs);
  return undefined;
}
