// Each package alone, installed by pnpm: the examples of its README compile and run.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { findFreePort } from "../../../tests/harness/dist/index.js";
import { closureOf, directoryOf, libraries, manifestOf, product, root, tarballOf } from "../pack-packages.ts";
import { type Context, run } from "./context.ts";
import { runExample } from "./run-example.ts";
import { checkTrace, sdkDependencies, tracedPackages } from "./traces.ts";

/** Other packages that the examples of a README import. */
const companions: Readonly<Record<string, readonly string[]>> = { transport: ["auth"], lease: ["raft"] };

export async function checkReadmes({ work, check }: Context): Promise<void> {
  // One installation for all. Without hoisting, a project sees only its own package and what that declares.
  const workspace = join(work, "readmes");
  for (const name of libraries) writeProject(name, join(workspace, name), work);
  writeFileSync(join(workspace, "package.json"), "{}");
  writeFileSync(
    join(workspace, "pnpm-workspace.yaml"),
    'packages: ["*"]\nhoist: false\nallowBuilds: { koffi: false, protobufjs: false }\n',
  );
  await run(workspace, "pnpm", "install", "--prefer-offline", "--no-frozen-lockfile");
  for (const name of libraries) await check(`README of ${name}`, () => checkExamples(name, join(workspace, name)));
  for (const name of tracedPackages) await check(`trace of ${name}`, () => checkTrace(name, join(workspace, name)));
}

function writeProject(name: string, project: string, work: string): void {
  const tarballs = closureOf([name, ...(companions[name] ?? [])]).map((one) => [
    manifestOf(one).name,
    `file:${tarballOf(one, work)}`,
  ]);
  const tools = manifestOf(product).devDependencies;
  const dependencies = {
    ...Object.fromEntries(tarballs),
    "@types/node": tools?.["@types/node"],
    ...(tracedPackages.includes(name) && sdkDependencies),
    ...(name === "transport" && {
      "@grpc/grpc-js": manifestOf(name).devDependencies?.["@grpc/grpc-js"],
      "@grpc/proto-loader": manifestOf(name).devDependencies?.["@grpc/proto-loader"],
    }),
  };
  mkdirSync(project, { recursive: true });
  writeFileSync(join(project, "package.json"), JSON.stringify({ name, private: true, type: "module", dependencies }));
}

/** Saves the examples of a package's README in the project. @returns their files. */
export async function writeExamples(name: string, project: string): Promise<string[]> {
  const text = readFileSync(join(directoryOf(name), "README.md"), "utf8");
  // The example of replica listens on this port.
  const readme = text.replaceAll(":7391", `:${await findFreePort()}`);
  const files = [...readme.matchAll(/^```ts\n(.*?)^```$/gms)].map(([, example = ""], index) => {
    const file = `example-${index + 1}.ts`;
    writeFileSync(join(project, file), example);
    return file;
  });
  const proto = /^```proto\n(.*?)^```$/ms.exec(readme)?.[1];
  if (proto !== undefined) writeFileSync(join(project, "demo.proto"), proto);
  if (files.length === 0) throw new Error("its README has no example");
  return files;
}

async function checkExamples(name: string, project: string): Promise<void> {
  const files = await writeExamples(name, project);
  // The declaration files in the tarballs are checked too.
  writeFileSync(join(project, "tsconfig.json"), readFileSync(join(root, "examples/tsconfig.json")));
  await run(project, join(root, "node_modules/.bin/tsc"));
  for (const file of files) await runExample(project, file);
}
