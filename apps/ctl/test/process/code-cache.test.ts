import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";

const secret = "purple-walrus";

/** A copy of the bundle, whose cache is empty. */
function install() {
  const root = mkdtempSync(join(tmpdir(), "quorate-ctl-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const bundle = join(root, "apps/ctl/dist/bundle");
  cpSync(join(import.meta.dirname, "../../dist/bundle"), bundle, { recursive: true });
  symlinkSync(join(import.meta.dirname, "../../node_modules"), join(root, "apps/ctl/node_modules")); // for SQLite
  const cache = join(root, "node_modules/.cache/quorate");
  return {
    cache,
    bundle,
    run: (words: readonly string[], env: NodeJS.ProcessEnv = {}) =>
      spawnSync(process.execPath, [join(bundle, "start.cjs"), "ctl", ...words], { env }).status,
    cachedFiles: () =>
      readdirSync(cache, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name)),
  };
}

describe("the code cache of the command line", () => {
  it("has no argument and no variable in it", () => {
    const { run, cachedFiles } = install();
    expect(run(["--password", secret, "--user", "root", "version"], { ETCDCTL_KEY: secret })).toBe(0);
    expect(cachedFiles().length).toBeGreaterThan(0);
    expect(cachedFiles().filter((path) => path.includes(secret) || readFileSync(path).includes(secret))).toEqual([]);
  });

  it("is the build's where it cannot be written, unless that is damaged", () => {
    const { cache, bundle } = install();
    mkdirSync(dirname(cache), { recursive: true });
    writeFileSync(cache, ""); // where the directory should be
    const observer = join(bundle, "observer.cjs");
    writeFileSync(
      observer,
      `const vm = require("node:vm"), { compileFunction } = vm;
      vm.compileFunction = (...words) => {
        const run = compileFunction(...words);
        console.log("rejected:", run.cachedDataRejected);
        return run;
      };`,
    );
    const said = (start = "start.cjs", command = ["version"]) => {
      const words = ["--require", observer, join(bundle, start), "ctl", ...command];
      return spawnSync(process.execPath, words, { env: {}, encoding: "utf8" }).stdout;
    };
    // The storage code is in the entry, or in chunks beside it.
    const offlineCaches = readdirSync(bundle).filter((name) => /^quorateutl-.*\.code$/.test(name));
    expect(offlineCaches).not.toEqual([]);
    expect(said("start-offline.cjs", ["snapshot", "status", observer])).toBe(
      "rejected: false\n".repeat(offlineCaches.length),
    );
    expect(said()).toMatch(/^rejected: false\n.* version: /);
    for (const name of readdirSync(bundle).filter((one) => one.endsWith(".code")))
      writeFileSync(join(bundle, name), readFileSync(join(bundle, name)).fill(7, 5000, 5100));
    expect(said()).toMatch(/^\w+ version: /);
  });
});
