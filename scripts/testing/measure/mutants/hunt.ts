// Decides which tests run with which mutants.
import { basename, dirname } from "node:path";
import type { Mutant } from "./sample.ts";
import type { Test, TestRunner } from "./test-runner.ts";

export type Kill = Readonly<{ test: Test; isTimeout: boolean }>;

const fileLoadMs = 50;
/** How long the tests that run with one mutant alone may usually take. */
const aloneMs = 1500;
const cheapTestMs = 200;

const costOf = (tests: readonly Test[]): number => tests.reduce((sum, { ms }) => sum + ms, fileLoadMs);

/** The tests of each file, the cheapest file first. */
function byCost(tests: readonly Test[]): Test[][] {
  return [...Map.groupBy(tests, ({ file }) => file).values()].sort((a, b) => costOf(a) - costOf(b));
}

/** The cheap tests that reach a mutant, starting with those that are named after its file or its folder. */
function firstTests({ id, fileName }: Mutant, tests: readonly Test[]): Test[] {
  const names = [`/${basename(fileName, ".ts")}.`, `/test/${basename(dirname(fileName))}/`];
  const nearness = ([test]: Test[]): number => names.filter((name) => test?.file.includes(name)).length;
  const files = byCost(tests.filter(({ reaches, ms }) => reaches.has(id) && ms < cheapTestMs));
  files.sort((a, b) => nearness(b) - nearness(a));
  return files
    .filter((_, index) => files.slice(0, index).reduce((sum, file) => sum + costOf(file), 0) < aloneMs)
    .flat();
}

/**
 * Runs each mutant alone with its cheapest tests. The survivors then run the other tests together, and are halved only
 * where a test fails. A mutant is killed only by a test that fails with it alone, then passes without it, and then
 * fails with it again.
 */
export async function hunt(
  runner: Pick<TestRunner, "run">,
  mutants: readonly Mutant[],
  tests: readonly Test[],
): Promise<Map<string, Kill>> {
  const kills = new Map<string, Kill>();
  const untried = new Map(mutants.map(({ id }) => [id, new Set(tests.filter(({ reaches }) => reaches.has(id)))]));
  const awaits = (id: string, test: Test): boolean => !kills.has(id) && untried.get(id)?.has(test) === true;
  const tried = (ids: readonly string[], done: readonly Test[]): void => {
    for (const id of ids) for (const test of done) untried.get(id)?.delete(test);
  };

  async function confirm(id: string, blamed: readonly Test[]): Promise<void> {
    const passes = async (): Promise<boolean> => (await runner.run([], blamed)).blamed.length === 0;
    if (!(await passes()) && !(await passes())) return console.log(`fails also without ${id}: ${blamed[0]?.name}`);
    const again = await runner.run([id], blamed, 2);
    const [test] = again.blamed;
    if (test === undefined) return console.log(`failed only once with ${id}: ${blamed[0]?.name}`);
    kills.set(id, { test, isTimeout: again.isTimeout });
    console.log(`killed ${id}: ${basename(test.file)} > ${test.name}`);
  }

  async function attempt(group: readonly string[], candidates: readonly Test[]): Promise<void> {
    for (;;) {
      const ids = group.filter((id) => candidates.some((test) => awaits(id, test)));
      const chosen = candidates.filter((test) => ids.some((id) => awaits(id, test)));
      if (chosen.length === 0) return;
      const { passed, blamed } = await runner.run(ids, chosen);
      tried(ids, passed);
      const suspects = ids.filter((id) => blamed.some((test) => awaits(id, test)));
      if (ids.length > 1) {
        await attempt(suspects.slice(0, suspects.length >> 1), blamed);
        await attempt(suspects.slice(suspects.length >> 1), blamed);
      } else if (blamed.length > 0) await confirm(ids[0] as string, blamed);
      tried(ids, blamed);
    }
  }

  for (const mutant of mutants) await attempt([mutant.id], firstTests(mutant, tests));
  console.log(`${kills.size} killed by their cheapest tests`);
  for (const file of byCost(tests)) await attempt([...untried.keys()], file);
  return kills;
}
