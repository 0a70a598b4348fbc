// The client from CommonJS, and the linters of packages, which the same project installs.
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { libraries, product, tarballOf } from "../pack-packages.ts";
import { type Context, npmInstall, run, tarballsOf } from "./context.ts";

export async function checkCommonJs({ work, check }: Context): Promise<void> {
  const project = join(work, "commonjs");
  cpSync(join(import.meta.dirname, "../commonjs-project"), project, { recursive: true });
  await npmInstall(project, tarballsOf(["client"], work));
  const tool = (name: string, ...args: string[]) => run(project, join(project, "node_modules/.bin", name), ...args);

  // The second run takes the CommonJS build, as a Node does that cannot require ES modules.
  for (const [module, ...flags] of [["commonjs"], ["node16", "--no-experimental-require-module"]] as const) {
    await check(`client from TypeScript with module ${module}`, async () => {
      await tool("tsc", "--strict", "--target", "es2022", "--types", "node", "--module", module, "program.ts");
      assert.equal(await run(project, process.execPath, ...flags, "program.js"), "31 etcd/lease-not-found\n");
    });
  }
  await check("client under Jest", () => tool("jest"));

  for (const name of [...libraries, product]) {
    const attw = (...flags: string[]) => tool("attw", tarballOf(name, work), "--no-definitely-typed", ...flags);
    await check(`publint and attw of ${name}`, async () => {
      await tool("publint", "--strict", tarballOf(name, work));
      await attw("--profile", name === product ? "strict" : "esm-only");
      // Of the libraries, only the client's public entry point has a CommonJS form.
      if (name === "client") await attw("--profile", "strict", "--exclude-entrypoints", "internal");
    });
  }
}
