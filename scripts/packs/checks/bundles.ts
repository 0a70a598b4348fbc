// Applications that are bundled with esbuild, by the commands in docs/libraries.md.
import assert from "node:assert/strict";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../pack-packages.ts";
import { type Context, npmInstall, run, tarballsOf } from "./context.ts";

export async function checkBundles({ work, check }: Context): Promise<void> {
  const guide = readFileSync(join(root, "docs/libraries.md"), "utf8");
  const [external, ...standalone] = guide.match(/^npx esbuild .*$/gm) ?? [];
  assert.ok(external !== undefined && standalone.length > 0, "the guide has the commands");
  const outputOf = (command: string) => /--outfile=(\S+)/.exec(command)?.[1] ?? "";
  const project = join(work, "bundles");
  mkdirSync(project);
  writeFileSync(
    join(project, "package.json"),
    JSON.stringify({ type: "module", devDependencies: { esbuild: "0.28.2" } }),
  );
  await npmInstall(project, tarballsOf(["replica", "mvcc", "client", "quorate"], work));

  for (const example of ["versioned-store", "replicated-counter", "leader-election"]) {
    await check(`example ${example}, bundled`, async () => {
      cpSync(join(root, "examples", example), project, { recursive: true });
      await run(project, "sh", "-c", external);
      assert.equal(
        await run(project, process.execPath, outputOf(external)),
        readFileSync(join(project, "output.txt"), "utf8"),
      );
    });
  }

  cpSync(join(import.meta.dirname, "../commonjs-project/program.ts"), join(project, "main.ts"));
  for (const command of standalone) {
    const output = outputOf(command);
    await check(`client in ${output}, without node_modules`, async () => {
      await run(project, "sh", "-c", command);
      const deployed = join(work, "deployed", output);
      cpSync(join(project, output), deployed);
      assert.equal(await run(work, process.execPath, deployed), "31 etcd/lease-not-found\n");
    });
  }
}
