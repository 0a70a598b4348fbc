import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

const goModule = join(import.meta.dirname, "../../kubernetes-storage");
const programs = join(import.meta.dirname, "../../../../node_modules/.cache/kubernetes-storage");
const storage = "k8s.io/apiserver/pkg/storage";

/** The packages that call the exported tests. The other tests of `cacher` are about the cache alone. */
const suites = [
  { path: "etcd3", tests: "^Test" },
  { path: "cacher/delegator", tests: "^Test" },
  { path: "cacher", tests: "^TestWatch$|^Test.*ListerWatcher" },
];

/** A top-level test of a compiled package. */
export type GoTest = Readonly<{ title: string; name: string; program: string; directory: string }>;

/** `outcomes` has lines such as "PASS TestList/rangeStream=true", for the test and all its subtests. */
export type GoRun = Readonly<{ outcomes: ReadonlySet<string>; output: string }>;

function go(...words: string[]): string {
  const env = { ...process.env, GOTOOLCHAIN: "auto", CGO_ENABLED: "0" };
  return execFileSync("go", words, { cwd: goModule, env, encoding: "utf8" }).trim();
}

/** Compiles the tests where Go has downloaded them, without optimization because that takes longer than it saves. */
export function buildTests(): GoTest[] {
  mkdirSync(programs, { recursive: true });
  const flags = ["-vet=off", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w"];
  go("test", "-c", ...flags, "-o", programs, ...suites.map(({ path }) => `${storage}/${path}`));
  const source = go("list", "-f", "{{.Dir}}", storage);
  checkCoverage(source);
  return suites.flatMap(({ path, tests }) => {
    const program = join(programs, `${basename(path)}.test`);
    const names = execFileSync(program, ["-test.list", tests], { encoding: "utf8" }).match(/^Test\w+/gm);
    if (names === null) throw new Error(`${path} has no test that matches ${tests}`);
    return names.map((name) => ({ title: `${path}/${name}`, name, program, directory: join(source, path) }));
  });
}

/** @throws if the module exports a test that none of the suites calls, as it may after an update. */
function checkCoverage(source: string): void {
  const read = (path: string): string =>
    readdirSync(join(source, path))
      .filter((name) => name.endsWith(".go"))
      .map((name) => readFileSync(join(source, path, name), "utf8"))
      .join("\n");
  const callers = suites.map(({ path }) => read(path)).join("\n");
  const exported = read("testing").match(/(?<=^func )Run(?!Benchmark)\w+/gm);
  if (exported === null) throw new Error(`${storage}/testing exports no test`);
  const uncalled = exported.filter((name) => !callers.includes(`.${name}(`));
  if (uncalled.length > 0) throw new Error(`no suite calls ${uncalled.join(", ")}`);
  console.log(`${go("list", "-m", "k8s.io/apiserver")} exports ${exported.length} storage tests`);
}

/**
 * Runs a test in a process of its own.
 * @param parts its name, or the full names of some subtests.
 * @throws if it panics or hangs.
 */
export function runTest(
  { name, program, directory }: GoTest,
  parts: readonly string[],
  serviceUrl: string,
): Promise<GoRun> {
  const pattern = parts.map((part) => part.replace(/[^/]+/g, (level) => `^\\Q${level}\\E$`)).join("|");
  const words = ["-test.v", `-test.run=${pattern}`, "-test.timeout=30m", "-test.parallel=4"];
  const options = { cwd: directory, env: { ...process.env, CLUSTER_SERVICE_URL: serviceUrl }, maxBuffer: 2 ** 28 };
  return new Promise((resolve, reject) => {
    execFile(program, words, options, (error, output, log) => {
      const lines = [...output.matchAll(/^ *--- (PASS|FAIL|SKIP): (\S+)/gm)];
      if (lines.length > 0 && (error === null || error.code === 1)) {
        resolve({ outcomes: new Set(lines.map(([, outcome, test]) => `${outcome} ${test}`)), output });
      } else reject(new Error(`${name} did not finish:\n${output.slice(-2000)}${log.slice(-4000)}`));
    });
  });
}
