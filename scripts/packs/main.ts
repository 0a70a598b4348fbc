// npm run pack:packages -- [--out DIR] [NAME...]: packs packages with their workspace dependencies, all when none is named.
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { libraries, packPackages, pnpmFlagsOf, product, root } from "./pack-packages.ts";

const { values, positionals } = parseArgs({ options: { out: { type: "string" } }, allowPositionals: true });
const known = [...libraries, product];
const names = positionals.map((name) => name.replace(/^@quorate\//, ""));
const unknown = names.filter((name) => !known.includes(name));
if (unknown.length > 0) {
  console.error(`unknown package ${unknown.join(", ")}; the packages are ${known.join(", ")}`);
  process.exit(2);
}
// npm runs scripts in the root, and says in INIT_CWD where it was called.
// biome-ignore lint/suspicious/noUndeclaredEnvVars: turbo does not run this script.
const calledIn = process.env.INIT_CWD ?? "";
const out = values.out === undefined ? resolve(root, "dist/packs") : resolve(calledIn, values.out);
const wanted = names.length > 0 ? names : known;
const tarballs = await packPackages(wanted, out);
const quoted = tarballs.map((path) => (/^[\w./@-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`));
console.log("In your project, run one of:");
console.log("  npm install", ...quoted);
console.log("  pnpm add", ...pnpmFlagsOf(wanted), ...quoted);
