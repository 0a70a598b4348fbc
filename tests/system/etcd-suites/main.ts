// Runs one of etcd's own test suites on Quorate. contributing/etcd-suites.md has the results and the options.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { oldestPeerCommit, releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { memberBinary, report, skip } from "@quorate/tests-harness";
import { buildReference } from "../../../scripts/ci/build-etcd.ts";
import { compile, suiteNames } from "./build.ts";
import { exceptions, withEtcdctl } from "./expected.ts";
import { judge, type Outcome, topLevel, type Verdict } from "./judge.ts";
import { type Job, runTest } from "./run-test.ts";

/** The version that Quorate reports. */
const etcdVersion = "3.7.1";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    run: { type: "string", default: "" },
    jobs: { type: "string", default: "1" },
    rounds: { type: "string" },
    keep: { type: "boolean", default: false },
  },
});
const suite = suiteNames.find((name) => name === positionals[0]);
const [jobsMax, rounds] = [Number(values.jobs), Number(values.rounds ?? (suite === "robustness" ? 3 : 1))];
if (suite === undefined || positionals.length > 1 || ![jobsMax, rounds].every((n) => Number.isInteger(n) && n > 0)) {
  console.error(`usage: main.ts ${suiteNames.join("|")} [--run PATTERN] [--jobs N] [--rounds N] [--keep]`);
  process.exit(2);
}
const filter = new RegExp(values.run);
const released = suite === "robustness" ? releasedBinaryOrSkip(oldestPeerCommit, "etcd's robustness test") : undefined;
const work = mkdtempSync(join(tmpdir(), `quorate-etcd-${suite}-`));

/** Makes a directory that has Quorate's programs under etcd's names, and `others` in their place or beside them. */
function linkPrograms(others: Readonly<Record<string, string>> = {}): string {
  const [directory, etcd] = [mkdtempSync(join(work, "bin-")), memberBinary()];
  const [etcdctl, etcdutl] = [join(dirname(etcd), "quoratectl"), join(dirname(etcd), "quorateutl")];
  for (const [name, target] of Object.entries({ etcd, etcdctl, etcdutl, ...others })) {
    symlinkSync(resolve(target), join(directory, name));
  }
  return directory;
}

const listed = exceptions[suite];
const listedFor = (test: string) => listed.filter(({ tests }) => tests.map(topLevel).includes(test));

function planJobs(tests: readonly string[]): Job[] {
  const programs = linkPrograms();
  const jobs = tests.map((test): Job => {
    const job = { title: test, test, programs, timeoutSeconds: listedFor(test)[0]?.timeoutSeconds ?? 900 };
    if (!withEtcdctl.includes(test)) return job;
    const etcdctl = join(dirname(buildReference()), "etcdctl");
    return { ...job, title: `${test} with etcdctl`, programs: linkPrograms({ etcdctl }) };
  });
  if (released === undefined) return jobs;
  const mixed = linkPrograms({ "etcd-last-release": released });
  const clusters = jobs.filter(({ test }) => test.endsWith("ClusterOfSize3"));
  return [
    ...jobs,
    ...clusters.map((job) => ({ ...job, title: `${job.test} with the previous release`, programs: mixed })),
  ];
}

function countsText(outcomes: readonly Outcome[]): string {
  const count = (outcome: Outcome): number => outcomes.filter((one) => one === outcome).length;
  return `${outcomes.length} (${count("PASS")} pass, ${count("FAIL")} fail, ${count("SKIP")} skip)`;
}

const compiled = compile(suite, work, etcdVersion);
for (const name of listed.flatMap(({ tests }) => tests)) {
  if (!compiled.tests.includes(topLevel(name))) report(name, `it is listed, but ${suite} has no such test`);
}
const selected = planJobs(compiled.tests).filter(({ title }) => filter.test(title));
if (selected.length === 0) report(suite, `no test matches ${filter}`);

mkdirSync(join(work, "logs"));
const queue = Array.from({ length: rounds }, () => selected)
  .flat()
  .entries();
const [verdicts, unexpected] = [[] as Verdict[], new Set<string>()];
const runQueue = async (): Promise<void> => {
  for (const [index, job] of queue) {
    const [log, beganMs] = [join(work, "logs", `${index}-${job.title.replace(/\W+/g, "-")}.log`), performance.now()];
    const verdict = judge(await runTest(compiled, job, log), listed);
    verdicts.push(verdict);
    // A scenario of the robustness test has one subtest, which is named after the fault that it has drawn.
    const fault = suite === "robustness" ? `${[...verdict.leaves.keys()][0]?.split("/").at(-1)}, ` : "";
    const title = `${job.title} [${fault}${Math.round((performance.now() - beganMs) / 1000)} s]`;
    const reasons = listedFor(job.test).map(({ reason }) => reason);
    if (verdict.problems.length > 0) {
      unexpected.add(job.title);
      report(title, [...verdict.problems, `the output is in ${log}`].join("\n"));
    } else if (verdict.outcome === "PASS") report(title);
    else skip(title, `expected to ${verdict.outcome.toLowerCase()}: ${reasons.join("; ")}`);
  }
};
await Promise.all(Array.from({ length: jobsMax }, runQueue));

console.log(`${suite}: tests: ${countsText(verdicts.map(({ outcome }) => outcome))}`);
console.log(`${suite}: cases: ${countsText(verdicts.flatMap(({ leaves }) => [...leaves.values()]))}`);
if (unexpected.size > 0) console.log(`to repeat what was unexpected, add: --run "^(${[...unexpected].join("|")})$"`);
if (unexpected.size > 0 || values.keep) console.log(`the logs are in ${join(work, "logs")}`);
else rmSync(work, { recursive: true });
