// Compares the output of one of etcd's tests with the list of expected skips and failures, in both directions.

export type Outcome = "PASS" | "FAIL" | "SKIP";
export type TestRun = Readonly<{ test: string; output: string }>;

/** Tests that do not pass, for one reason. */
export type Exception = Readonly<{
  outcome: "FAIL" | "SKIP";
  reason: string;
  /** The output must contain this, so that another cause is not taken for the known one. */
  evidence: RegExp;
  /** For a known difference from etcd that the test meets only with a certain timing. */
  mayPass?: true;
  /** For a test that would wait long or for ever: it is stopped after this time. */
  timeoutSeconds?: number;
  /** Tests, or subtests. A name covers the subtests below it, and `*` stands for any text. */
  tests: readonly string[];
}>;

export type Verdict = Readonly<{
  /** Of the whole test. */
  outcome: Outcome;
  /** The tests and subtests that have no subtests of their own. */
  leaves: ReadonlyMap<string, Outcome>;
  /** Empty if everything was as expected. */
  problems: readonly string[];
}>;

export const topLevel = (name: string): string => name.replace(/\/.*/, "");

function covers(pattern: string, name: string): boolean {
  const parts = pattern.split("*").map((part) => RegExp.escape(part));
  return new RegExp(`^${parts.join(".*")}(/|$)`).test(name);
}

function readOutcomes(output: string): Map<string, Outcome> {
  const lines = output.matchAll(/^ *--- (PASS|FAIL|SKIP): (\S+) \(/gm);
  return new Map(Array.from(lines, ([, outcome, name]) => [name as string, outcome as Outcome]));
}

export function judge({ test, output }: TestRun, exceptions: readonly Exception[]): Verdict {
  const outcomes = readOutcomes(output);
  // Go ends with this line unless it has crashed or timed out. The exit code would also depend on whether a process that the test
  // has just stopped is gone already.
  if (!/^(PASS|FAIL)$/m.test(output)) outcomes.set(test, "FAIL");
  const below = (name: string) => [...outcomes].filter(([other]) => other.startsWith(`${name}/`));
  const leaves = new Map([...outcomes].filter(([name]) => below(name).length === 0));
  // A test can also fail by itself, after its subtests have passed.
  for (const [name, outcome] of outcomes) {
    if (outcome === "FAIL" && !below(name).some(([, inner]) => inner === "FAIL")) leaves.set(name, outcome);
  }
  const listed = exceptions
    .flatMap((exception) => exception.tests.map((name) => ({ ...exception, name })))
    .filter(({ name, mayPass }) => topLevel(name) === topLevel(test) && !(mayPass && leaves.get(name) === "PASS"));
  const problems: string[] = [];
  for (const [leaf, outcome] of leaves) {
    const expected = listed.find(({ name }) => covers(name, leaf))?.outcome ?? "PASS";
    if (outcome !== expected) problems.push(`${leaf}: expected ${expected}, got ${outcome}`);
  }
  for (const { name, evidence } of listed) {
    if (![...leaves.keys()].some((leaf) => covers(name, leaf))) problems.push(`${name} is listed, but did not run`);
    else if (!evidence.test(output)) problems.push(`${name} is listed, but its output lacks ${evidence}`);
  }
  const outcome = outcomes.get(test) ?? "FAIL";
  // Go lets a test pass whose cases have all been skipped.
  const isSkipped = outcome === "PASS" && [...leaves.values()].every((leaf) => leaf === "SKIP");
  if (!outcomes.has(test)) problems.push(`${test} reported no outcome`);
  return { outcome: isSkipped ? "SKIP" : outcome, leaves, problems };
}
