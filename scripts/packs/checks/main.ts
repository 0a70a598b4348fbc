// Packs all packages once, and uses the tarballs in projects outside the repository.
// Arguments: "readmes", "pnpm-add", "examples", "programs", "commonjs", "bundles", "registry"; all when absent.
// "linked-programs" is "programs" with the workspace's build in place of the tarballs, and runs only by name.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspect } from "node:util";
import { check, report } from "../../../tests/harness/dist/index.js";
import { checkBundles } from "./bundles.ts";
import { checkCommonJs } from "./commonjs.ts";
import { checkExamples } from "./examples.ts";
import { checkLinkedPrograms, checkPackedPrograms } from "./programs.ts";
import { checkReadmes } from "./readmes.ts";
import { checkRegistry } from "./registry.ts";
import { checkPnpmAdd } from "./side-by-side.ts";
import { startTlsFront } from "./tls-front.ts";
import { directoryOf, libraries, packPackages, product } from "../pack-packages.ts";
import { startMember } from "../../ci/member.mjs";

const groups = {
  readmes: checkReadmes,
  "pnpm-add": checkPnpmAdd,
  examples: checkExamples,
  programs: checkPackedPrograms,
  "linked-programs": checkLinkedPrograms,
  commonjs: checkCommonJs,
  bundles: checkBundles,
  registry: checkRegistry,
};
const named = process.argv.slice(2);
const needsTarballs = (name: string): boolean => name !== "linked-programs" && name !== "registry";
const wanted = named.length > 0 ? named : Object.keys(groups).filter((name) => name !== "linked-programs");
const unknown = wanted.filter((name) => !(name in groups));
if (unknown.length > 0) throw new Error(`unknown group ${unknown.join(", ")}`);

const member = await startMember();
Object.assign(process.env, { ENDPOINTS: member.endpoint, ETCDCTL_ENDPOINTS: member.endpoint });
const certificates = join(directoryOf("client"), "test/fixtures");
const tlsFront = await startTlsFront(certificates, member.port);
Object.assign(process.env, { TLS_ENDPOINTS: tlsFront.endpoint, CERTS: certificates });
const work = mkdtempSync(join(tmpdir(), "packs-"));
try {
  if (wanted.some(needsTarballs)) await packPackages([...libraries, product], work);
  for (const [name, group] of Object.entries(groups)) {
    if (wanted.includes(name)) await group({ work, check }).catch((error) => report(name, inspect(error)));
  }
} finally {
  tlsFront.close();
  await member.stop();
  rmSync(work, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
}
