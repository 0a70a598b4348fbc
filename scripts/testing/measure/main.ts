// Measures the model tests and the differential suite on a copy of HEAD. README.md has the results.
// Usage: main.ts coverage|faults|rules|mutants [--seed N] [--count N] [--only N,N] [--package NAME]... [--tests FILE]...
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { instrument } from "./branches.ts";
import { describeFault, drawFaults, type Fault, plant } from "./faults.ts";
import { packageFaults } from "./package-faults.ts";
import { packageMutants } from "./package-mutants.ts";
import { ruleBreaches } from "./rule-breaches.ts";
import { Workspace } from "./workspace.ts";

const packages = ["mvcc", "state-machine"];
const readAndWritePaths = [
  "packages/mvcc/src/{read,write,write-buffer,record,cache,watch}/*.ts",
  "packages/mvcc/src/backend/*/{reader,writer,change-writer,bulk-insert,compactor,sorted-keys,row-id-search,partition*,record-*}.ts",
  "packages/state-machine/src/apply/{apply-kv,apply-lease,apply-request,retained-txn,txn-*}.ts",
  "packages/state-machine/src/checks/{kv-checks,txn-overlap}.ts",
  "packages/state-machine/src/wire/{entry-codec,from-wire,message-builder,range-response,response-writer}.ts",
];
const compile = packages.map((name) => `tsc -p packages/${name} --noCheck`).join(" && ");
const bundle = `${compile} && (cd apps/server && node scripts/bundle.mjs) && (cd apps/ctl && node scripts/bundle.mjs)`;
const vitest = (directory: string, words = "") => `(cd ${directory} && vitest run --bail=1 --maxWorkers=1 ${words})`;
const storeModels = vitest("packages/mvcc", "model.test");
const threadModels = `(export QUORATE_TESTS= RUNS=1; ${vitest("packages/mvcc", "test/model.test -t thread")})`;
const serverModels = `${vitest("packages/state-machine", "model.test")} && ${vitest("apps/server", "member/histories")}`;
const differential = "node tests/differential/dist/main.js --scenario fast --scenario fast-bulk --shrink-seconds 0";
const unitTests = `${vitest("packages/state-machine", "--exclude '**/model.test.ts'")} && ${vitest("packages/mvcc", "--exclude '**/*model.test.ts'")}`;

const { positionals, values: options } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    count: { type: "string" },
    only: { type: "string" },
    package: { type: "string", multiple: true },
    tests: { type: "string", multiple: true, default: [] },
  },
});
const measure = { coverage, faults, rules, mutants }[positionals.join()];
if (measure === undefined)
  throw new Error(
    "usage: main.ts coverage|faults|rules|mutants [--seed N] [--count N] [--only N,N] [--package NAME]... [--tests FILE]...",
  );
{
  using workspace = new Workspace();
  await workspace.run("sh scripts/setup.sh");
  await measure(workspace);
}

async function rules(workspace: Workspace): Promise<void> {
  if (!(await ruleBreaches(workspace, options.only))) process.exitCode = 1;
}

async function mutants(workspace: Workspace): Promise<void> {
  const {
    seed,
    count = 100,
    only,
    tests,
    package: names = ["lease", "auth", "wal", "raft", "transport", "mvcc"],
  } = options;
  const jobs = names.map((name) => ({ name, seed, count: Number(count), only, tests }));
  if (!(await packageMutants(workspace, jobs))) process.exitCode = 1;
}

