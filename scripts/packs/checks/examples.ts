// The programs of examples/, installed as their README says.
import assert from "node:assert/strict";
import { cpSync, globSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { root } from "../pack-packages.ts";
import { type Context, npmInstall, run, tarballsOf } from "./context.ts";
import { checkSharedClasses } from "./side-by-side.ts";

export async function checkExamples({ work, check }: Context): Promise<void> {
  const project = join(work, "examples");
  copyExamples(project);
  await npmInstall(project, tarballsOf(["replica", "mvcc", "client", "quorate"], work));
  await check("packages side by side with npm", () => checkSharedClasses(project));
  await runExamples(project, check);
}

export function copyExamples(project: string): void {
  cpSync(join(root, "examples"), project, { recursive: true, filter: (path) => basename(path) !== "node_modules" });
}

/** Checks the types of every file in the project, and the output of each example. */
export async function runExamples(project: string, check: Context["check"]): Promise<void> {
  await check(`types of the ${basename(project)}`, () => run(project, "npm", "run", "check"));
  for (const main of globSync("*/main.ts", { cwd: project })) {
    await check(`example ${dirname(main)}`, async () => {
      const expected = readFileSync(join(project, dirname(main), "output.txt"), "utf8");
      assert.equal(await run(project, process.execPath, main), expected);
    });
  }
}
