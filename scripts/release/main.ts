// npm run release -- VERSION [--skip-tests] [--skip-advisories]
// Commits and tags a release in this clone. It pushes and publishes nothing (scripts/release/README.md).
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { checksumOf } from "../qualify/fingerprint.ts";
import { requireQualification } from "../qualify/results.ts";
import { cutRelease } from "./cut.ts";
import { checkAdvisories, checkNode, registryCommandIn } from "./shipped-code.ts";

const root = join(import.meta.dirname, "../..");
const words = process.argv.slice(2);
const [version, ...rest] = words.filter((word) => word !== "--skip-tests" && word !== "--skip-advisories");
if (version === undefined || rest.length > 0) {
  console.error("usage: npm run release -- VERSION [--skip-tests] [--skip-advisories]");
  process.exit(2);
}
try {
  cutRelease(root, version, () => {
    const { commit, sha256 } = requireQualification(root, version);
    checkNode(root, registryCommandIn(root));
    if (words.includes("--skip-advisories")) console.warn("release: security advisories were not checked");
    else checkAdvisories(registryCommandIn(root));
    if (!words.includes("--skip-tests")) execFileSync("npm", ["test"], { cwd: root, stdio: "inherit" });
    // The build is reproducible, so this is the file that was tested.
    const env = { ...process.env, QUORATE_COMMIT: commit };
    execFileSync("sh", ["scripts/release/binary.sh"], { cwd: root, env, stdio: "inherit" });
    if (checksumOf(join(root, "dist/quorate")) !== sha256) {
      throw new Error(
        "dist/quorate is not the qualified executable; release from a fresh clone, without a build cache",
      );
    }
  });
  console.log(
    `Tagged v${version}; its executable is dist/quorate. To publish the tag: git push --atomic origin HEAD v${version}`,
  );
} catch (error) {
  console.error(`release: ${(error as Error).message}`);
  process.exitCode = 1;
}