/** Prints each branch that no test reached, and then the totals. */
async function coverage(workspace: Workspace): Promise<void> {
  const log = join(workspace.directory, "branches.log");
  const branches = new Map<string, string>();
  for (const [path, source] of workspace.read(packages.map((name) => `packages/${name}/src/**/*.ts`))) {
    const instrumented = instrument(path, source, log);
    workspace.write(path, instrumented.source);
    for (const [number, name] of instrumented.branches.entries()) branches.set(`${path} ${number}`, name);
  }
  await workspace.run(bundle);
  const reachedBy = async (command: string): Promise<Set<string>> => {
    writeFileSync(log, "");
    await workspace.run(command);
    return new Set(readFileSync(log, "utf8").split("\n"));
  };
  const byModels = await reachedBy(`${storeModels} && ${serverModels} && ${threadModels}`);
  const byDifferential = await reachedBy(differential);
  const byEither = new Set([...byModels, ...byDifferential]);
  for (const [id, name] of branches) if (!byEither.has(id)) console.log(`not reached: ${name}`);
  const pathFiles = workspace.read(readAndWritePaths);
  for (const name of packages) {
    const all = [...branches.keys()].filter((id) => id.startsWith(`packages/${name}/`));
    const inPaths = all.filter((id) => pathFiles.has(id.split(" ")[0] as string));
    for (const [part, ids] of Object.entries({ all, "read and write paths": inPaths })) {
      const share = (reached: Set<string>) =>
        `${((100 * ids.filter((id) => reached.has(id)).length) / ids.length).toFixed(1)}%`;
      const shares = `models ${share(byModels)}, differential ${share(byDifferential)}, both ${share(byEither)}`;
      console.log(`${name}, ${part}: ${ids.length} branches; ${shares}`);
    }
  }
}

/** Plants the decompression bug of 0.2.0 as fault 0, and random faults. Each suite gets the survivors of the one before. */
async function faults(workspace: Workspace): Promise<void> {
  const count = Number(options.count ?? 20);
  if (options.package !== undefined) {
    for (const name of options.package)
      await packageFaults(workspace, name, { seed: options.seed, count, only: options.only });
    return;
  }
  const sources = workspace.read(readAndWritePaths);
  const sourceOf = ({ path }: Pick<Fault, "path">) => sources.get(path) as string;
  const path = "packages/mvcc/src/backend/format/record-decoder.ts";
  const start = sourceOf({ path }).indexOf("(valueAt, tailAt)");
  if (start < 0) throw new Error(`the place of the decompression bug in ${path} has changed`);
  const all = [
    { path, start, end: start + "(valueAt, tailAt)".length, text: "(valueAt)" },
    ...drawFaults(sources, options.seed, count),
  ];
  let left = all.filter((_, number) => options.only?.split(",").includes(String(number)) ?? true);
  const numbersOf = (some: readonly Fault[]): string => some.map((fault) => all.indexOf(fault)).join(",") || "none";
  for (const fault of left) {
    const [place, before, after] = describeFault(sourceOf(fault), fault);
    console.log(`${all.indexOf(fault)}. ${place}\n   - ${before}\n   + ${after}`);
  }

  /** Plants faults together, and halves of them only if the tests fail. @returns those with which the tests pass. */
  const survivorsOf = async (planted: readonly Fault[], build: string, tests: string): Promise<readonly Fault[]> => {
    if (planted.length === 0) return [];
    for (const [file, inFile] of Map.groupBy(planted, (fault) => fault.path)) {
      workspace.write(file, inFile.sort((a, b) => b.start - a.start).reduce(plant, sourceOf({ path: file })));
    }
    await workspace.run(build);
    const failure = await workspace.failureOf(tests, /^FAILED/m);
    await workspace.run("git checkout --quiet .");
    if (failure === undefined) return planted;
    if (planted.length === 1) {
      const reason = /^(?:Caused by|\w*Error|FAILED).*/m.exec(failure)?.[0].slice(0, 160);
      console.log(`caught ${numbersOf(planted)}: ${reason}`);
      return [];
    }
    const half = planted.length >> 1;
    const first = await survivorsOf(planted.slice(0, half), build, tests);
    return [...first, ...(await survivorsOf(planted.slice(half), build, tests))];
  };

  // The store's models run on its sources and catch most faults, so they get one at a time, without a build.
  for (const fault of left.filter((one) => one.path.startsWith("packages/mvcc"))) {
    if ((await survivorsOf([fault], "true", storeModels)).length === 0) left = left.filter((one) => one !== fault);
  }
  console.log(`survivors of the store's models: ${numbersOf(left)}`);
  for (const [name, build, tests] of [
    ["the server's models", compile, serverModels],
    ["the store's model behind its thread", compile, threadModels],
    ["the differential suite", bundle, differential],
    ["the two packages' unit tests", compile, unitTests],
  ] as const) {
    left = [...(await survivorsOf(left, build, tests))];
    console.log(`survivors of ${name}: ${numbersOf(left)}`);
  }
}
