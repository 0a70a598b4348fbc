import { globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { describeFault, drawFaults, plant } from "./faults.ts";
import type { Workspace } from "./workspace.ts";

type Sample = Readonly<{ seed: string; count: number; only: string | undefined }>;

/** Plants random faults in one package, one at a time, and runs only that package's tests. */
export async function packageFaults(workspace: Workspace, name: string, { seed, count, only }: Sample): Promise<void> {
  const directory = `packages/${name}`;
  const sources = workspace.read([`${directory}/src/**/*.ts`]);
  if (sources.size === 0) throw new Error(`${directory} has no sources`);
  const compile = `tsc -p ${directory} --noCheck`;
  const vitest = (words = "") =>
    `(cd ${directory} && vitest run --bail=1 --maxWorkers=1 --testTimeout=90000 --passWithNoTests ${words})`;
  const testFiles = globSync("test/**/*.test.ts", { cwd: join(workspace.directory, directory) });
  // Tests that fail without a fault would seem to catch every fault.
  await workspace.run(vitest());

  const survivors: number[] = [];
  for (const [number, fault] of drawFaults(sources, seed, count).entries()) {
    if (only?.split(",").includes(String(number)) === false) continue;
    const source = sources.get(fault.path) as string;
    const [place, before, after] = describeFault(source, fault);
    workspace.write(fault.path, plant(source, fault));
    await workspace.run(compile);
    // The tests that are named after the file or its folder catch most faults, so they run first.
    const words = [basename(fault.path, ".ts"), basename(dirname(fault.path))];
    const near = testFiles.filter((file) => words.some((word) => file.includes(word)));
    const failure = await workspace.failureOf(
      near.length === 0 ? vitest() : `${vitest(near.join(" "))} && ${vitest()}`,
    );
    await workspace.run("git checkout --quiet .");
    if (failure === undefined) survivors.push(number);
    const result =
      failure === undefined ? "SURVIVED" : `caught: ${/(?:FAIL |^\w*Error).*/m.exec(failure)?.[0].slice(0, 160)}`;
    console.log(`${number}. ${place}\n   - ${before}\n   + ${after}\n   ${result}`);
  }
  await workspace.run(compile);
  console.log(`survivors in ${name}: ${survivors.join(",") || "none"}`);
}
