import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { withCode } from "@quorate/common/internal";

const run = promisify(execFile);

/**
 * Compiles and runs the one ```ts example in a package's README, against the package as it is built.
 * @param readmePath absolute path of the `README.md`, in the package's own directory.
 * @param edit changes the example's text first, for example to use a free port.
 * @returns what the example printed.
 * @throws when there is not exactly one example, it does not compile in the project's strict settings, or it ends with a failure.
 */
export async function runReadmeExample(readmePath: string, edit?: (example: string) => string): Promise<string> {
  const { length } = examplesOf(readmePath);
  if (length !== 1) throw withCode("testkit/example-failed", new Error(`${readmePath} has ${length} examples`));
  return (await runReadmeExamples(readmePath, edit)).join("");
}

/**
 * As `runReadmeExample`, for any number of examples. Each runs in an empty working directory.
 * @returns what each example printed.
 */
export async function runReadmeExamples(readmePath: string, edit?: (example: string) => string): Promise<string[]> {
  const packageDirectory = dirname(readmePath);
  // Use the package's build output, where imports of the package and its dependencies resolve and git ignores the
  // files.
  const directory = join(packageDirectory, "dist", "readme");
  mkdirSync(directory, { recursive: true });
  const files = examplesOf(readmePath).map((example, index) => {
    const file = join(directory, `example-${index + 1}.ts`);
    writeFileSync(file, edit?.(example) ?? example);
    return file;
  });
  const root = workspaceRoot(packageDirectory);
  const compilerOptions = { noEmit: true, rootDir: root, typeRoots: [join(root, "node_modules/@types")] };
  const settings = { extends: join(root, "tsconfig.base.json"), compilerOptions, files };
  writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(settings));
  try {
    await run(join(root, "node_modules/.bin/tsc"), ["-p", "tsconfig.json"], { cwd: directory });
    const outputs: string[] = [];
    for (const file of files) {
      outputs.push((await run(process.execPath, [file], { cwd: mkdtempSync(join(directory, "run-")) })).stdout);
    }
    return outputs;
  } catch (error) {
    const { stdout = "", stderr = "" } = error as { stdout?: string; stderr?: string };
    throw withCode(
      "testkit/example-failed",
      new Error(`the example in ${readmePath} failed\n${stdout}${stderr}`, { cause: error }),
    );
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function examplesOf(readmePath: string): string[] {
  return [...readFileSync(readmePath, "utf8").matchAll(/^```ts\n(.*?)^```$/gms)].map((match) => match[1] as string);
}

function workspaceRoot(from: string): string {
  for (let at = from; dirname(at) !== at; at = dirname(at)) {
    if (existsSync(join(at, "pnpm-workspace.yaml"))) return at;
  }
  throw withCode("testkit/example-failed", new Error(`${from} is not in the workspace`));
}
