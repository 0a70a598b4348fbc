// Copies the built daemon, and edits the copy: it loads the probe, has small histories and calls the planted leaks.
import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { edits } from "./edits.ts";

const root = join(import.meta.dirname, "../..");
const bundle = "apps/server/dist/bundle";

/** The entry points and the chunks that they load. Restoring a build from the cache leaves the chunks of other builds behind. */
function readBundle(): Map<string, string> {
  const scripts = readdirSync(join(root, bundle)).filter((name) => name.endsWith(".js"));
  const loaded = new Set(scripts.filter((name) => /^[a-z-]+\.js$/.test(name)));
  const texts = new Map<string, string>();
  for (const file of loaded) {
    const text = readFileSync(join(root, bundle, file), "latin1");
    texts.set(file, text);
    for (const name of scripts) if (text.includes(name)) loaded.add(name);
  }
  return texts;
}

/**
 * @returns the edited scripts of the bundle by their file names.
 * @throws unless each edit matches exactly once.
 */
export function editBundle(): Map<string, string> {
  const texts = readBundle();
  const edited = new Map<string, string>();
  for (const [pattern, replacement] of edits) {
    const places = [...texts].flatMap(
      ([file, text]) => text.match(new RegExp(pattern.source, "g"))?.map(() => file) ?? [],
    );
    assert.equal(places.length, 1, `${pattern} of bench/leaks/edits.ts matches the bundle ${places.length} times`);
    for (const file of places)
      edited.set(file, String(edited.get(file) ?? texts.get(file)).replace(pattern, replacement));
  }
  return edited;
}

/** @returns the launcher of the copy. */
export function makeInstrumentedBuild(directory: string): string {
  for (const path of ["bin", bundle]) {
    cpSync(join(root, path), join(directory, path), { recursive: true, filter: (file) => !file.endsWith(".map") });
  }
  for (const path of ["node_modules", "apps/console", "apps/server/node_modules", "apps/server/package.json"]) {
    symlinkSync(join(root, path), join(directory, path));
  }
  for (const [file, text] of editBundle()) writeFileSync(join(directory, bundle, file), text, "latin1");
  const probe = stripTypeScriptTypes(readFileSync(join(import.meta.dirname, "probe.ts"), "utf8"));
  writeFileSync(join(directory, bundle, "probe.mjs"), probe);
  const main = join(directory, bundle, "main.js");
  writeFileSync(main, `require("./probe.mjs");\n${readFileSync(main, "utf8")}`);
  return join(directory, "bin/quorate");
}
