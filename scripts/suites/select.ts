// Selects the suites that a change can break. Turbo's graph says what each package's build and tests read.
import { execFileSync } from "node:child_process";
import { join, matchesGlob } from "node:path";
import type { Suite } from "./suite.ts";
import { areas, everything, packageSeconds, packageSkips, separatePrograms, sharedFiles, suites } from "./table.ts";

export type Task = Readonly<
  Record<"taskId" | "task" | "package" | "directory" | "command", string> & {
    dependencies: string[];
    resolvedTaskDefinition: { inputs: string[] };
  }
>;

const output = (cwd: string, program: string, ...words: string[]): string =>
  execFileSync(program, words, { cwd, encoding: "utf8", stdio: "pipe", maxBuffer: 2 ** 28 });

export const readTasks = (root: string): Task[] =>
  JSON.parse(output(root, "node_modules/.bin/pnpm", "--silent", "run", "test:packages", "--dry=json")).tasks;

/** The paths that have changed since this branch left `commit`, including uncommitted and new files. */
export function changedSince(root: string, commit: string): string[] {
  const changed = output(root, "git", "diff", "-z", "--name-only", "--no-renames", "--merge-base", commit, "--");
  return (changed + output(root, "git", "ls-files", "-z", "--others", "--exclude-standard")).split("\0").slice(0, -1);
}

/** Comparing the literal beginning first is far cheaper, and settles most cases. */
const isMatch = (path: string, glob: string): boolean =>
  path.startsWith(/^[\w./-]*/.exec(glob)?.[0] ?? "") && matchesGlob(path, glob);

/** A page counts only for a glob that names pages, so that a README selects none of the suites beside it. */
const matches = (path: string, globs: readonly string[]): boolean =>
  globs.some((glob) => path.endsWith(".md") === glob.endsWith(".md") && isMatch(path, glob));

function reads({ directory, resolvedTaskDefinition: { inputs } }: Task, path: string): boolean {
  const matching = inputs.filter((glob) => isMatch(path, join(directory, glob.replace(/^!/, ""))));
  return matching.length > 0 && !matching.some((glob) => glob.startsWith("!"));
}

/** The names of the suites that one path selects, in groups of falling relevance. */
function groupsFor(path: string, tasks: readonly Task[]): string[][] {
  const own = tasks.filter((task) => reads(task, path));
  const affected = new Set(matches(path, separatePrograms) ? [] : own);
  for (const { taskId } of affected)
    for (const task of tasks) if (task.dependencies.includes(taskId)) affected.add(task);
  const built = [...affected]
    .filter(({ task }) => task === "build")
    .map((task) => task.package.replace("quorate/", ""));
  const where = (isSelected: (suite: Suite) => boolean): string[] => suites.filter(isSelected).map(({ name }) => name);
  return [
    testsOf(path, tasks),
    Object.values(areas).flatMap(([names, ...paths]) => (matches(path, paths) ? names.split(" ") : [])),
    [...affected].filter(isTest).map(nameOf),
    where(({ inputs }) => matches(path, inputs) || inputs.some((input) => built.includes(input))),
  ];
}

/** The names of the test tasks that read this path, and of the suites that run it. */
export const testsOf = (path: string, tasks: readonly Task[]): string[] => [
  ...tasks.filter((task) => isTest(task) && reads(task, path)).map(nameOf),
  ...suites.filter(({ command }) => command.split(" ").includes(path)).map(({ name }) => name),
];

const isTest = ({ task, command }: Task): boolean => task.startsWith("test") && command !== "<NONEXISTENT>";
const nameOf = (task: Task): string => `${task.package.replace("@quorate/", "")}:${task.task}`;

/** The packages' tests at their full size. Turbo replays those that have passed with the same inputs. */
export function packageSuites(tasks: readonly Task[]): Suite[] {
  return tasks.filter(isTest).map((task) => {
    const [name, command] = [nameOf(task), `node scripts/testing/run-step.mjs turbo run ${task.taskId}`];
    const seconds = packageSeconds[name] ?? 20;
    return { name, command, seconds, tier: "part", inputs: [], skips: packageSkips, lock: "machine" };
  });
}

/** Suites that run in pairs start with the longest, so that none is left to run alone. The others start with the shortest. */
const orderOf = ({ lock, seconds }: Suite): number => (lock === "machine" ? seconds : -seconds);

/** @returns the suites, most relevant first, and the first path that has selected everything. */
export function select(paths: readonly string[], tasks: readonly Task[]): { chosen: Suite[]; unknown?: string } {
  const ranks = new Map<string, number>(paths.length > 0 ? [["checks", 1.5]] : []);
  const rankOf = (name: string): number => ranks.get(name) ?? Infinity;
  for (const path of paths) {
    const groups = groupsFor(path, tasks);
    if (groups.flat().length === 0 || matches(path, sharedFiles)) return { chosen: everything, unknown: path };
    for (const [rank, names] of groups.entries())
      for (const name of names) ranks.set(name, Math.min(rank, rankOf(name)));
  }
  const chosen = [...packageSuites(tasks), ...suites].filter(({ name }) => ranks.has(name));
  return { chosen: chosen.sort((a, b) => rankOf(a.name) - rankOf(b.name) || orderOf(a) - orderOf(b)) };
}
