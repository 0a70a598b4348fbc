// Builds dist/cjs from the compiled ES modules, for loaders that cannot require those: Jest, and Node
// before 22.12. The workspace packages are included, since they have no CommonJS form.
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle } from "../../../scripts/bundler/bundle.ts";
import { licencesOf } from "../../../scripts/bundler/licences.ts";

const dist = join(import.meta.dirname, "../dist");
const out = join(dist, "cjs");

/** TypeScript refuses CommonJS declarations that import ES modules, so they get copies of those. */
function copyDeclarations(from: string, to: string): void {
  for (const file of globSync("**/*.d.ts", { cwd: from, exclude: ["cjs/**"] })) {
    const target = posix.join(to, file);
    const text = readFileSync(join(from, file), "utf8").replaceAll(
      /"@quorate\/(common|proto)(\/internal)?"/g,
      (_, name, entry = "/index") => `"./${posix.relative(posix.dirname(target), `workspace/${name}${entry}.js`)}"`,
    );
    mkdirSync(dirname(join(out, target)), { recursive: true });
    writeFileSync(join(out, target), text);
  }
}

rmSync(out, { recursive: true, force: true });
const files = await bundle(
  { input: join(dist, "index.js"), external: ["@grpc/grpc-js", "@opentelemetry/api"] },
  { dir: out },
);
writeFileSync(join(out, "LICENSES.txt"), licencesOf(files.flatMap(({ moduleIds }) => moduleIds)));
writeFileSync(join(out, "package.json"), '{ "type": "commonjs" }\n');
copyDeclarations(dist, ".");
for (const name of ["common", "proto"]) {
  copyDeclarations(dirname(fileURLToPath(import.meta.resolve(`@quorate/${name}`))), `workspace/${name}`);
}
