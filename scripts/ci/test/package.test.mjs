import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";

const root = join(import.meta.dirname, "../../..");
const readManifest = (directory) => JSON.parse(readFileSync(join(root, directory, "package.json"), "utf8"));

function readBundles(app) {
  const directory = join(root, app, "dist/bundle");
  return readdirSync(directory)
    .filter((name) => /\.[cm]?js$/.test(name))
    .map((name) => readFileSync(join(directory, name), "utf8"))
    .join("\n");
}

/** The dependencies that an app's bundles ask for when they run. */
function leftOutside(app) {
  const code = readBundles(app);
  const asked = new Set([...code.matchAll(/(?:^import .*?|require\(|import\()"([^"]+)"/gm)].map((match) => match[1]));
  asked.add("koffi"); // `loadSystemCalls` asks for it through a `require` of its own.
  return Object.entries(readManifest(app).dependencies).filter(([name]) => asked.has(name));
}

describe("the package that users install", () => {
  it("depends on what the bundles leave outside, in the same versions, and on nothing else", () => {
    const outside = Object.fromEntries(["apps/server", "apps/ctl"].flatMap(leftOutside));
    assert.notEqual(outside["better-sqlite3"], undefined);
    // Installing from git needs one bundled dependency (scripts/prepare.sh).
    const api = "@opentelemetry/api";
    outside[api] = readManifest("apps/server").dependencies[api];
    assert.deepEqual(readManifest(".").dependencies, outside);
  });

  it("has the licences of what the bundles contain", () => {
    const apps = ["apps/server", "apps/ctl"];
    const licences = apps.map((app) => readFileSync(join(root, app, "dist/bundle/LICENSES.txt"), "utf8")).join("\n");
    for (const app of apps) {
      const outside = Object.fromEntries(leftOutside(app));
      const names = Object.keys(readManifest(app).dependencies).filter((name) => !name.startsWith("@quorate/"));
      for (const name of names.filter((one) => outside[one] === undefined))
        assert.match(licences, new RegExp(`^${name} \\d.*: `, "m"));
    }
  });
});
