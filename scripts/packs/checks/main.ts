// Packs all packages once, and uses the tarballs in projects outside the repository.
// Arguments: "readmes", "pnpm-add", "examples", "commonjs", "bundles"; all when absent. Ends with "N passed, N failed".
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkBundles } from "./bundles.ts";
import { checkCommonJs } from "./commonjs.ts";
import { checkExamples } from "./examples.ts";
import { checkReadmes } from "./readmes.ts";
import { checkPnpmAdd } from "./side-by-side.ts";
import { startTlsFront } from "./tls-front.ts";
import { directoryOf, libraries, packPackages, product } from "../pack-packages.ts";
import { startMember } from "../../ci/member.mjs";

const groups = {
  readmes: checkReadmes,
  "pnpm-add": checkPnpmAdd,
  examples: checkExamples,
  commonjs: checkCommonJs,
  bundles: checkBundles,
};
const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !(name in groups));
if (unknown.length > 0) throw new Error(`unknown group ${unknown.join(", ")}`);
let passed = 0;
let failed = 0;

function fail(name: string, error: unknown): void {
  const { message, stdout = "" } = error as Error & { stdout?: string };
  failed += 1;
  console.log(`FAILED  ${name}: ${message}\n${stdout}`);
}

async function check(name: string, body: () => Promise<unknown>): Promise<void> {
  try {
    await body();
    passed += 1;
    console.log(`ok      ${name}`);
  } catch (error) {
    fail(name, error);
  }
}

const member = await startMember();
process.env.ENDPOINTS = member.endpoint;
const certificates = join(directoryOf("client"), "test/fixtures");
const tlsFront = await startTlsFront(certificates, member.port);
Object.assign(process.env, { TLS_ENDPOINTS: tlsFront.endpoint, CERTS: certificates });
const work = mkdtempSync(join(tmpdir(), "packs-"));
try {
  await packPackages([...libraries, product], work);
  for (const [name, group] of Object.entries(groups)) {
    if (wanted.length === 0 || wanted.includes(name)) await group({ work, check }).catch((error) => fail(name, error));
  }
} finally {
  tlsFront.close();
  await member.stop();
  rmSync(work, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
