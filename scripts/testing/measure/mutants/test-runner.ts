// Runs chosen tests of the package in the working directory with chosen mutants. One Vitest serves all runs, so each
// file is transformed once.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BaseSequencer, createVitest, type TestProject, type TestSpecification, type Vitest } from "vitest/node";
import { discardProcess, keptPool, keptProcess } from "./pool.ts";
import { activeFile, eventFile } from "./switch.mjs";
import { killDescendants, Watchdog } from "./watchdog.ts";

export type Test = Readonly<{ id: string; file: string; name: string; ms: number; reaches: ReadonlySet<string> }>;
/** `blamed` is the test that failed, or those of its file if the failure was outside a test. It is empty if all passed. */
export type Outcome = Readonly<{ passed: readonly Test[]; blamed: readonly Test[]; isTimeout: boolean }>;

const testLimitMs = (usualMs: number): number => 2000 + 4 * usualMs;
/** For loading a file, and for its hooks. */
const fileLimitMs = 10_000;

class GivenOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files;
  }
}

const events = (): string[] => readFileSync(eventFile, "utf8").split("\n");

export class TestRunner {
  readonly #vitest: Vitest;
  readonly #projects = new Map<string, TestProject>();

  static async start(): Promise<TestRunner> {
    const options = { watch: false, maxWorkers: 1, reporters: [{}], sequence: { sequencer: GivenOrder } };
    const vitest = await createVitest(options);
    await vitest.standalone();
    for (const { config } of vitest.projects) {
      config.setupFiles.push(join(import.meta.dirname, "test-setup.ts"));
      Object.assign(config, { bail: 1, isolate: true, pool: keptPool.name, poolRunner: keptPool });
    }
    return new TestRunner(vitest);
  }

  private constructor(vitest: Vitest) {
    this.#vitest = vitest;
  }

  /** Runs the tests without a mutant, and notes which mutants each test reaches. */
  async cover(filters: string[]): Promise<Test[]> {
    const { testModules, unhandledErrors } = await this.#run([], await this.#vitest.globTestSpecifications(filters));
    const failed = testModules.find((module) => !module.ok());
    if (failed !== undefined || unhandledErrors.length > 0) {
      const [test] = failed?.children.allTests("failed") ?? [];
      const cause = test?.result().errors ?? failed?.errors() ?? unhandledErrors;
      throw new Error(`${failed?.moduleId ?? "a test"} fails without a mutant`, { cause });
    }
    // What is reached outside a test, such as a constant, counts for all tests of the file.
    const reached = new Map<string, string[]>();
    const durations = new Map<string, number>();
    let [file, place] = ["", ""];
    for (const event of events()) {
      const [, kind, value = ""] = /^(\w*) ?(.*)/.exec(event) ?? [];
      if (kind === "reached") reached.getOrInsert(place, []).push(value);
      if (kind === "done") durations.set(place, Number(value));
      if (kind === "file") file = value;
      if (kind !== "reached") place = kind === "test" ? value : file;
    }
    return testModules.flatMap(({ moduleId: file, children, project }) => {
      this.#projects.set(file, project);
      return [...children.allTests("passed")].map((test) => {
        const reaches = new Set([...(reached.get(file) ?? []), ...(reached.get(test.id) ?? [])]);
        return { id: test.id, file, name: test.fullName, ms: durations.get(test.id) ?? 0, reaches };
      });
    });
  }

  /** Stops at the first failure. @param patience multiplies the time limits. */
  async run(mutants: readonly string[], tests: readonly Test[], patience = 1): Promise<Outcome> {
    const byFile = Map.groupBy(tests, ({ file }) => file);
    const specifications = [...byFile].map(([file, inFile]) =>
      (this.#projects.get(file) as TestProject).createSpecification(file, { testIds: inFile.map(({ id }) => id) }),
    );
    let running: readonly Test[] = [];
    const currentStep = () => {
      const steps = events().filter((event) => /^(file|test|done)/.test(event));
      const test = tests.find(({ id }) => steps.at(-1) === `test ${id}`);
      const file = steps.findLast((step) => step.startsWith("file"))?.slice("file ".length);
      if (!watchdog.hasFired) running = test === undefined ? (byFile.get(file ?? "") ?? tests) : [test];
      const limitMs = patience * (test === undefined ? fileLimitMs : testLimitMs(test.ms));
      return { name: String(steps.length), limitMs };
    };
    using watchdog = new Watchdog(currentStep, () => void this.#vitest.cancelCurrentRun("test-failure"));
    const { testModules, unhandledErrors } = await this.#run(mutants, specifications);
    const modules = testModules.filter(({ moduleId }) => byFile.has(moduleId));
    // Vitest keeps the results of earlier runs, so only a test that has started in this one counts.
    const started = new Set(events());
    const withState = (state: "passed" | "failed"): Test[] => {
      const ids = new Set(modules.flatMap(({ children }) => [...children.allTests(state)].map(({ id }) => id)));
      return tests.filter(({ id }) => ids.has(id) && started.has(`test ${id}`));
    };
    const passed = withState("passed");
    let blamed: readonly Test[] = watchdog.hasFired ? running : withState("failed").slice(0, 1);
    if (blamed.length === 0 && (passed.length < tests.length || unhandledErrors.length > 0)) {
      const origin = Reflect.get(Object(unhandledErrors[0]), "VITEST_TEST_PATH");
      blamed = byFile.get(origin ?? tests.find((test) => !passed.includes(test))?.file) ?? tests;
    }
    // A failure without a mutant may be due to what an earlier run has left in the process.
    if (watchdog.hasFired || (mutants.length === 0 && blamed.length > 0)) discardProcess();
    return { passed: passed.filter((test) => !blamed.includes(test)), blamed, isTimeout: watchdog.hasFired };
  }

  async #run(mutants: readonly string[], specifications: TestSpecification[]) {
    writeFileSync(activeFile, mutants.join("\n"));
    writeFileSync(eventFile, "");
    this.#vitest.state.clearErrors();
    const result = await this.#vitest.runTestSpecifications(specifications);
    killDescendants(String(keptProcess()));
    return result;
  }
}
