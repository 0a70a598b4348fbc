import { globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describeFault, drawFaults, type Fault, plant } from "./faults.ts";
import type { Workspace } from "./workspace.ts";

type Sample = Readonly<{ seed: string; count: number; only: string | undefined }>;

/** Plants random faults in one package, and runs only that package's tests. */
export async function packageFaults(workspace: Workspace, name: string, { seed, count, only }: Sample): Promise<void> {
  const directory = `packages/${name}`;
  const sources = workspace.read([`${directory}/src/**/*.ts`]);
  if (sources.size === 0) throw new Error(`${directory} has no sources`);
  const compile = `tsc -p ${directory} --noCheck`;
  const vitest = (words = "") =>
    `(cd ${directory} && vitest run --bail=1 --maxWorkers=1 --testTimeout=180000 --passWithNoTests ${words})`;
  const testFiles = globSync("test/**/*.test.ts", { cwd: join(workspace.directory, directory) });
  const all = drawFaults(sources, seed, count);

  /** Plants faults together, and halves of them only if the tests fail. @returns those with which the tests pass. */
  async function survivorsOf(planted: readonly Fault[], files = ""): Promise<readonly Fault[]> {
    if (planted.length === 0) return [];
    for (const [path, inFile] of Map.groupBy(planted, (fault) => fault.path)) {
      workspace.write(path, inFile.sort((a, b) => b.start - a.start).reduce(plant, sources.get(path) as string));
    }
    await workspace.run(compile);
    const failure = await workspace.failureOf(vitest(files));
    await workspace.run("git checkout --quiet .");
    if (failure === undefined) return planted;
    const reason = /(?:FAIL |^\w*Error).*/m.exec(failure)?.[0].slice(0, 160);
    console.log(`caught ${planted.map((fault) => all.indexOf(fault)).join(" or ")}: ${reason}`);
    if (planted.length === 1) return [];
    const half = planted.length >> 1;
    return [...(await survivorsOf(planted.slice(0, half))), ...(await survivorsOf(planted.slice(half)))];
  }

  const left: Fault[] = [];
  for (const [number, fault] of all.entries()) {
    if (only?.split(",").includes(String(number)) === false) continue;
    const [place, before, after] = describeFault(sources.get(fault.path) as string, fault);
    console.log(`${number}. ${place}\n   - ${before}\n   + ${after}`);
    // The model and the tests that are named after the file or its folder catch most faults, so they run first.
    const words = [basename(fault.path, ".ts"), basename(dirname(fault.path)), "test/model."];
    const near = testFiles.filter((file) => words.some((word) => file.includes(word)));
    left.push(...(await survivorsOf([fault], near.join(" "))));
  }
  const survivors = await survivorsOf(left);
  await workspace.run(compile);
  // Tests that fail without a fault would seem to catch every fault.
  if (survivors.length === 0) await workspace.run(vitest());
  console.log(`survivors in ${name}: ${survivors.map((fault) => all.indexOf(fault)).join(",") || "none"}`);
}
