// What a newcomer does: clone, then npm start.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { until } from "@quorate/tests-harness";
import { memberAddresses, root, temporaryDirectory } from "./binary/processes.ts";

test("npm start in a fresh clone serves within two minutes", async () => {
  using clone = temporaryDirectory();
  const { url, flags } = await memberAddresses();
  execFileSync("git", ["clone", "--quiet", root, clone.path]);
  // `timeout` passes the signal on to every process of the build.
  const npm = spawn("timeout", ["150", "npm", "start", "--", ...flags], { cwd: clone.path, stdio: "inherit" });
  const ended = once(npm, "exit");
  try {
    await until("the member", async () => (await fetch(`${url}/readyz`)).ok, { withinMs: 120_000, everyMs: 500 });
  } finally {
    npm.kill();
    await ended;
  }
});
