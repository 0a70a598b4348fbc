// The programs that the manuals of earlier releases show, and examples/, compile and print what they did then.
import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { findFreePort } from "../../../tests/harness/dist/index.js";
import { directoryOf, libraries, manifestOf, product, root } from "../pack-packages.ts";
import { type Context, npmInstall, tarballsOf } from "./context.ts";
import { copyExamples, runExamples } from "./examples.ts";
import { runExample } from "./run-example.ts";

const packages = [...libraries, product];
/** The programs of `transport` use these libraries beside it. */
const grpcLibraries = ["@grpc/grpc-js", "@grpc/proto-loader"].map(
  (name) => `${name}@${manifestOf("transport").devDependencies?.[name]}`,
);

export async function checkPackedPrograms({ work, check }: Context): Promise<void> {
  const project = join(work, "programs");
  copyExamples(project);
  await npmInstall(project, [...grpcLibraries, ...tarballsOf(packages, work)]);
  await runPrograms(project, check);
}

export async function checkLinkedPrograms({ work, check }: Context): Promise<void> {
  const project = join(work, "linked-programs");
  copyExamples(project);
  await npmInstall(project, grpcLibraries);
  const link = (name: string, target: string): void => {
    const path = join(project, "node_modules", name);
    rmSync(path, { recursive: true, force: true });
    mkdirSync(dirname(path), { recursive: true });
    symlinkSync(target, path);
  };
  for (const name of packages) link(manifestOf(name).name, directoryOf(name));
  // The programs and the packages must share one copy of OpenTelemetry's API.
  link("@opentelemetry/api", join(root, "node_modules/@opentelemetry/api"));
  await runPrograms(project, check);
}

async function runPrograms(project: string, check: Context["check"]): Promise<void> {
  cpSync(join(root, "tests/released/testdata"), join(project, "released"), { recursive: true });
  await runExamples(project, check);
  const programs = globSync("released/*/*.{ts,js}", { cwd: project }).sort();
  assert.notEqual(programs.length, 0, "tests/released has programs");
  for (const program of programs) {
    await check(program, async () => {
      const file = join(project, program);
      // The program of replica listens on this port.
      writeFileSync(file, readFileSync(file, "utf8").replaceAll(":7391", `:${await findFreePort()}`));
      // Each has its own working directory, because some of them create files there.
      const directory = join(project, "runs", basename(dirname(file)), basename(file));
      mkdirSync(directory, { recursive: true });
      const output = await runExample(directory, file);
      const expected = readFileSync(file.replace(/\.\w+$/, ".txt"), "utf8");
      assert.equal(withoutTimes(output), withoutTimes(expected));
    });
  }
}

function withoutTimes(output: string): string {
  return output.replaceAll(/"ts":"[^"]*"/g, '"ts":""');
}
