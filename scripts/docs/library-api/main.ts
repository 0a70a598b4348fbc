// pnpm docs:api: writes the API reference of every public package to dist/api, from the built declarations.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { libraries, product, referenceOf, root } from "../../packs/pack-packages.ts";

const directory = join(root, "dist/api");
mkdirSync(directory, { recursive: true });
for (const name of [...libraries, product]) writeFileSync(join(directory, `${name}.md`), referenceOf(name));
console.log(`wrote one page for each package to ${directory}`);
