// Plans `.ci/run --ready`: as much of what a change can break as fits into ten minutes.
import { packageSuites, select, type Task, testsOf } from "./select.ts";
import type { Suite } from "./suite.ts";
import { quickSkips, suites } from "./table.ts";
import { buildSeconds, type Size, testCpuSeconds, variablesFor } from "./test-durations.ts";

/** A tenth of the ten minutes is kept for a slower machine. */
export const plannedSecondsMax = 540;

export type Plan = Readonly<{
  chosen: Suite[];
  /** The test tasks whose quick files run, and those whose heavy files run. */
  tasks: Readonly<Record<Size, string[]>>;
  /** With a build from nothing. */
  seconds: number;
  /** What the change can break, and the plan omits. */
  left: Readonly<{ heavy: string[]; suites: Suite[] }>;
}>;

const cpuSecondsOf = (task: string, size: Size): number => testCpuSeconds[task]?.[size] ?? 0;

/** One run of turbo, which replays the tasks that have passed with the same inputs. */
function batch(size: Size, tasks: readonly string[]): Suite[] {
  if (tasks.length === 0) return [];
  const costs = tasks.map((task) => cpuSecondsOf(task, size));
  const ids = tasks.map((task) => `@quorate/${task.replace(":", "#")}`).join(" ");
  const turbo = `turbo run ${ids} --concurrency=3 --continue=always --log-order=stream`;
  const command = `${variablesFor(size)} node scripts/testing/run-step.mjs ${turbo}`;
  // Two cores share the work, but in the worst order the longest task runs last and alone.
  const seconds = Math.ceil((costs.reduce((sum, cost) => sum + cost) + Math.max(...costs)) / 2);
  return [{ name: `${size}-tests`, command, seconds, tier: "part", inputs: [], skips: quickSkips, lock: "machine" }];
}

/**
 * The static checks and the quick tests of every affected package always run, so a safety rule's test does too.
 * The rest is added while it fits: the changed packages' heavy files, their dependents', then the changed tests in full.
 */
export function planFor(paths: readonly string[], graph: readonly Task[]): Plan {
  const { chosen: affected, unknown } = select(paths, graph);
  const candidates = unknown === undefined ? affected : [...packageSuites(graph), ...affected];
  const own = new Set(paths.flatMap((path) => testsOf(path, graph)));
  const tasksWith = (size: Size): string[] =>
    Object.keys(testCpuSeconds).filter((task) => cpuSecondsOf(task, size) > 0 && candidates.some(isNamed(task)));
  const [quick, heavy, extras]: [string[], string[], Suite[]] = [tasksWith("quick"), [], []];
  const first = [...batch("quick", quick), ...(paths.length > 0 ? suites.filter(isNamed("checks")) : [])];
  const secondsOf = (rest: readonly Suite[]): number =>
    [...first, ...rest].reduce((sum, { seconds }) => sum + seconds, buildSeconds);

  const wanted = tasksWith("heavy").sort((a, b) => Number(own.has(b)) - Number(own.has(a)));
  for (const task of wanted) if (secondsOf(batch("heavy", [...heavy, task])) <= plannedSecondsMax) heavy.push(task);
  extras.push(...batch("heavy", heavy));
  for (const suite of candidates.filter(({ name, needs }) => own.has(name) && needs === undefined))
    if (secondsOf([...extras, suite]) <= plannedSecondsMax) extras.push(suite);

  const chosen = [...first, ...extras];
  const left = {
    heavy: wanted.filter((task) => !heavy.includes(task)),
    suites: affected.filter(({ name }) => !chosen.some(isNamed(name))),
  };
  return { chosen, tasks: { quick, heavy }, seconds: secondsOf(extras), left };
}

const isNamed =
  (wanted: string) =>
  ({ name }: Suite): boolean =>
    name === wanted;

export function leftText({ left }: Plan): string {
  const names = (isWanted: (suite: Suite) => boolean): string[] => left.suites.filter(isWanted).map(({ name }) => name);
  const lines: [string, string[]][] = [
    ["the nightly run, heavy tests of", left.heavy],
    ["the nightly run, at full size", names(({ name }) => name.includes(":"))],
    ["the nightly run, suites", names(({ name }) => !name.includes(":"))],
  ];
  const texts = lines.filter(([, list]) => list.length > 0).map(([to, list]) => `Left to ${to}: ${list.join(" ")}`);
  return texts.length === 0 ? "No suite that the change can break is left out." : texts.join("\n");
}
