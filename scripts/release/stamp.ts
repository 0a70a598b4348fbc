// Writes the commit beside the server bundle, or removes it if unknown. Turbo never caches this
// task, and the build's cache excludes the file, so the commit is neither stale nor a build input.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commitOf } from "./commit.ts";

const root = join(import.meta.dirname, "../..");
const file = join(root, "apps/server/dist/bundle/commit.txt");
// A release names the commit that was qualified, which precedes its report and its tag.
const commit = process.env.QUORATE_COMMIT || commitOf(root);
if (commit === undefined) rmSync(file, { force: true });
else if (!existsSync(file) || readFileSync(file, "utf8") !== commit) writeFileSync(file, commit);
