import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { describe, expect, it } from "vitest";
import { scratchDirectory } from "./scratch.js";

const checkout = fileURLToPath(new URL("../../../../../", import.meta.url));

/** Stands for the daemon: says who it is, and with which signal it was asked to stop. */
const program = `import { appendFileSync } from "node:fs";
import { endWithParent } from ${JSON.stringify(pathToFileURL(join(checkout, "apps/server/dist/lifecycle/process/end-with-parent.js")).href)};
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => {
  appendFileSync("said", signal + " ");
  process.exit();
});
if (process.env.QUORATE_ENDS_WITH_PARENT === "true") endWithParent();
setInterval(() => {}, 1000);
appendFileSync("said", process.argv[2] + " ");
`;

/** A checkout with a space and accents in its path, where nothing has to be set up. */
function buildCheckout(): string {
  const root = join(scratchDirectory(), "Önskad mapp (1) %20");
  for (const directory of ["bin", "scripts", "apps/server/dist/bundle", "node_modules/node/bin"])
    mkdirSync(join(root, directory), { recursive: true });
  for (const file of ["bin/quorate", "bin/find-node.sh", "scripts/start.sh"])
    copyFileSync(join(checkout, file), join(root, file));
  const { name, version, type, scripts } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8"));
  writeFileSync(join(root, "package.json"), JSON.stringify({ name, version, type, scripts: { start: scripts.start } }));
  writeFileSync(join(root, "scripts/setup.sh"), "");
  writeFileSync(join(root, "apps/server/dist/bundle/main.js"), program);
  symlinkSync(process.execPath, join(root, "node_modules/node/bin/node"));
  return root;
}

describe("npm start", () => {
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP", "SIGKILL"] as const) {
    it(`ends the member with npm, in a folder of any name: ${signal}`, async () => {
      const root = buildCheckout();
      const said = (): string => (existsSync(join(root, "said")) ? readFileSync(join(root, "said"), "utf8") : "");
      const npm = spawn("npm", ["start", "--", "--name=a b"], {
        cwd: root,
        env: { ...process.env, npm_config_update_notifier: "false" },
        stdio: "ignore",
      });
      const ended = once(npm, "exit");
      while (said() === "") await new Promise((resolve) => setTimeout(resolve, 20));
      npm.kill(signal);
      await ended;
      while (!/SIG/.test(said())) await new Promise((resolve) => setTimeout(resolve, 20));
      expect(said()).toBe(`--name=a b ${signal === "SIGINT" ? "SIGINT" : "SIGTERM"} `);
    });
  }
});
